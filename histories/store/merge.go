package store

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/internal/scan"
)

// Merge adds missing records to the history of the run in dir. Records are the events
// that nodes report. If a run ends before the harness has received all of them, the last
// ones are only in nodes/<id>/records.jsonl. The run must be over. A second Merge changes
// nothing.
//
// Ops are sorted by their Lamport timestamps (L. Lamport, Time, Clocks, and the Ordering
// of Events in a Distributed System, CACM 1978). The ops of the harness keep their order,
// and so do the records of each node. Ops with equal timestamps stay in the order of the
// history.
func Merge(dir string) error { return Limits{}.Merge(dir) }

// Merge is like the function Merge, but applies the limits l.
func (l Limits) Merge(dir string) error {
	d := Dir(dir)
	h, _, err := d.readHistory(l)
	if err != nil {
		return fmt.Errorf("merge records: %w", err)
	}
	merged, _, err := mergeRecords(d, h, l)
	if err != nil {
		return fmt.Errorf("merge records: %w", err)
	}
	if merged == h {
		return nil
	}
	if err := WriteFile(d.Path(HistoryName), merged); err != nil {
		return fmt.Errorf("merge records: %w", err)
	}
	return nil
}

// event is an op of the merged history, with the numbers by which it is sorted. It is an
// op of the history before, or a record that only the node's own file contains.
type event struct {
	lamport uint64
	nth     int // position among events of the same node and timestamp
	index   int // index in the history, or -1
	record  *nodeRecord
}

// nodeRecord is a line of a node's records.jsonl.
type nodeRecord struct {
	op    histories.Op
	timed bool // the record has a time
}

// mergeRecords returns h together with the records that are missing in h: events that
// only the files of nodes contain. If none is missing and the order is right, it returns
// h itself. torn is the number of incomplete records, which are left out.
func mergeRecords(d Dir, h histories.History, l Limits) (_ histories.History, torn int, err error) {
	nodes, err := d.Nodes()
	if err != nil {
		return h, 0, err
	}
	hasRecords := false // the nodes of a real system have none, and its history may be too long for an event of each op
	var events []event
	var placed []bool
	for _, node := range nodes {
		records, t, err := d.readRecords(node, l)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return h, 0, err
		}
		if !hasRecords {
			hasRecords = true
			events, placed = make([]event, h.Len()), make([]bool, h.Len())
			for i := range events {
				events[i].index = i
			}
		}
		torn += t
		events = placeRecords(h, events, placed, histories.Named(node), records)
	}
	if !hasRecords {
		return h, 0, nil
	}
	placeRest(h, events, placed)
	slices.SortStableFunc(events, func(a, b event) int {
		return cmp.Or(cmp.Compare(a.lamport, b.lamport), cmp.Compare(a.nth, b.nth))
	})
	if len(events) == h.Len() && slices.IsSortedFunc(events, func(a, b event) int { return a.index - b.index }) {
		return h, torn, nil
	}
	merged, err := inOrder(h, events)
	return merged.WithCompleteness(h.Completeness()), torn, err
}

// readRecords reads the file records.jsonl of a node: the events that the node recorded,
// one on each line. A record needs only the fields f and lamport.
func (d Dir) readRecords(node string, l Limits) (records []nodeRecord, torn int, err error) {
	f, err := d.OpenNode(node, RecordsName)
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	self := histories.Named(node)
	var p histories.OpParser
	cut, err := scan.EachLine(f, f.Name(), l.record(), nil, func(_ int, line []byte) error {
		op, given, err := p.Parse(line)
		if err != nil {
			return err
		}
		switch {
		case !given.F:
			return scan.BadField("f", "it is missing: want the record's name")
		case given.Process && op.Process != self:
			return scan.BadField("process", "got %s, want %s or nothing", op.Process, self)
		case given.Type && op.Type != histories.Info:
			return scan.BadField("type", "got %s, want info or nothing", op.Type)
		}
		op.Process, op.Type = self, histories.Info
		records = append(records, nodeRecord{op, given.Time})
		return nil
	})
	if cut > 0 {
		torn = 1
	}
	return records, torn, err
}

// placeRecords determines the positions of a node's records in the merged history, see
// Merge. Records are the events that the node reported. The slice events begins with one
// element for each op of h. placeRecords appends one for each record that is missing in
// h, and returns the result. For a record that is op i of h, it sets placed[i].
//
// A record is in h if h has an op with the same process, Lamport timestamp and name. If
// only some of several equal records are in h, they are the first ones, since the harness
// receives a node's records in order.
func placeRecords(h histories.History, events []event, placed []bool, node histories.Process, records []nodeRecord) []event {
	type name struct {
		lamport uint64
		f       string
	}
	heard := map[name][]int{}
	for i := range h.Len() {
		if h.Process(i) == node {
			n := name{h.Lamport(i), h.F(i)}
			heard[n] = append(heard[n], i)
		}
	}
	var lamport uint64
	nth := 0
	for k := range records {
		r := &records[k]
		if r.op.Lamport > lamport {
			lamport, nth = r.op.Lamport, 0
		} else {
			nth++
		}
		n := name{r.op.Lamport, r.op.F}
		if is := heard[n]; len(is) > 0 {
			heard[n] = is[1:]
			placed[is[0]] = true
			events[is[0]].lamport, events[is[0]].nth = lamport, nth
			continue
		}
		events = append(events, event{lamport: lamport, nth: nth, index: -1, record: r})
	}
	return events
}

// placeRest determines the positions of the remaining ops of h in the merged history:
// those for which placed[i] is false, because no node's records.jsonl contains them. The
// ops of clients, nemeses and World keep their order. Events that the harness reported
// about a node are sorted by their Lamport timestamps.
func placeRest(h histories.History, events []event, placed []bool) {
	var last uint64
	for i := range h.Len() {
		if placed[i] {
			continue
		}
		p, at := h.Process(i), h.Lamport(i)
		harness := p.Client() || p.Nemesis() || p == histories.World
		if at == 0 || harness {
			at = max(at, last)
		}
		if harness {
			last = at
		}
		events[i].lamport = at
	}
}

func inOrder(h histories.History, events []event) (histories.History, error) {
	var b histories.Builder
	var now histories.Time
	for _, e := range events {
		var op histories.Op
		switch {
		case e.record == nil:
			op = h.At(e.index)
		case e.record.timed:
			op = e.record.op
		default:
			op = e.record.op
			op.Time = now
		}
		now = op.Time
		if err := b.Add(op); err != nil {
			return h, err
		}
	}
	return b.History(), nil
}
