package all

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

type watchRequest struct {
	After  int64
	Prefix string
	Slow   bool
}

type watchEvent struct {
	Key      raw   `json:"key"`
	Revision int64 `json:"revision"`
	Value    raw   `json:"value"`
}

// retained is the key of the oldest revision that watches can get.
var retained = raw("retained")

func serveWatches(tx *transaction, op histories.Op) any {
	oldest := as[int64](tx.last(retained))
	switch op.F {
	case "read":
		return tx.last(op.Key)
	case "write":
		return tx.put(op.Key, op.Value)
	case "delete":
		if string(tx.last(op.Key)) == "null" {
			return system.NoEffect("absent")
		}
		return tx.put(op.Key, raw("null"))
	case "compact-before":
		tx.put(retained, histories.Encode(max(oldest, as[int64](op.Value))))
		return nil
	}
	asked := as[watchRequest](op.Value)
	if tx.watchesAfter != nil {
		asked.After = tx.watchesAfter(tx, asked)
	}
	if asked.After+1 < oldest {
		return system.NoEffect("compacted")
	}
	return eventsOf(tx, op, asked)
}

// eventsOf returns all changes that a watch asks for, even those before the oldest retained revision.
func eventsOf(tx *transaction, op histories.Op, asked watchRequest) []watchEvent {
	events := []watchEvent{}
	for key := range tx.data {
		if key == string(op.Key) || asked.Prefix != "" && strings.HasPrefix(key, `"`+asked.Prefix) {
			for _, v := range tx.data.since(key, asked.After+1) {
				events = append(events, watchEvent{raw(key), v.revision, v.value})
			}
		}
	}
	slices.SortFunc(events, func(a, b watchEvent) int { return int(a.Revision - b.Revision) })
	return events
}

func TestWatchDefectsThatNeedAVariant(t *testing.T) {
	skipsIf := func(holds func(*transaction, watchRequest) bool) func(*transaction, watchRequest) int64 {
		return func(tx *transaction, r watchRequest) int64 {
			if holds(tx, r) {
				return r.After + 1
			}
			return r.After
		}
	}
	beginsAtCompactedDelete := func(tx *transaction, r watchRequest) bool {
		isNextDelete := func(v version) bool { return v.revision == r.After+1 && string(v.value) == "null" }
		return r.After+1 == as[int64](tx.last(retained)) && slices.ContainsFunc(slices.Concat(slices.Collect(maps.Values(tx.data))...), isNextDelete)
	}
	for _, c := range []struct {
		variants, anomaly string
		watchesAfter      func(*transaction, watchRequest) int64
	}{
		{"deletes compactions", "skipped-change", skipsIf(beginsAtCompactedDelete)},
		{"prefix-watches", "skipped-change", skipsIf(func(_ *transaction, r watchRequest) bool { return r.Prefix != "" })},
		{"slow-watchers", "skipped-change", skipsIf(func(_ *transaction, r watchRequest) bool { return r.Slow })},
		{"future-watches", "repeated-change", func(tx *transaction, r watchRequest) int64 {
			if r.After > tx.revision+1000 {
				return 0
			}
			return r.After
		}},
	} {
		b := behaviour{watchesAfter: c.watchesAfter}
		if o := varied("watch", "changes-only").run(t, b); o.Verdict != checker.Valid {
			t.Errorf("without %s: %v", c.variants, o)
		}
		if o := varied("watch", strings.Fields(c.variants)...).run(t, b); o.Verdict != checker.Invalid || o.Anomalies[0].Kind != c.anomaly {
			t.Errorf("with %s: %v", c.variants, o)
		}
	}
}

func TestVariedWatchesWithAnyNumberOfClients(t *testing.T) {
	for _, clients := range []int{3, 4, 6, 60} {
		s := varied("watch", "deletes", "compactions", "prefix-watches", "slow-watchers", "future-watches")
		s.Clients = clients
		if o := s.run(t, behaviour{}); o.Verdict != checker.Valid {
			t.Errorf("%d clients: %v", clients, o)
		}
	}
}

// Only final reads are judged, so each run must leave a key unchanged after its last compaction.
func TestCompactionThatDropsLiveValuesIsAlwaysFound(t *testing.T) {
	dropping := behaviour{service: func(tx *transaction, op histories.Op) any {
		if oldest := as[int64](tx.last(retained)); op.F == "read" && len(tx.data.since(string(op.Key), oldest)) == 0 {
			return raw("null")
		}
		return serveWatches(tx, op)
	}}
	for seed := range uint64(20) {
		s := varied("watch", "compactions")
		s.Seed = seed
		if o := s.run(t, dropping); o.Verdict != checker.Invalid {
			t.Errorf("seed %d: %v", seed, o)
		}
	}
}

// Without progress events, the position of an idle stream falls behind the oldest retained revision.
// A new stream cannot begin there, whether a client or the system itself has compacted.
func TestIdleStreamsThatOutliveCompactionsReachTheLastWrites(t *testing.T) {
	for seed := range uint64(10) {
		for _, compactsItself := range []bool{false, true} {
			s := varied("watch", "changes-only")
			if s.Seed = seed; !compactsItself {
				s.Variants = append(s.Variants, "compactions")
			}
			if o := s.run(t, behaviour{service: keepingStreamsOpen(compactsItself)}); o.Verdict != checker.Valid {
				t.Errorf("seed %d with %v: %v", seed, s.Variants, o)
			}
		}
	}
}

// keepingStreamsOpen returns a service whose compactions refuse only new streams, as those of etcd do.
// If compactsItself is true, each write of the load discards all earlier changes.
func keepingStreamsOpen(compactsItself bool) service {
	type stream struct {
		process histories.Process
		key     string
	}
	positions, oldest := map[stream]int64{}, int64(0)
	return func(tx *transaction, op histories.Op) any {
		answer := serveWatches(tx, op)
		if compactsItself && op.F == "write" && !op.Final {
			oldest = answer.(int64)
		}
		if op.F != "watch" {
			return answer
		}
		asked, id := as[watchRequest](op.Value), stream{op.Process, string(op.Key)}
		if position, open := positions[id]; open && position == asked.After {
			answer = eventsOf(tx, op, asked)
		} else if asked.After+1 < oldest {
			answer = system.NoEffect("compacted")
		}
		delete(positions, id)
		if events, ok := answer.([]watchEvent); ok {
			positions[id] = asked.After
			for _, e := range events {
				positions[id] = e.Revision
			}
		}
		return answer
	}
}
