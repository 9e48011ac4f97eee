package conduct

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/system"
)

// loaded returns the run of a proxy and two internal replicas, with five requests a second for 30 s.
func loaded(t *testing.T) *stage {
	s := newStage(t, "proxy", "worker", "worker")
	for i := range 150 {
		s.call(float64(i)/5, "add")
	}
	return s
}

// An errorAt is a text that a node logs at every step of a period.
type errorAt struct {
	node, text     string
	from, to, step float64
}

// logAll writes logs that have the errors in the order of time.
func (s *stage) logAll(errors ...errorAt) {
	texts, times := map[string][]byte{}, map[string][]byte{}
	for tenth := range 300 {
		for _, e := range errors {
			if since := tenth - int(10*e.from); since >= 0 && tenth < int(10*e.to) && since%int(10*e.step) == 0 {
				times[e.node] = fmt.Appendln(times[e.node], len(texts[e.node]), int64(atSecond(float64(tenth)/10)))
				texts[e.node] = fmt.Appendln(texts[e.node], strings.ReplaceAll(e.text, "%d", fmt.Sprint(tenth)))
			}
		}
	}
	for node, text := range texts {
		path := store.Dir(s.dir).NodePath(node, store.NodeLogName)
		if err := cmp.Or(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, text, 0o644), os.WriteFile(path+".times", times[node], 0o644)); err != nil {
			s.t.Fatal(err)
		}
	}
}

// surge returns the surge of an anomaly whose op is the first at that time, as text.
func (s *stage) surge(kind string, at float64) string {
	_, a := s.quoted(kind, at)
	e, ok := fact.Surge.In(a.Facts)
	if !ok {
		return ""
	}
	return fmt.Sprintf("%v %v–%v ×%d after %d: %s", e.Nodes, e.From, e.To, e.Count, e.Earlier, e.Text)
}

