package clients

import (
	"context"
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
)

// A table is the client of registers in memory. Only n2 serves them.
type table struct {
	rows        map[string]json.RawMessage
	declared    []string
	onlyUpdates bool  // a write of an absent row does nothing
	truncates   bool  // keys lose their end
	noRow       error // of a read of an absent row
	refusals    int   // number of writes that n2 refuses at first
	writes      int
}

func (*table) Close() error         { return nil }
func (c *table) Supports() []string { return c.declared }

func (c *table) Do(_ context.Context, op histories.Op) (any, error) {
	if op.Node != "n2" {
		return nil, system.NotLeader
	}
	key := string(op.Key)
	if c.truncates {
		key = key[:4]
	}
	value, found := c.rows[key]
	if op.F == "read" && !found {
		return nil, c.noRow
	}
	if op.F == "write" {
		if c.writes++; c.writes <= c.refusals {
			return nil, system.NotLeader
		}
		if found || !c.onlyUpdates {
			c.rows[key] = op.Value
		}
	}
	return value, nil
}

func TestUndeclaredClientMustServeNewKeys(t *testing.T) {
	for name, c := range map[string]struct {
		table
		plain             bool
		firstKey          int
		tested, supported bool
	}{
		"ordinary":        {tested: true, supported: true},
		"late leader":     {table: table{refusals: 1}, tested: true, supported: true},
		"only updates":    {table: table{onlyUpdates: true}, tested: true},
		"truncates":       {table: table{truncates: true}, tested: true},
		"read fails":      {table: table{noRow: system.NoEffect("no rows")}, tested: true},
		"read breaks it":  {table: table{noRow: system.ErrBroken}, tested: true},
		"declared":        {table: table{declared: []string{variant.WriteOnce}}, supported: true},
		"no variant":      {plain: true, supported: true},
		"external system": {firstKey: 7e6, supported: true},
	} {
		c.rows = map[string]json.RawMessage{`"k0"`: nil}
		g := New(Config{
			System:   system.System{Nodes: []system.Node{{Name: "n1"}, {Name: "n2"}}},
			First:    histories.Op{F: "read", Key: []byte(`"k0"`)},
			FirstKey: c.firstKey,
			Address:  func(string) string { return "" },
			Connect:  func(context.Context, system.Endpoint) (system.Client, error) { return &c.table, nil },
			Fail:     func(err error) { t.Errorf("%s: the run ends: %v", name, err) },
			Failure:  func() error { return nil },
		})
		if !c.plain {
			g.cfg.Requests = []system.Request{{F: "write", Variant: variant.WriteOnce}}
		}
		g.patience.newKey = time.Duration(c.refusals) * time.Minute
		err := g.Start(t.Context())
		if err != nil || (c.writes > 0) != c.tested || slices.Contains(g.Supports(), variant.WriteOnce) != c.supported {
			t.Errorf("%s: supports %q after %d writes: %v", name, g.Supports(), c.writes, err)
		}
	}
}
