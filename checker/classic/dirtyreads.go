package classic

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/initial"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// DirtyReads returns a checker of the operations write(v), read() → v or [v, …], and
// strong-read() → [v, …]. In the end, a strong read at each node returns all values that
// were committed. The checker reports
//
//	aborted-read    a read returned a value whose write failed
//	dirty           a read returned a value that no strong read has
//	lost            no strong read has a value whose write succeeded
//	some-lost       some strong reads have such a value, but not all
//	nodes-disagree  some strong reads have a value, but not all
//
// Without strong reads, it reports only aborted-read. A strong read need not have a value
// that was neither acknowledged nor read before it began. If strong reads differ in such a
// value, and its write has an unknown outcome, the verdict is Unknown.
func DirtyReads() checker.Checker { return dirtyReadsFrom(initial.Option{}) }

func dirtyReadsFrom(o initial.Option) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		d := dirtyReads{check: begin(ctx, declareDirtyReads(), h).from(o)}
		if err := d.objects(d.judge, "write", "read", "strong-read"); err != nil {
			return d.Unknown(err)
		}
		d.Stats["values"], d.Stats["reads"], d.Stats["strong-reads"] = d.values, d.reads, d.strongReads
		const final = "values read and written against the strong reads"
		if d.strongReads > 0 {
			d.Looked(final)
			d.Stats["on-some"], d.Stats["on-all"] = d.onSome, d.onAll
		} else {
			d.Skipped(final + ": none succeeded")
		}
		spread.Collections(h, "write", "read", "strong-read").From(o.Init).Stalled(h).Report(d)
		d.Undecided(d.doubt)
		switch {
		case d.values == 0:
			d.Vacuous("nothing was written")
		case !d.sawValue:
			d.Vacuous("no read returned a value")
		}
		return d.Result()
	})
}

func declareDirtyReads() checker.Declaration {
	return checker.Declaration{
		Name:    "dirty-reads",
		Doc:     "reads return only values that were committed: write v, read → v or [v, …], in the end strong-read → [v, …]",
		Kinds:   kinds.Names("dirty-reads"),
		Looks:   "values read against the writes that failed",
		New:     checker.Bind(dirtyReadsFrom),
		Options: map[string]string{"init": "the values of the initial rows, which are not judged"},
		Example: "--option init=-1",
	}
}

type dirtyReads struct {
	*check
	values, reads, strongReads, onSome, onAll int
	sawValue                                  bool
	doubt                                     string
}

// sighting has the reads of one value.
type sighting struct {
	read, strong int // first completion of a read and of a strong read with the value, or never
	// streak is the number of strong reads with the value, counted from the one that began
	// last up to the first without it.
	streak int
}

func (d *dirtyReads) judge(calls []histories.Span) error {
	w, err := d.readWrites(calls)
	if err != nil {
		return err
	}
	d.values += len(w.of)
	var seen []sighting
	grow := func() {
		for len(seen) < len(w.of) {
			seen = append(seen, sighting{read: never, strong: never})
		}
	}
	sight := func(value []byte) *sighting {
		id := w.id(value)
		d.sawValue = true
		grow()
		return &seen[id]
	}
	var strong []histories.Span // the one that began last is first
	for _, s := range slices.Backward(calls) {
		if err := d.interrupted(); err != nil {
			return err
		}
		if s.Outcome != histories.OK {
			continue
		}
		switch d.h.F(s.Begin) {
		case "read":
			d.reads++
			read := d.withoutInitial(func(value []byte) {
				if !jsontext.Null(value) {
					v := sight(value)
					v.read = min(v.read, s.End)
				}
			})
			if value := d.h.Value(s.End); !jsontext.Elements(value, read) {
				read(value)
			}
		case "strong-read":
			err := d.elements(s.End, d.withoutInitial(func(value []byte) {
				v := sight(value)
				if v.strong = min(v.strong, s.End); v.streak == len(strong) {
					v.streak++
				}
			}))
			if err != nil {
				return err
			}
			strong = append(strong, s)
		}
	}
	grow()
	d.strongReads += len(strong)
	for id, v := range seen {
		if first := min(v.read, v.strong); first != never && w.of[id].aborted(first) {
			d.abortedRead(first, w.of[id].failed, w.Texts[id])
		}
		if v.strong != never {
			d.onSome++
		}
		if v.streak < len(strong) {
			d.absent(w.Texts[id], w.of[id], v, strong[v.streak])
		} else if len(strong) > 0 {
			d.onAll++
		}
	}
	return nil
}

// absent judges a value that a strong read lacks. Of all such reads, without began last.
func (d *dirtyReads) absent(name string, w written, v sighting, without histories.Span) {
	if v.strong == never {
		if v.read < without.Begin {
			d.Reportf("dirty", []int{v.read, without.End}, d.Only(name), "op %d read %s, but op %d and all other strong reads lack it", v.read, name, without.End)
		}
		if w.acked < without.Begin {
			d.Reportf("lost", []int{w.acked, without.End}, d.Only(name), "op %d wrote %s, but op %d and all other strong reads lack it", w.acked, name, without.End)
		}
		return
	}
	if w.acked < without.Begin {
		d.Reportf("some-lost", []int{w.acked, v.strong, without.End}, d.Only(name), "op %d wrote %s, and the strong read op %d has it, but op %d lacks it", w.acked, name, v.strong, without.End)
	}
	const disagree = "the strong read op %d has %s, but op %d lacks it"
	switch known := min(w.acked, v.read); {
	case v.strong < without.Begin || w.begin == never:
		d.Reportf("nodes-disagree", []int{v.strong, without.End}, d.Only(name), disagree, v.strong, name, without.End)
	case known < without.Begin:
		d.Reportf("nodes-disagree", []int{known, v.strong, without.End}, d.Only(name), disagree+", although it began after op %d had shown the value", v.strong, name, without.End, known)
	case w.acked == never:
		d.doubt = cmp.Or(d.doubt, display.Object(d.Key)+fmt.Sprintf(disagree+"; its write (op %d) has an unknown outcome, and may have taken effect between them", v.strong, name, without.End, w.op))
	}
}
