package extent

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// A script writes a history of calls that follow each other.
type script struct {
	lines   []string
	final   bool
	process int
}

func (s *script) op(fields string) int {
	s.lines = append(s.lines, fmt.Sprintf(`{"time":%d,%s}`, len(s.lines)*1e6, fields))
	return len(s.lines) - 1
}

// call adds a call with an outcome, and returns its completion.
func (s *script) call(node, outcome, f string, argument, result any) int {
	s.process++
	head := fmt.Sprintf(`"process":%d,"node":%q,"f":%q,"key":"k","final":%v`, s.process, node, f, s.final)
	s.op(fmt.Sprintf(`%s,"type":"invoke","value":%s`, head, histories.Encode(argument)))
	return s.op(fmt.Sprintf(`%s,"type":%q,"value":%s`, head, outcome, histories.Encode(result)))
}

func (s *script) put(node, f string, v any) int { return s.call(node, "ok", f, v, v) }

func (s *script) read(node string, result any) int { return s.call(node, "ok", "read", nil, result) }

func (s *script) crash(nodes ...string) {
	for _, node := range nodes {
		s.op(fmt.Sprintf(`"process":%q,"type":"info","f":%q,"value":{"kind":"power"}`, node, histories.CrashRecord))
		s.op(fmt.Sprintf(`"process":%q,"type":"info","f":%q`, node, histories.RestartRecord))
	}
}

func (s *script) history(t *testing.T) histories.History {
	t.Helper()
	h, _, err := store.Read(strings.NewReader(strings.Join(s.lines, "\n")+"\n"), "history.jsonl", histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// expect fails the test unless the damage of the anomaly of a kind with these ops is summed up as want.
func (s *script) expect(t *testing.T, want, kind string, ops ...int) Damage {
	t.Helper()
	a := checker.Anomaly{Kind: kind, Ops: ops}
	d := NewIndex(s.history(t), []checker.Anomaly{a}).Of(a)
	if got := strings.TrimSpace(fmt.Sprintf("%s %d/%d %s", d.Shape, d.Missing, d.Of, d.Node)); got != want {
		t.Errorf("%s: got %q, want %q: %+v", kind, got, want, d)
	}
	return d
}

// A collection's loss has the same shape in sets, lists, queues and logs.
func TestShapesOfLosses(t *testing.T) {
	for name, c := range map[string]struct {
		missing func(i int) bool
		want    string
	}{
		"one element":            {func(i int) bool { return i == 40 }, "gaps 1/100"},
		"the last few":           {func(i int) bool { return i >= 97 }, "gaps 3/100"},
		"a stretch":              {func(i int) bool { return i >= 20 && i < 80 }, "gaps 60/100"},
		"every second":           {func(i int) bool { return i%2 == 1 }, "gaps 50/100"},
		"the rest":               {func(i int) bool { return i >= 30 }, "tail 70/100"},
		"the rest, and one more": {func(i int) bool { return i >= 30 || i == 5 }, "tail 71/100"},
		"all but stragglers":     {func(i int) bool { return i >= 30 && i != 60 && i != 98 }, "tail 68/100"},
	} {
		t.Run(name, func(t *testing.T) {
			var set, list, queue, log script
			var kept []int
			var pairs [][2]int
			for i := range 100 {
				set.put("n1", "add", i)
				list.put("n1", "txn", [][]any{{"append", 7, i}})
				queue.put("n1", "enqueue", i)
				log.call("n1", "ok", "send", [][]any{{"send", 7, i}}, [][]any{{"send", 7, []int{i, i}}})
				if !c.missing(i) {
					kept, pairs = append(kept, i), append(pairs, [2]int{i, i})
				}
			}
			set.final, list.final, queue.final, log.final = true, true, true, true
			set.expect(t, c.want, "lost", set.read("n1", kept))
			list.expect(t, c.want, "lost-append", list.call("n1", "ok", "txn", [][]any{{"r", 7, nil}}, [][]any{{"r", 7, kept}}))
			queue.expect(t, c.want, "lost", queue.call("n1", "ok", "drain", nil, kept))
			log.call("n1", "ok", "poll", [][]any{{"poll"}}, [][]any{{"poll", map[string]any{"7": pairs}}})
			log.expect(t, c.want, "unseen", log.call("n1", "ok", "poll", [][]any{{"poll", 7, 100}}, [][]any{{"poll", 7, []int{}}}))
		})
	}
}

// A store that does not sync loses a stretch, holes or everything, depending on its crashes. The last
// crash may come after the last write. None of that may change the shape.
func TestMissingSyncHasOneShape(t *testing.T) {
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 1))
		var s script
		var stored []int
		written, reads := 0, seed%2 == 0
		for range 1 + random.IntN(3) {
			unsynced := 1 + random.IntN(40)
			for range 40 {
				s.put("n1", "add", written)
				if stored, written = append(stored, written), written+1; reads && random.IntN(3) == 0 {
					s.read("n1", stored)
				}
			}
			s.crash("n1")
			torn := seed%3 == 0
			stored = slices.DeleteFunc(stored, func(i int) bool {
				return seed%5 == 0 || i == written-1 || i >= written-unsynced && (!torn || random.IntN(2) == 0)
			})
		}
		s.final = true
		s.expect(t, fmt.Sprintf("gaps %d/%d", written-len(stored), written), "lost", s.read("n1", stored))
	}
}

