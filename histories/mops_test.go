package histories_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/edn"
	"github.com/torture-harness/torture/histories/internal/historytest"
	"github.com/torture-harness/torture/histories/store"
)

// decodedMops returns the micro-operations of a canonical value, by encoding/json.
func decodedMops(t *testing.T, value []byte) (mops []histories.Mop) {
	t.Helper()
	var parts [][]json.RawMessage
	if err := json.Unmarshal(value, &parts); err != nil {
		t.Fatal(err)
	}
	for _, p := range parts {
		m := histories.Mop{Kind: map[string]histories.MopKind{`"w"`: histories.WriteMop, `"append"`: histories.AppendMop}[string(p[0])], Key: p[1]}
		if len(p) > 2 && string(p[2]) != "null" {
			m.Value = p[2]
		}
		if m.List = m.Kind == histories.ReadMop && bytes.HasPrefix(m.Value, []byte("[")); m.List {
			m.Value = m.Value[1 : len(m.Value)-1]
		}
		mops = append(mops, m)
	}
	return mops
}

func wantValues(t *testing.T, how string, h histories.History, ops []histories.Op) {
	t.Helper()
	if h.Len() != len(ops) {
		t.Fatalf("%s: got %d ops, want %d", how, h.Len(), len(ops))
	}
	for i, op := range ops {
		if got := h.Value(i); !bytes.Equal(got, op.Value) {
			t.Fatalf("%s: op %d\n got %s\nwant %s", how, i, got, op.Value)
		}
		if got, ok := h.AppendMops(nil, i); !ok || !reflect.DeepEqual(got, decodedMops(t, op.Value)) {
			t.Fatalf("%s: op %d: got %v, %t for %s", how, i, got, ok, op.Value)
		}
	}
}

// However a transaction gets into a history, Value and AppendMops return what it held.
func TestTransactionsKeepTheirValues(t *testing.T) {
	for seed := range uint64(4) {
		ops := historytest.Appends(rand.New(rand.NewPCG(seed, 1)), 250, seed > 0)
		built, err := histories.Of(ops...)
		if err != nil {
			t.Fatal(err)
		}
		wantValues(t, "built", built, ops)
		sorted, err := histories.ByTime(built)
		if err != nil {
			t.Fatal(err)
		}
		wantValues(t, "by time", sorted, ops)
		var asEDN strings.Builder
		if err := edn.Write(&asEDN, built); err != nil {
			t.Fatal(err)
		}
		lines := historytest.Lines(built)
		for name, text := range map[string]string{
			"h.jsonl":      lines,
			"spaced.jsonl": strings.NewReplacer(`"],`, `"],`, `,"`, `, "`, `1,`, `1 , `, `2,`, `2, `, `]]`, `] ]`).Replace(lines),
			"h.edn":        asEDN.String(),
			"spaced.edn":   strings.NewReplacer(`[1 2 `, "[1, #_ 7 2N\n", `]]`, `] ]`).Replace(asEDN.String()),
		} {
			historytest.Buffers(t, 2000, func() {
				h, _, err := store.Read(strings.NewReader(text), name, histories.ReadOptions{})
				if err != nil {
					t.Fatal(err)
				}
				wantValues(t, name, h, ops)
			})
		}
	}
}

func TestAppendMops(t *testing.T) {
	for value, want := range map[string]bool{
		`[["r",1]]`: true, `[]`: true, `[["w",null,null],["w",1.5,[1]],["append","k\"",[]],["r",[1,2],{"a":[]}],["r",-1,false]]`: true,
		`[["w",1]]`: false, `[["r",1,2,3]]`: false, `[["read",1,2]]`: false, `[["r",1,2],3]`: false, `3`: false, `null`: false,
	} {
		h, err := histories.Of(histories.Op{Type: histories.Invoke, F: "txn", Value: historytest.Raw(value)})
		if err != nil {
			t.Fatal(err)
		}
		if got, ok := h.AppendMops(nil, 0); ok != want || ok && !reflect.DeepEqual(got, decodedMops(t, []byte(value))) {
			t.Errorf("%s: got %v, %t", value, got, ok)
		}
		if got := string(h.Value(0)); got != value && value != "null" {
			t.Errorf("%s became %s", value, got)
		}
	}
}

// The reads of a key share their memory, also if replicas have diverged, or other objects have
// the same key.
func TestListsAreStoredOnce(t *testing.T) {
	b := histories.Builder{Compact: true}
	var ops []histories.Op
	var early histories.History
	list := ""
	for n := range 400 {
		list += fmt.Sprint(",", 1000+n)
		for variant := range 4 {
			op := histories.Op{Type: histories.OK, F: "txn", Key: histories.Encode(variant / 2), Value: historytest.Raw(fmt.Sprintf(`[["r",7,[%d%s]]]`, variant, list))}
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
			ops = append(ops, op)
		}
		if n == 50 {
			early = b.History()
		}
	}
	h := b.History()
	wantValues(t, "early", early, ops[:early.Len()])
	wantValues(t, "whole", h, ops)
	copies := map[*byte]bool{}
	mops := make([]histories.Mop, 0, 1)
	for i := 40; i < h.Len(); i++ {
		mops, _ = h.AppendMops(mops[:0], i)
		copies[&mops[0].Value[0]] = true
	}
	if len(copies) > 4*7 { // each list doubles 6 times
		t.Errorf("%d copies of 4 lists", len(copies))
	}
	if n := testing.AllocsPerRun(10, func() { h.AppendMops(mops[:0], h.Len()-1) }); n != 0 {
		t.Errorf("AppendMops allocates %v times", n)
	}
}

func TestCompletionContradictsTransaction(t *testing.T) {
	const invoked = `{"process":0,"type":"invoke","f":"txn","value":[["r",1,null],["append",2,3]]}` + "\n"
	for value, want := range map[string]string{
		`[["r",1,[5]], ["append",2,3]]`: "",
		`[["r",2,[5]], ["append",2,3]]`: `["r",2,[5]] where it invoked ["r",1,null]`,
		`[["r",1,[5]], ["append",2,4]]`: `["append",2,4] where it invoked ["append",2,3]`,
		`[["r",1,[5]], ["w", 2, 3]]`:    `["w",2,3] where it invoked ["append",2,3]`,
		`[["r",1,[5]]]`:                 "another number of operations",
	} {
		_, _, err := store.Read(strings.NewReader(invoked+`{"process":0,"type":"ok","value":`+value+`}`), "h.jsonl", histories.ReadOptions{})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", value, err, want)
		}
	}
}

func BenchmarkAppendMops(b *testing.B) {
	h, err := histories.Of(historytest.Appends(rand.New(rand.NewPCG(1, 1)), 20000, false)...)
	if err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	var mops []histories.Mop
	for i := 0; b.Loop(); i++ {
		mops, _ = h.AppendMops(mops[:0], i%h.Len())
	}
}
