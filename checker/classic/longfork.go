package classic

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/exact"
	"github.com/torture-harness/torture/checker/internal/initial"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// LongForkOptions describes the reads of the workload.
type LongForkOptions struct {
	// GroupSize is the number of registers that each read returns. 0: as many as the first
	// successful read.
	GroupSize int `json:"group-size,omitempty"`
}

// LongFork returns a checker of transactions on registers that are written once. A
// transaction is a write [["w", k, v]], or a read of a group [["r", k, v or null], …]. The
// checker reports
//
//	long-fork     two reads of a group each returned a write that the other lacked
//	aborted-read  a read returned a value whose write failed
//
// The verdict is Unknown if the history is not of this workload:
//
//	multiple-writes  a register has two writes that did not fail
//	illegal-history  a transaction has another form, a group another size, or a register
//	                 two values
//
// Only a read that returns some writes of its group, but not all, can be part of a fork.
// The verdict is Vacuous unless such a read has another to be compared with. It is Unknown if
// groups share registers, since reads of different groups are not compared.
func LongFork(o LongForkOptions) checker.Checker {
	return longForkFrom(longForkFlags{LongForkOptions: o})
}

// longForkFlags are the options of the checker long-fork, as --option names them.
type longForkFlags struct {
	LongForkOptions
	initial.Option
	exactOption
}

// exactOption lets a struct embed two types named Option.
type exactOption = exact.Option

func longForkFrom(o longForkFlags) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		l := longFork{check: begin(ctx, declareLongFork(), h).from(o.Option), size: o.GroupSize, sizedBy: none}
		if o.GroupSize < 0 {
			return l.Unknown(fmt.Errorf("group-size %d: want a positive number", o.GroupSize))
		}
		if err := l.objects(l.judge, "txn", "read", "write"); err != nil {
			r := l.Unknown(err)
			if other := (*otherWorkload)(nil); errors.As(err, &other) {
				r.Anomalies = []checker.Anomaly{other.Anomaly}
			}
			return r
		}
		l.Stats["reads"], l.Stats["early-reads"], l.Stats["late-reads"] = l.reads, l.early, l.late
		doubt := ""
		if l.overlap {
			l.Skipped("forks between reads of different groups, although some groups share registers")
			doubt = "some groups share registers, and the checker compares only the reads of one group. Choose --checker rw-register --model prefix"
		}
		l.stalled().Report(l)
		if !l.compared {
			l.Vacuous("no group had two reads of which one returned some writes, but not all")
		}
		return o.exactOption.Result(l, doubt)
	})
}

func declareLongFork() checker.Declaration {
	return checker.Declaration{
		Name:  "long-fork",
		Doc:   `all reads see writes in the same order: write [["w", k, 1]], each k once; read [["r", k, 1 or null], …]`,
		Kinds: kinds.Names("long-fork"),
		Looks: "the reads of each group of registers against each other",
		New:   checker.Bind(longForkFrom),
		Options: map[string]string{
			"group-size": "how many registers each read returns; without it, as many as the first read",
			"exact":      exact.Doc,
			"init":       "what a read returns for a register that is not written yet (default null)",
		},
		Example: "--option group-size=3",
	}
}

// otherWorkload is the error for a history that breaks an assumption of the checker.
type otherWorkload struct{ checker.Anomaly }

func (o *otherWorkload) Error() string { return o.Why }

type longFork struct {
	*check
	size, sizedBy      int // size of a group, and the read that it is from or none
	reads, early, late int
	compared, overlap  bool

	// These belong to the current object.
	writes    writes     // has the names of the registers in the place of values
	registers []register // by their numbers in writes
	groups    number.Dictionary
	snapshots []snapshot
	seen      []int32 // holds snapshot.seen

	mops []histories.Mop // scratch
	ids  []int32
	name []byte
}

type register struct {
	value []byte // the only value besides null, or nil if it is not known yet
	by    int    // op that first had the value
	group int32  // or none
}

// snapshot is a successful read.
type snapshot struct {
	op    int
	group int32
	seen  []int32 // registers that were not null, ascending
}

func (l *longFork) unfit(kind string, ops []int, format string, args ...any) error {
	return &otherWorkload{checker.Anomaly{Kind: kind, Ops: ops, Key: l.Key, Why: display.Object(l.Key) + fmt.Sprintf(format, args...)}}
}

func (l *longFork) judge(calls []histories.Span) error {
	l.writes, l.registers, l.groups, l.snapshots, l.seen = writes{}, l.registers[:0], number.Dictionary{}, l.snapshots[:0], l.seen[:0]
	for _, s := range calls {
		if err := cmp.Or(l.interrupted(), l.transaction(s)); err != nil {
			return err
		}
	}
	slices.SortFunc(l.snapshots, func(a, b snapshot) int {
		if a.group != b.group {
			return cmp.Compare(a.group, b.group)
		}
		return cmp.Or(cmp.Compare(len(a.seen), len(b.seen)), cmp.Compare(a.op, b.op))
	})
	for i, b := range l.snapshots {
		for _, id := range b.seen {
			if w := l.writes.of[id]; w.aborted(b.op) {
				l.Reportf("aborted-read", []int{w.failed, b.op}, nil, "op %d read %s from %s, but that write failed (op %d)", b.op, l.registers[id].value, l.writes.Texts[id], w.failed)
			}
		}
		if i > 0 && l.snapshots[i-1].group == b.group {
			l.compare(l.snapshots[i-1], b)
		}
	}
	return nil
}

