package targets

import (
	"encoding/json"
	"fmt"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/targets/registers"
)

// The menus of the common workloads.

var firstKey = json.RawMessage(`"k0"`)

// WriteOrRead returns a menu of two operations without a key: f with a unique value, and read.
func WriteOrRead(f string) Menu {
	return func(_ Params, _ string, unique int) []gen.Op {
		return []gen.Op{{F: f, Value: histories.Encode(unique)}, {F: "read"}}
	}
}

// registerMenu has a write and a read of one key. A model of sessions gets a second key, since an
// effect can show without its cause only if the two have different keys.
func registerMenu(p Params, _ string, unique int) (menu []gen.Op) {
	keys := []json.RawMessage{firstKey}
	if registers.OfSessions(p.Model) {
		keys = append(keys, json.RawMessage(`"k1"`))
	}
	for _, key := range keys {
		menu = append(menu, gen.Op{F: "write", Key: key, Value: histories.Encode(unique)}, gen.Op{F: "read", Key: key})
	}
	return menu
}

// casMenu has values that repeat, so that each compare-and-set can succeed or fail.
func casMenu(Params, string, int) []gen.Op {
	return []gen.Op{
		{F: "write", Key: firstKey, Value: json.RawMessage(`1`)},
		{F: "cas", Key: firstKey, Value: json.RawMessage(`[1,2]`)},
		{F: "read", Key: firstKey},
	}
}

// appendMenu has transactions on two lists, which is the least that shows isolation.
func appendMenu(_ Params, _ string, unique int) []gen.Op {
	return []gen.Op{
		{F: "txn", Value: fmt.Appendf(nil, `[["append",0,%d],["append",1,%[1]d],["r",0,null]]`, unique)},
		{F: "txn", Value: fmt.Appendf(nil, `[["append",0,%d]]`, unique)},
		{F: "txn", Value: json.RawMessage(`[["r",0,null],["r",1,null]]`)},
	}
}

// bankMenu has transfers of the given amount in both directions between two accounts.
func bankMenu(amount int) Menu {
	return func(Params, string, int) []gen.Op {
		return []gen.Op{
			{F: "transfer", Value: histories.Encode(map[string]int{"from": 0, "to": 1, "amount": amount})},
			{F: "transfer", Value: histories.Encode(map[string]int{"from": 1, "to": 0, "amount": amount})},
			{F: "read"},
		}
	}
}
