package classic

import (
	"cmp"
	"context"
	"fmt"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/initial"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// SequentialSubkeys returns a checker of sequential consistency across shards. A client
// writes subkeys one after the other, and others read them in the reverse order. It reports
//
//	missing-predecessor  a read found a subkey, and then missed one that was written before
//
// There are two forms:
//
//	write [subkey, …]   read → [[subkey, value or null], …]
//	write key           read → [key, [subkey or null, …]]
//
// If a write names the subkey that a read found, the writes decide which subkeys precede
// it: those before it in the same call, and those that the same client had written with
// success. Otherwise all subkeys after it in the read do, as in Jepsen's form, the second.
func SequentialSubkeys() checker.Checker { return subkeysFrom(initial.Option{}) }

func subkeysFrom(o initial.Option) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		c := subkeys{check: begin(ctx, declareSubkeys(), h).from(o)}
		if err := c.objects(c.judge, "write", "read"); err != nil {
			return c.Unknown(err)
		}
		c.Stats["all"], c.Stats["some"], c.Stats["none"] = c.all, c.some, c.none
		c.stalled().Report(c)
		if c.all+c.some == 0 {
			c.Vacuous("no read found a subkey")
		}
		return c.Result()
	})
}

func declareSubkeys() checker.Declaration {
	return checker.Declaration{
		Name:    "sequential-subkeys",
		Doc:     "subkeys become visible in the order of their writes: write key, read → [key, [subkey or null, …]], the last subkey first",
		Kinds:   kinds.Names("sequential-subkeys"),
		Looks:   "each read against the order of its subkeys",
		New:     checker.Bind(subkeysFrom),
		Options: map[string]string{"init": "what a read returns for a subkey that is not written yet (default null)"},
		Example: "--option init=0",
	}
}

type subkeys struct {
	*check
	all, some, none int // reads, by how many subkeys they found

	writes map[string]subkeyWrite // of the current object, by subkey
}

type subkeyWrite struct {
	histories.Span
	nth int // position among all subkeys written
}

// found is a subkey in a read.
type found struct {
	subkeyWrite
	name  []byte
	entry []byte // what the read returned for it
}

func (c *subkeys) judge(calls []histories.Span) (err error) {
	c.writes = map[string]subkeyWrite{}
	nth := 0
	for _, s := range calls {
		if c.h.F(s.Begin) != "write" {
			continue
		}
		jsontext.Elements(c.h.Value(s.Begin), func(name []byte) {
			nth++
			switch first, again := c.writes[string(name)]; {
			case !again || first.Outcome == histories.Fail:
				c.writes[string(name)] = subkeyWrite{s, nth}
			case s.Outcome != histories.Fail:
				err = fmt.Errorf("op %d (write): op %d writes the subkey %.80s too: want one write for each", witness.Op(s), witness.Op(first.Span), name)
			}
		})
		if err = cmp.Or(err, c.interrupted()); err != nil {
			return err
		}
	}
	for _, s := range calls {
		if c.h.F(s.Begin) == "read" && s.Outcome == histories.OK {
			if err := cmp.Or(c.interrupted(), c.read(s.End)); err != nil {
				return err
			}
		}
	}
	return nil
}

// read judges one read, and reports at most one anomaly.
func (c *subkeys) read(op int) error {
	list := c.h.Value(op)
	if part, n := jsontext.Parts(list); n == 2 && part[0][0] != '[' && part[1][0] == '[' {
		list = part[1]
	}
	var unwritten []byte // first subkey found that no write names
	// The subkeys found so far that were written last: of each client, and of each call.
	ofClient, ofCall := map[histories.Process]found{}, map[int]found{}
	at, present, reported, wellFormed := -1, 0, false, true
	isList := jsontext.Elements(list, func(entry []byte) {
		at++
		name, value := entry, entry
		if entry[0] == '[' {
			part, n := jsontext.Parts(entry)
			name, value, wellFormed = part[0], part[1], wellFormed && n == 2
		}
		w, written := c.writes[string(name)]
		switch {
		case !jsontext.Null(value) && !c.init.Is(name, value):
			present++
			if !written && unwritten == nil {
				unwritten = name
			}
			if !written || w.Outcome == histories.Fail {
				return
			}
			if p := c.h.Process(w.Begin); w.nth > ofClient[p].nth {
				ofClient[p] = found{w, name, entry}
			}
			if w.nth > ofCall[w.Begin].nth {
				ofCall[w.Begin] = found{w, name, entry}
			}
		case reported:
		case unwritten != nil:
			reported = true
			c.Reportf("missing-predecessor", []int{op}, nil, "op %d found %s, and then missed subkey %d of its list, which is written before it", op, unwritten, at+1)
		case written:
			later := ofCall[w.Begin]
			if w.Outcome == histories.OK {
				later = ofClient[c.h.Process(w.Begin)]
			}
			if reported = later.nth > w.nth; reported {
				c.report(op, later, found{w, name, entry})
			}
		}
	})
	switch {
	case !isList || !wellFormed:
		return c.malformed(op, "[[subkey, value or null], …] or [key, [subkey or null, …]]")
	case present == 0:
		c.none++
	case present == at+1:
		c.all++
	default:
		c.some++
	}
	return nil
}

// report reports that a read found the subkey later, and then missed the subkey earlier.
func (c *subkeys) report(op int, later, earlier found) {
	first, second := witness.Op(earlier.Span), witness.Op(later.Span)
	detail := func(a *checker.Anomaly) {
		a.Excerpt = witness.Calls(c.h, a.Ops)
		for i := range a.Excerpt {
			if a.Excerpt[i].Index == op {
				a.Excerpt[i].Value = fmt.Appendf(nil, "[%s,%s]", later.entry, earlier.entry)
			}
		}
	}
	c.Reportf("missing-predecessor", sorted([]int{first, second, op}), detail,
		"op %d found %s and then missed %s, although one client wrote %s (op %d) before %s (op %d)", op, later.name, earlier.name, earlier.name, first, later.name, second)
}
