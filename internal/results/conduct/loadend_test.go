package conduct

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/corruption"
	"github.com/torture-harness/torture/internal/histories/loadend"
)

func TestOnlyANewCrashEndsTheLoad(t *testing.T) {
	record := func(f string, value any) histories.Op {
		return histories.Op{Time: 1, Process: histories.Named("n1"), Type: histories.Info, F: f, Value: histories.Encode(value)}
	}
	crash := func(kind string) histories.Op { return record(histories.CrashRecord, histories.Crash{Kind: kind}) }
	for name, c := range map[string]struct {
		known []string
		ops   []histories.Op
		want  string
	}{
		"an exit":              {nil, []histories.Op{crash("exit 139")}, "unplanned-crash"},
		"beside a known loss":  {[]string{"lost"}, []histories.Op{crash("exit 139")}, "unplanned-crash"},
		"beside a known crash": {[]string{"lost", "unplanned-crash"}, []histories.Op{crash("exit 139")}, ""},
		"a kill":               {nil, []histories.Op{crash("kill")}, ""},
		"a supervised exit":    {nil, []histories.Op{crash(histories.CrashSupervised)}, ""},
		"a damaged file":       {nil, []histories.Op{record(corruption.DamageRecord, corruption.Damage{}), crash("exit 1")}, ""},
	} {
		e := &loadEnder{known: c.known}
		for _, op := range c.ops {
			e.note(t.Context(), op)
		}
		if got := e.due(1); got != c.want {
			t.Errorf("%s ends the load for %q, want %q", name, got, c.want)
		}
	}
}

func TestTheLoadOutlastsTheFirstNewAnomalyOfClients(t *testing.T) {
	read := histories.Time(5 * time.Second)
	h, err := histories.Of(histories.Op{Type: histories.Invoke, F: "read"}, histories.Op{Time: read, Type: histories.OK, F: "read"})
	if err != nil {
		t.Fatal(err)
	}
	e := &loadEnder{known: []string{"lost"}}
	e.consider(h, []checker.Anomaly{{Kind: "lost", Part: "set-full", Ops: []int{0}}, {Kind: "G1c", Part: "list-append", Ops: []int{0, 1}}})
	for range loadend.ShapeWrites {
		if got := e.due(read.Add(time.Hour)); got != "" {
			t.Fatalf("after %d writes, the load ends for %q", e.writes, got)
		}
		e.note(t.Context(), histories.Op{Type: histories.OK, F: "write"})
	}
	if before, at := e.due(read.Add(loadend.ShapeTime)-1), e.due(read.Add(loadend.ShapeTime)); before != "" || at != "G1c" {
		t.Errorf("the load ends for %q, and then for %q", before, at)
	}
}

func TestACrashEndsALoadThatAwaitsWrites(t *testing.T) {
	e := &loadEnder{}
	e.end.Store(&plannedEnd{End: loadend.End{Anomaly: "lost"}, writes: loadend.ShapeWrites})
	e.note(t.Context(), histories.Op{Process: histories.Named("n1"), Type: histories.Info, F: histories.CrashRecord, Value: histories.Encode(histories.Crash{Kind: "exit 139"})})
	if got := e.due(1); got != "unplanned-crash" {
		t.Errorf("the load ends for %q", got)
	}
}

func TestMayBeKnown(t *testing.T) {
	for _, c := range []struct {
		part, kind, known string
		want              bool
	}{
		{"register/linearizable", "stale-read", "stale-read", true},
		{"register/linearizable", "unexpected", "nonlinearizable", true},
		{"register/linearizable", "stale-read", "lost", true}, // with the shape gaps
		{"set-full", "stale", "lost", true},                   // the element may never return
		{"register/linearizable", "stale-read", "unplanned-crash", false},
		{"of-a-user", "wrong", "unplanned-crash", true},
	} {
		a := checker.Anomaly{Kind: c.kind, Part: c.part}
		if got := mayBeKnown(a, []string{c.known}); got != c.want || mayBeKnown(a, nil) {
			t.Errorf("%s of %s beside a known %s: %t, want %t, and false without a line", c.kind, c.part, c.known, got, c.want)
		}
	}
}