// register returns the number of the register that m names, and notes its value.
func (l *longFork) register(op int, m histories.Mop) (int32, error) {
	id := l.writes.id(m.Key)
	if int(id) == len(l.registers) {
		l.registers = append(l.registers, register{group: none})
	}
	switch r := &l.registers[id]; {
	case m.Value == nil:
	case r.value == nil:
		r.value, r.by = m.Value, op
	case string(r.value) != string(m.Value):
		return 0, l.unfit("illegal-history", []int{r.by, op}, "%s is %s in op %d, but %s in op %d: want one value for each register", m.Key, r.value, r.by, m.Value, op)
	}
	return id, nil
}

func (l *longFork) transaction(s histories.Span) error {
	op := s.Begin
	if s.Outcome == histories.OK {
		op = s.End
	} else if l.h.Value(op) == nil && l.h.F(op) != "write" {
		return nil // a read that names its registers only when it succeeds
	}
	var ok bool
	if l.mops, ok = l.h.AppendMops(l.mops[:0], op); !ok || len(l.mops) == 0 {
		return l.malformed(op, `[["w", k, v]] or [["r", k, v], …]`)
	}
	switch m := l.mops[0]; {
	case len(l.mops) == 1 && m.Kind == histories.WriteMop && m.Value != nil:
		return l.write(s, m)
	case slices.ContainsFunc(l.mops, func(m histories.Mop) bool { return m.Kind != histories.ReadMop || m.List }):
		return l.unfit("illegal-history", []int{op}, "op %d is neither one write nor a read of registers; --checker rw-register judges any transaction", op)
	case s.Outcome == histories.OK:
		return l.read(op)
	}
	return nil
}

func (l *longFork) write(s histories.Span, m histories.Mop) error {
	op := witness.Op(s)
	if s.Outcome == histories.Fail {
		m.Value = nil // a retry may write another
	} else if id := l.writes.id(m.Key); l.writes.of[id].begin != never {
		first := l.writes.of[id].op
		return l.unfit("multiple-writes", []int{first, op}, "op %d and op %d both write %s: want one write for each register", first, op, m.Key)
	}
	_, err := l.register(op, m)
	l.writes.add(m.Key, s)
	return err
}

func (l *longFork) read(op int) error {
	if l.size == 0 {
		l.size, l.sizedBy = len(l.mops), op
	}
	from := len(l.seen)
	l.ids = l.ids[:0]
	for _, m := range l.mops {
		if l.init.Is(m.Key, m.Value) {
			m.Value = nil
		}
		id, err := l.register(op, m)
		if err != nil {
			return err
		}
		if l.ids = append(l.ids, id); m.Value != nil {
			l.seen = append(l.seen, id)
		}
	}
	slices.Sort(l.ids)
	switch l.ids = slices.Compact(l.ids); {
	case len(l.ids) < len(l.mops):
		return l.unfit("illegal-history", []int{op}, "op %d reads a register twice: want each register of a group once", op)
	case len(l.ids) != l.size && l.sizedBy == none:
		return l.unfit("illegal-history", []int{op}, "op %d reads %d registers, but group-size is %d", op, len(l.ids), l.size)
	case len(l.ids) != l.size:
		return l.unfit("illegal-history", []int{l.sizedBy, op}, "op %d reads %d registers, but op %d reads %d: want groups of one size", op, len(l.ids), l.sizedBy, l.size)
	}
	l.name = l.name[:0]
	for _, id := range l.ids {
		l.name = binary.LittleEndian.AppendUint32(l.name, uint32(id))
	}
	s := snapshot{op, l.groups.Of(l.name), l.seen[from:]}
	for _, id := range l.ids {
		r := &l.registers[id]
		l.overlap = l.overlap || r.group != none && r.group != s.group
		r.group = s.group
	}
	slices.Sort(s.seen)
	l.snapshots = append(l.snapshots, s)
	switch l.reads++; len(s.seen) {
	case 0:
		l.early++
	case l.size:
		l.late++
	}
	return nil
}

// compare reports a fork between two reads of a group. b returned at least as many writes
// as a. So if b lacks one that a returned, a also lacks one of b.
func (l *longFork) compare(a, b snapshot) {
	partial := func(s snapshot) bool { return 0 < len(s.seen) && len(s.seen) < l.size }
	l.compared = l.compared || partial(a) || partial(b)
	x := firstMissing(a.seen, b.seen)
	if x == none {
		return
	}
	y := firstMissing(b.seen, a.seen)
	ops := []int{a.op, b.op}
	nameX, nameY, writeX, writeY := l.writes.Texts[x], l.writes.Texts[y], l.writes.of[x].op, l.writes.of[y].op
	var steps witness.Detail
	if writeX != never && writeY != never {
		ops = append(ops, writeX, writeY)
		steps = func(anomaly *checker.Anomaly) {
			anomaly.Steps = []string{
				fmt.Sprintf("op %d wrote %s before op %d read it", writeX, nameX, a.op),
				fmt.Sprintf("op %d read %s as null before op %d wrote it", a.op, nameY, writeY),
				fmt.Sprintf("op %d wrote %s before op %d read it", writeY, nameY, b.op),
				fmt.Sprintf("op %d read %s as null before op %d wrote it", b.op, nameX, writeX),
			}
		}
	}
	l.Reportf("long-fork", sorted(ops), steps, "op %d saw the write of %s without that of %s, but op %d saw the write of %s without that of %s", a.op, nameX, nameY, b.op, nameY, nameX)
}

// firstMissing returns the first element of a that is not in the sorted list b, or none.
func firstMissing(a, b []int32) int32 {
	for _, id := range a {
		if _, found := slices.BinarySearch(b, id); !found {
			return id
		}
	}
	return none
}