func TestTheErrorThatBeganToFillALogIsQuoted(t *testing.T) {
	const refused, full = "2027/01/04 [error] 8#8: *%d connect() failed", "ERROR the queue is full at %d"
	for name, c := range map[string]struct {
		errors []errorAt
		want   string
	}{
		"of replicas, from before the anomaly": {[]errorAt{{"n3", full, 10, 30, 1}, {"n2", full, 10.5, 30, 1}}, "[n3 n2] 10s–29.5s ×40 after 0: ERROR the queue is full at 100"},
		"of a proxy":                           {[]errorAt{{"n1", refused, 20, 30, 1}}, "[n1] 20s–29s ×10 after 0: 2027/01/04 [error] 8#8: *200 connect() failed"},
		"rare before":                          {[]errorAt{{"n2", full, 1, 2, 1}, {"n2", full, 18, 30, 0.5}}, "[n2] 18s–29.5s ×24 after 1: ERROR the queue is full at 180"},
		"as frequent before":                   {[]errorAt{{"n2", full, 0.5, 30, 0.5}}, ""},
		"half as frequent before":              {[]errorAt{{"n2", full, 1, 20, 1}, {"n2", full, 20, 30, 0.5}}, ""},
		"as frequent at a replica before":      {[]errorAt{{"n2", full, 0, 15, 1}, {"n3", full, 15, 30, 1}}, ""},
		"too seldom":                           {[]errorAt{{"n2", full, 21, 23, 1}}, ""},
		"over before the anomaly":              {[]errorAt{{"n2", full, 10, 15, 0.5}}, ""},
		"beside a usual exception":             {[]errorAt{{"n2", traceback("usual"), 0, 30, 0.5}, {"n1", refused, 20, 30, 1}}, "[n1] 20s"},
		"not its echo at the proxy":            {[]errorAt{{"n1", refused, 20, 30, 0.5}, {"n2", full, 20.1, 30, 1}}, "[n2] 20.1s"},
		"not the message about its exception":  {[]errorAt{{"n2", full, 20, 30, 1}, {"n3", traceback("add"), 20.1, 30, 1}}, "[n3] 20.1s–29.1s ×10 after 0: KeyError: 1"},
		"not its more frequent consequence":    {[]errorAt{{"n2", full, 20, 30, 1}, {"n2", "ERROR retrying", 20.2, 30, 0.5}}, "[n2] 20s"},
		"not a brief exception":                {[]errorAt{{"n1", refused, 20, 30, 1}, {"n2", traceback("brief"), 25, 26, 0.1}}, "[n1] 20s"},
		"not one whose middle was cut out": {
			[]errorAt{{"n2", full, 0, 2, 1}, {"n2", "[torture omitted 9 bytes here]", 1, 2, 1}, {"n2", full, 20, 30, 1}}, "",
		},
	} {
		s := loaded(t)
		s.logAll(c.errors...)
		if got := s.surge("no-recovery", 20); !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestErrorsDuringEarlierFaultsAreNotTheUsualRate(t *testing.T) {
	s := loaded(t)
	for _, at := range []float64{5, 17} {
		s.record(at, "n3", histories.CrashRecord, histories.Crash{Kind: "kill"})
		s.record(at+3, "n3", histories.RestartRecord, nil)
	}
	s.logAll(errorAt{"n2", "ERROR the pool is closed", 5, 8, 0.5}, errorAt{"n2", "ERROR the pool is closed", 17.5, 30, 0.5})
	if got, want := s.surge("no-recovery", 25), "[n2] 17.5s–29.5s ×25 after 6: ERROR the pool is closed"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestARoutineErrorIsNotEvenTheLastError(t *testing.T) {
	s := loaded(t)
	s.logAll(errorAt{"n1", "ERROR no favicon", 0, 30, 1})
	s.expect("no-recovery", 20, "|proxy")
}

func TestOnlyKindsWithFailedRequestsGetASurge(t *testing.T) {
	s := loaded(t)
	s.logAll(errorAt{"n2", "ERROR the queue is full", 20, 21, 0.1})
	for kind, want := range map[string]bool{"late-answer": true, "wrong-answer": false} {
		if got := s.surge(kind, 20); (got != "") != want {
			t.Errorf("%s gets %q", kind, got)
		}
	}
}

func TestTheErrorOfAWorkerThatLosesJobsIsQuoted(t *testing.T) {
	// Any fault causes errors. But those during one belong to a surge that outlasts it.
	for restart, want := range map[float64]string{9.1: "[n2] 10s–15s ×11 after 0: KeyError: 1", 15: ""} {
		s := loaded(t)
		var done []int
		for i := range 150 {
			if s.ops[2*i].Value, s.ops[2*i+1].Value = histories.Encode(i), histories.Encode(i); i < 50 || i > 75 {
				done = append(done, i)
			}
		}
		s.call(40, "read")
		s.ops[300].Final, s.ops[301].Final, s.ops[301].Value = true, true, histories.Encode(done)
		s.record(9, "n3", histories.CrashRecord, histories.Crash{Kind: "kill"})
		s.record(restart, "n3", histories.RestartRecord, nil)
		s.logAll(errorAt{"n2", traceback("send"), 10, 15.1, 0.5})
		if got := s.surge("lost", 40); got != want {
			t.Errorf("with a fault until %vs: got %q, want %q", restart, got, want)
		}
	}
}

func TestTheErrorBehindACrashLoopIsQuotedOnce(t *testing.T) {
	for lastWords, want := range map[string]string{"FATAL a worker cannot boot": "KeyError: 1", "exiting": ""} {
		s := loaded(t)
		for at := 20.0; at < 26; at += 2 {
			s.record(at, "n2", histories.RestartRecord, nil)
			s.record(at+1, "n2", histories.CrashRecord, histories.Crash{Kind: histories.CrashSupervised})
		}
		s.logAll(errorAt{"n2", traceback("boot"), 20.5, 26, 2}, errorAt{"n2", lastWords, 20.9, 26, 2})
		h, _ := s.quoted("lost", 0)
		loop := []checker.Anomaly{{Kind: "unplanned-crash"}}
		for _, c := range timeline.Of(h).Crashes {
			loop[0].Ops = append(loop[0].Ops, c.From)
		}
		quoteLogs(s.dir, &run.Trial{System: &system.System{Nodes: s.nodes}}, h, loop, nil)
		if got, _ := fact.Surge.In(loop[0].Facts); got.Text != want {
			t.Errorf("before %q: got %q, want %q", lastWords, got.Text, want)
		}
	}
}

func TestASurgeHasNoSecret(t *testing.T) {
	s := loaded(t)
	s.secrets = secret.New(secret.Sources{Values: []string{"horse7&battery"}})
	s.logAll(errorAt{"n2", `{"level":"error","msg":"horse7\u0026battery is refused"}`, 20, 30, 1})
	if got := s.surge("no-recovery", 20); !strings.HasSuffix(got, `"*** is refused"}`) {
		t.Errorf("got %q", got)
	}
}
