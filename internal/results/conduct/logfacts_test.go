package conduct

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/symptom"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/system"
)

// A stage is a run that a test makes up: a history, and logs with their times.
type stage struct {
	t     *testing.T
	dir   string
	nodes []system.Node
	ops   []histories.Op

	secrets *secret.Set
}

// newStage returns a run whose nodes have these roles. Those called worker are internal.
func newStage(t *testing.T, roles ...string) *stage {
	s := &stage{t: t, dir: t.TempDir()}
	for i, role := range roles {
		s.nodes = append(s.nodes, system.Node{Name: fmt.Sprint("n", i+1), Role: role, Internal: role == "worker"})
	}
	return s
}

func atSecond(s float64) histories.Time { return histories.Time(s * float64(time.Second)) }

func (s *stage) record(at float64, node, f string, value any) {
	s.ops = append(s.ops, histories.Op{Time: atSecond(at), Process: histories.Named(node), Type: histories.Info, F: f, Value: histories.Encode(value)})
}

// call adds an acknowledged request to n1.
func (s *stage) call(at float64, f string) {
	op := histories.Op{Time: atSecond(at), Type: histories.Invoke, Node: "n1", F: f, Value: json.RawMessage("1")}
	s.ops = append(s.ops, op)
	op.Type = histories.OK
	s.ops = append(s.ops, op)
}

func (s *stage) log(at float64, node, text string) {
	path := store.Dir(s.dir).NodePath(node, store.NodeLogName)
	before, _ := os.ReadFile(path)
	times, _ := os.ReadFile(path + ".times")
	err := cmp.Or(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, append(before, text+"\n"...), 0o644),
		os.WriteFile(path+".times", fmt.Appendln(times, len(before), int64(atSecond(at))), 0o644))
	if err != nil {
		s.t.Fatal(err)
	}
}

// quoted returns the history, and an anomaly with its facts from the logs. Its op is the first at that time.
func (s *stage) quoted(kind string, at float64) (histories.History, checker.Anomaly) {
	slices.SortStableFunc(s.ops, func(a, b histories.Op) int { return cmp.Compare(a.Time, b.Time) })
	var b histories.Builder
	for i, op := range s.ops {
		op.Index = i
		if err := b.Add(op); err != nil {
			s.t.Fatal(err)
		}
	}
	anomalies := []checker.Anomaly{{Kind: kind, Ops: []int{slices.IndexFunc(s.ops, func(op histories.Op) bool { return op.Time >= atSecond(at) })}}}
	tr := &run.Trial{System: &system.System{Nodes: s.nodes}}
	quoteLogs(s.dir, tr, b.History(), anomalies, s.secrets)
	return b.History(), anomalies[0]
}

// told returns the facts of that anomaly as text.
func (s *stage) told(kind string, at float64) string {
	_, a := s.quoted(kind, at)
	crash, _ := fact.Crash.In(a.Facts)
	service, _ := fact.Service.In(a.Facts)
	quotes, _ := fact.Quotes.In(a.Facts)
	words := []string{crash, service}
	for _, q := range quotes {
		words = append(words, fmt.Sprintf("%s:%d %s", q.Node, q.Number, q.Shows))
	}
	return strings.Join(words, "|")
}

func (s *stage) expect(kind string, at float64, want string) {
	s.t.Helper()
	if got := s.told(kind, at); got != want {
		s.t.Errorf("%s at %vs gets %q, want %q", kind, at, got, want)
	}
}

func traceback(function string) string {
	return "Traceback (most recent call last):\n  File \"kv.py\", line 4, in " + function + "\nKeyError: 1"
}

func TestEachCrashIsNamedByItsOwnIncarnation(t *testing.T) {
	s := newStage(t, "db1", "db2", "cache")
	s.log(1, "n1", traceback("first"))
	s.record(1.1, "n1", histories.CrashRecord, histories.Crash{Kind: "exit 1"})
	s.log(1.9, "n1", "starting") // before the record of the restart
	s.record(2, "n1", histories.RestartRecord, nil)
	s.record(3, "n1", histories.CrashRecord, histories.Crash{Kind: "exit 139"})
	s.record(4, "n1", histories.RestartRecord, nil)
	s.log(5, "n1", traceback("handled"))
	s.record(30, "n1", histories.CrashRecord, histories.Crash{Kind: "exit 1"})
	s.expect("unplanned-crash", 1.1, "KeyError in first|db|n1:2 frame|n1:3 crash")
	s.expect("unplanned-crash", 3, "SIGSEGV|db")
	s.expect("unplanned-crash", 30, "|db")

	// Without times, only the end of the log can be attributed.
	if err := os.Remove(store.Dir(s.dir).NodePath("n1", store.NodeLogName+".times")); err != nil {
		t.Fatal(err)
	}
	s.expect("unplanned-crash", 1.1, "|db")
	s.expect("unplanned-crash", 30, "KeyError in handled|db|n1:6 frame|n1:7 crash")
}

func TestAHarmlessLastLineIsNoCauseOfACrash(t *testing.T) {
	for _, line := range []string{"became follower", "INFO the transaction is aborted"} {
		s := newStage(t, "db")
		s.log(1, "n1", line)
		s.record(1.1, "n1", histories.CrashRecord, histories.Crash{Kind: "exit 1"})
		h, a := s.quoted("unplanned-crash", 1.1)
		symptoms := symptom.In(h, []checker.Anomaly{a})
		if cause := symptoms.Of(a).Cause; cause != "(no cause in the log)" {
			t.Errorf("after %q, the cause is %q", line, cause)
		}
	}
}

