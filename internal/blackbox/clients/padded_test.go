package clients

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
)

// A cell is the client of one register in memory.
type cell struct{ value json.RawMessage }

func (*cell) Close() error       { return nil }
func (*cell) Supports() []string { return []string{variant.LargeValues} }

func (c *cell) Do(_ context.Context, op histories.Op) (any, error) {
	if op.F == "write" {
		c.value = op.Value
	}
	return c.value, nil
}

func TestOnlyTheClientSeesPadding(t *testing.T) {
	c := new(cell)
	g := New(Config{
		System:   system.System{Nodes: []system.Node{{Name: "n1"}}},
		Requests: []system.Request{{F: "write", Variant: variant.LargeValues}},
		Address:  func(string) string { return "" },
		Connect:  func(context.Context, system.Endpoint) (system.Client, error) { return c, nil },
		Failure:  func() error { return nil },
	})
	if err := g.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	read := func() string { return string(g.Invoke(t.Context(), histories.Op{F: "read", Node: "n1"}).Value) }
	g.Invoke(t.Context(), histories.Op{F: "write", Node: "n1", Value: []byte(`7`), Ext: map[string]json.RawMessage{"sizes": []byte(`[100]`)}})
	if len(c.value) != 102 || read() != `7` {
		t.Fatalf("the client has stored %s, and the history gets %s", c.value, read())
	}
	c.value[50] = '!'
	if !strings.Contains(read(), "damaged value") {
		t.Errorf("a damaged value is read as %s", read())
	}
	g.cfg.Requests = nil
	if read() != string(c.value) {
		t.Errorf("without the variant, a long string is read as %s", read())
	}
}