func TestTailBehindABacklog(t *testing.T) {
	var s script
	var acknowledged []int
	for i := range 30 {
		acknowledged = append(acknowledged, s.put("n1", "add", i))
	}
	s.read("n1", []int{0})
	progress := s.read("n1", []int{0, 1})
	s.read("n1", []int{0, 1})
	s.crash("n2")
	s.final = true
	d := s.expect(t, "tail 28/30", "lost", s.read("n1", []int{0, 1}))
	if d.From != acknowledged[2] || d.To != histories.Never || d.Progress != progress {
		t.Errorf("got %+v, want a tail from op %d, and progress until op %d", d, acknowledged[2], progress)
	}
}

func TestRegisters(t *testing.T) {
	begin := func() (s *script, write int) {
		s = new(script)
		s.put("n1", "write", 1)
		s.put("n1", "write", 2)
		return s, s.put("n1", "write", 3)
	}
	t.Run("undone by a crash", func(t *testing.T) {
		s, write := begin()
		s.call("n1", "info", "write", 4, 4)
		dirty := s.read("n1", 4)
		s.crash("n1")
		read := s.read("n1", 1)
		s.expect(t, "gaps 2/3", "stale-read", write, read)
		s.expect(t, "gaps 2/3", "nonlinearizable", dirty, read)
	})
	t.Run("a lagging node", func(t *testing.T) {
		s, write := begin()
		s.crash("n2")
		read := s.read("n2", 1)
		s.read("n1", 3)
		s.expect(t, "0/0", "stale-read", write, read)
	})
	t.Run("lost at one node", func(t *testing.T) {
		s, write := begin()
		s.final = true
		s.read("n1", 3)
		s.expect(t, "one-node 1/3 n2", "nonlinearizable", write, s.read("n2", 2))
	})
	t.Run("a dirty read", func(t *testing.T) {
		s, _ := begin()
		write := s.call("n1", "info", "write", 4, 4)
		read, gone := s.read("n1", 4), s.read("n1", 3)
		if d := s.expect(t, "unacknowledged 1/0", "stale-read", read, gone); d.Dirty != (DirtyRead{"4", write, read, gone}) {
			t.Errorf("got %+v", d.Dirty)
		}
		s.read("n1", 4) // so the write did take effect
		s.expect(t, "0/0", "stale-read", read, gone)
	})
}

func TestPolledMessagesMayVanish(t *testing.T) {
	var s script
	for i := range 5 {
		s.call("n1", "ok", "send", [][]any{{"send", 7, i}}, [][]any{{"send", 7, []int{i, i}}})
	}
	poll := func(pairs ...[2]int) int {
		return s.call("n1", "ok", "poll", [][]any{{"poll", 7, pairs[0][0]}}, [][]any{{"poll", 7, pairs}})
	}
	poll([2]int{0, 0}, [2]int{1, 1}, [2]int{2, 2}, [2]int{3, 3})
	s.final = true
	if d := s.expect(t, "gaps 2/5", "int-poll-skip", poll([2]int{1, 1}, [2]int{4, 4})); d.Seen != 2 {
		t.Errorf("%d of them were seen, want 2", d.Seen)
	}
}