func TestReplicasOfOneServiceStateNone(t *testing.T) {
	for _, roles := range [][]string{{"db", "db"}, {"etcd-1", "etcd-2"}, {"n1", "n2"}} {
		s := newStage(t, roles...)
		s.record(1, "n1", histories.CrashRecord, histories.Crash{Kind: "exit 134"})
		s.expect("unplanned-crash", 1, "SIGABRT|")
	}
}

func TestANodeThatDoesNotRecoverIsQuoted(t *testing.T) {
	s := newStage(t, "db", "db")
	s.log(1, "n1", "Exception in thread old:\n"+traceback("before"))
	s.record(2, "n1", histories.CrashRecord, histories.Crash{Kind: "kill"})
	s.record(3, "n1", histories.RestartRecord, nil)
	s.log(4, "n1", "ERROR no route to n2")
	s.call(10, "read")
	s.call(20, "read")
	s.expect("no-recovery", 10, "|")
	s.log(11, "n1", "ERROR the log is locked")
	s.expect("no-recovery", 10, "||n1:6 error")
	s.log(12, "n1", "Exception in thread raft:\n"+traceback("tick")+"\nERROR the log is locked")
	s.expect("no-recovery", 10, "||n1:7 error|n1:9 frame|n1:10 error")
}

func TestOnlyAnUnusualSilenceIsQuoted(t *testing.T) {
	// The load has 20 requests a second for 10s. logs returns the node that logs after request i, if any.
	until5s := func(i int) string { return map[bool]string{true: "n2"}[i < 100] }
	for name, c := range map[string]struct {
		logs   func(i int) string
		later  string // the requests after 5s
		damage float64
		want   string
	}{
		"stuck":                 {until5s, "add", 6, "|worker|n2:100 silence"},
		"after the damage":      {until5s, "add", 1, "|"},
		"without work":          {until5s, "read", 6, "|"},
		"seldom logging":        {func(i int) string { return map[bool]string{true: "n2"}[i%40 == 0 && i < 100] }, "add", 6, "|"},
		"logging only at first": {func(i int) string { return map[bool]string{true: "n2"}[i < 15 || i == 99] }, "add", 6, "|"},
		"relieved":              {func(i int) string { return cmp.Or(until5s(i), "n3") }, "add", 6, "|"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStage(t, "web", "worker", "worker")
			for i := range 200 {
				s.call(float64(i)/20, map[bool]string{true: "add", false: c.later}[i < 100])
				if node := c.logs(i); node != "" {
					s.log(float64(i)/20+0.01, node, "job done")
				}
			}
			s.log(11, "n2", "the broker is gone") // while the cluster is removed
			s.expect("wrong-answer", c.damage, c.want)
		})
	}
}

func TestAServiceThatOnlyReconnectsDuringATailIsQuoted(t *testing.T) {
	// The jobs from 5s on are never done. The worker's last line follows the load.
	// It and its replica n3 log the jobs before some number.
	for logsUntil, want := range map[[2]int]string{
		{100, 0}: "|worker|n2:101 silence", {200, 0}: "|", {5, 0}: "|", {100, 100}: "|worker|n2:101 silence", {100, 200}: "|",
	} {
		s := newStage(t, "web", "worker", "worker")
		var done []int
		pair := func(at float64, f string, value any, final bool) {
			s.call(at, f)
			for i := len(s.ops) - 2; i < len(s.ops); i++ {
				s.ops[i].Value, s.ops[i].Final = histories.Encode(value), final
			}
		}
		for i := range 200 {
			if pair(float64(i)/20, "add", i, false); i < 100 {
				done = append(done, i)
			}
			for j, node := range []string{"n2", "n3"} {
				if i < logsUntil[j] {
					s.log(float64(i)/20+0.01, node, "job received")
				}
			}
		}
		s.log(10.5, "n2", "connected")
		s.log(10.5, "n3", "connected")
		pair(20, "read", done, true)
		s.expect("lost", 20, want)
	}
}

func TestAnOutageIsNotBlamedOnLaterEventsOrARelievedService(t *testing.T) {
	s := newStage(t, "web", "worker", "worker")
	for i := range 200 {
		s.call(float64(i)/20, "add")
		s.log(float64(i)/20+0.01, map[bool]string{true: "n2", false: "n3"}[i < 100], "job done")
	}
	s.expect("no-recovery", 9, "|web")

	s.log(9.96, "n1", "ERROR the log is locked")
	s.log(9.97, "n3", "Exception in thread pool:\n"+traceback("poll"))
	s.call(10, "read")
	s.expect("unavailable", 2, "|web")
	s.expect("unavailable", 10, "|worker|n3:101 error|n3:103 frame|n3:104 error")
}

// In a name, the digits of a secret would be replaced, and no later masking would find the rest.
func TestTheNameOfACrashHasNoSecret(t *testing.T) {
	s := newStage(t, "db")
	s.secrets = secret.New(secret.Sources{Values: []string{"horse7&battery"}})
	s.log(1, "n1", `{"level":"fatal","msg":"horse7\u0026battery is refused"}`)
	s.record(1.1, "n1", histories.CrashRecord, histories.Crash{Kind: "exit 1"})
	s.expect("unplanned-crash", 1.1, "*** is refused||n1:1 crash")
}

func TestAStallNamesTheWorkersEvenWithoutLogs(t *testing.T) {
	s := newStage(t, "web", "worker", "broker")
	s.nodes[1].Portless = true
	s.call(1, "submit")
	for kind, want := range map[string][]string{"stalled-worker": {"n2"}, "lost": nil} {
		if _, a := s.quoted(kind, 1); !slices.Equal(fact.Nodes.In(a.Facts), want) {
			t.Errorf("%s names %v, want %v", kind, fact.Nodes.In(a.Facts), want)
		}
	}
}