func TestCounters(t *testing.T) {
	var s script
	s.put("n1", "add", 5)
	s.put("n1", "add", 7)
	s.call("n1", "info", "add", -2, -2)
	s.final = true
	s.read("n1", 10)
	s.expect(t, "one-node 3/12 n2", "out-of-bounds", s.read("n2", 7))
	s.expect(t, "gaps 5/12", "out-of-bounds", s.read("n1", 5))
}

func TestDeliveries(t *testing.T) {
	var s script
	for i := range 5 {
		s.call("n1", "ok", "submit", map[string]string{"idempotency-key": fmt.Sprint("r", i)}, i)
	}
	s.final = true
	if d := s.expect(t, "gaps 2/5", "undelivered-effect", s.call("n1", "ok", "downstream", nil, []int{0, 3, 4})); d.Later != 2 {
		t.Errorf("%d later effects have arrived, want 2", d.Later)
	}
}

func TestRevisions(t *testing.T) {
	for want, crashed := range map[string][]string{"gaps 2/4": {"n1", "n2"}, "one-node 0/0 n1": {"n1"}} {
		var s script
		s.call("n2", "ok", "watch", map[string]int{"after": 0}, []int{})
		s.call("n1", "ok", "write", 10, 1)
		first := s.call("n1", "ok", "write", 20, 2)
		s.call("n1", "ok", "write", 30, 3)
		s.crash(crashed...)
		s.expect(t, want, "version-conflict", first, s.call("n1", "ok", "write", 40, 2))
	}
}

// The recorded runs show published bugs of etcd. Some show a second bug too.
func TestRecordedRuns(t *testing.T) {
	for bug, want := range map[string]string{
		"13766": "replica-divergence as one-node, stale as one-node",
		"14370": "lost as gaps",
		"14685": "applied-twice as one-node, repeated-change as one-node, skipped-change as one-node, version-conflict as one-node, version-order as one-node",
		"15271": "repeated-change as duplicates",
		"17529": "skipped-change as updates",
		"18089": "skipped-change as deletes",
	} {
		dir := filepath.Join("../../testaid/recall/testdata", "etcd-"+bug)
		run, err := store.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(filepath.Join(dir, "result.json"))
		if err != nil {
			t.Fatal(err)
		}
		var stored struct{ Result checker.Result }
		if err := json.Unmarshal(text, &stored); err != nil {
			t.Fatal(err)
		}
		index, found := NewIndex(run.History, stored.Result.Anomalies), map[string]bool{}
		for _, a := range stored.Result.Anomalies {
			if shape := index.Of(a).Shape; shape != "" {
				found[fmt.Sprint(a.Kind, " as ", shape)] = true
			}
		}
		if got := strings.Join(slices.Sorted(maps.Keys(found)), ", "); got != want {
			t.Errorf("%s: got %q, want %q", bug, got, want)
		}
	}
}

func TestElementsAreComparedAsValues(t *testing.T) {
	var s, rows script
	s.put("n1", "add", json.RawMessage(`{"b":1,"a":2}`))
	s.put("n1", "add", json.RawMessage(`2.0`))
	s.put("n1", "add", 3)
	s.put("n1", "add", 4)
	s.expect(t, "gaps 1/4", "lost", s.read("n1", json.RawMessage(`[{"a":2,"b":1},2,3.0]`)))

	rows.put("n1", "add", 1)
	rows.put("n1", "add", 2)
	rows.expect(t, "0/0", "lost", rows.read("n1", []map[string]int{{"value": 1}}))
}

func TestWritesAfterTheLastReadAreNeitherMissingNorKept(t *testing.T) {
	for want, returned := range map[string][]int{"tail 10/16": {0}, "gaps 1/16": {0, 1, 2, 3, 4, 5, 6, 7, 8, 9}} {
		var s script
		for i := range 11 {
			s.put("n1", "add", i)
		}
		read := s.read("n1", returned)
		for i := range 5 {
			s.put("n1", "add", 100+i)
		}
		if d := s.expect(t, want, "lost", read); d.Later != 0 || d.Stretches[0].Kept != 0 {
			t.Errorf("%s: got %+v, want no kept write after the first missing one", want, d)
		}
	}
}

func TestProvisionalReadShowsOnlyALossThatACheckerHasFound(t *testing.T) {
	s := script{}
	for i := range 3 {
		s.put("n1", "add", i)
	}
	s.final = true
	read := s.read("n1", []int{0})
	s.lines[read-1] = strings.Replace(s.lines[read-1], "{", `{"overdue":false,`, 1)
	s.expect(t, "0/0", "lost", read)
	a := checker.Anomaly{Kind: "lost", Ops: []int{3, read}, Facts: fact.Map{string(fact.Missing): []byte(`"1"`)}}
	if d := NewIndex(s.history(t), []checker.Anomaly{a}).Of(a); d.Missing != 2 {
		t.Errorf("got %+v, want two missing elements", d)
	}
}

func TestStaleLastReadOfAListIsNoLoss(t *testing.T) {
	var s script
	for i := range 3 {
		s.put("n1", "txn", [][]any{{"append", 7, i}})
	}
	read := func(list ...int) int {
		return s.call("n2", "ok", "txn", [][]any{{"r", 7, nil}}, [][]any{{"r", 7, list}})
	}
	s.expect(t, "0/0", "G-single-item-realtime", read(0))
	s.expect(t, "gaps 1/3", "G-single-item-realtime", read(0, 2))
	s.final = true
	s.expect(t, "gaps 2/3", "G-single-item-realtime", read(0))
}

func TestShrinkingBacklogIsNoTail(t *testing.T) {
	var s script
	for i := range 30 {
		s.put("n1", "add", i)
	}
	s.final = true
	s.read("n1", []int{0})
	progress := s.read("n1", []int{0, 1})
	if d := s.expect(t, "28/30", "lost", progress); !d.Backlog {
		t.Errorf("got %+v, want a backlog", d)
	}
	if d := s.expect(t, "tail 28/30", "lost", s.read("n1", []int{0, 1})); d.Backlog || d.Progress != progress {
		t.Errorf("got %+v, want progress until op %d", d, progress)
	}
}

func TestSkipOfAnUnacknowledgedChangeIsNoContradiction(t *testing.T) {
	var s script
	watch := s.call("n1", "ok", "watch", map[string]int{"after": 0}, []map[string]int{{"revision": 2}})
	if d := s.expect(t, "updates 0/0", "skipped-change", watch); d.Unit != Changes {
		t.Errorf("got %+v, want the unit Changes", d)
	}
}

func TestShapesOfRepeatedChanges(t *testing.T) {
	type event = map[string]int
	var s script
	watch := func(after int, future bool, events ...event) int {
		s.process = 0 // one client makes all calls
		return s.call("n1", "ok", "watch", map[string]any{"after": after, "future": future}, events)
	}
	watch(1, false, event{"revision": 2}, event{"progress": 9})
	watch(1000, true, event{"progress": 10})
	watch(9, false, event{"progress": 12})
	owed := watch(12, false, event{"revision": 3})
	again := watch(12, false, event{"revision": 3})
	otherStream := watch(5, false, event{"revision": 3})
	early := watch(1000, true, event{"revision": 2})
	twice := watch(10, true, event{"revision": 11}, event{"revision": 11})

	s.expect(t, "future 0/0", "repeated-change", early)
	for _, op := range []int{again, otherStream, twice} {
		s.expect(t, "duplicates 0/0", "repeated-change", op)
	}
	s.expect(t, "0/0", "repeated-change", owed)
}

func TestAnOutageBeginsAtTheLastSuccessOfTheLoad(t *testing.T) {
	for _, c := range []struct {
		outcomes    string // of the calls; the anomaly lasts from the second to the last
		final, node bool   // the calls are final; the anomaly is about one node
		want        Unit
	}{
		{outcomes: "ok fail fail", want: Requests},
		{outcomes: "ok fail fail", final: true},
		{outcomes: "ok fail fail", node: true},
		{outcomes: "ok fail ok fail"},
		{outcomes: "fail fail fail"},
	} {
		s, last := script{final: c.final}, 0
		for outcome := range strings.FieldsSeq(c.outcomes) {
			last = s.call("n1", outcome, "read", nil, nil)
		}
		var facts fact.Builder
		if !c.node {
			facts.Add(fact.WholeSystem.Holds())
		}
		a := checker.Anomaly{Kind: "no-recovery", Ops: []int{3, last}, Facts: facts.Map}
		if d := NewIndex(s.history(t), []checker.Anomaly{a}).Of(a); d.Unit != c.want || d.Unit == Requests && (d.From != 1 || d.To != last) {
			t.Errorf("%+v: got %+v", c, d)
		}
	}
}
