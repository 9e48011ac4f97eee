package run_test

import (
	"cmp"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

// single is a store of one node.
type single struct {
	kit.Objects
	defect string
	late   []node.Request // reads that wait for their answers
}

func (s *single) Start(env *node.Env) {
	env.Read("objects", &s.Objects)
	env.After(time.Second, "save")
}

func (s *single) Timer(env *node.Env, _ string) {
	for _, r := range s.late {
		env.Reply(r, s.Read(string(r.Key)))
	}
	if s.late = nil; s.defect == "saves each second" {
		s.save(env)
	}
	env.After(time.Second, "save")
}

func (s *single) save(env *node.Env) {
	env.Write("objects", s.Objects)
	env.Sync()
}

func (s *single) Receive(*node.Env, node.ID, any) {}

func (s *single) Request(env *node.Env, r node.Request) {
	op, _ := kit.ParseOp(r)
	changes, result, err := s.Do(op)
	switch {
	case s.defect == "refuses one key" && strings.Contains(op.Key+op.Value, `"k7"`):
		env.Fail(r, "not here")
	case s.defect == "answers after a second" && r.F == "read":
		s.late = append(s.late, r)
	case err != nil:
		env.Fail(r, err.Error())
	default:
		if s.Apply(changes...); changes != nil && s.defect != "saves each second" {
			s.save(env)
		}
		env.Reply(r, result)
	}
}

// outage runs w against single, which is down from 2.9 s to 6 s.
func outage(t *testing.T, w targets.Workload, defect string, m store.Manifest) (histories.History, checker.Result) {
	t.Helper()
	target := targets.Target{
		Name: "single", Faults: []nemesis.Kind{nemesis.Kill}, Workloads: []targets.Workload{w}, Messages: node.Messages(),
		Nodes: []targets.Role{{Name: "store", Count: 1, New: func(node.Options) node.Node { return &single{defect: defect} }}},
	}
	target.Workloads[0].MinOps.Sim = -1
	fault := func(at time.Duration, f string) histories.Op {
		value := json.RawMessage(`{"id":"kill-1","kind":"kill","targets":["n1"]}`)
		return histories.Op{Time: histories.Time(at), Type: histories.Invoke, Process: nemesis.Kill.Process(), F: f, Value: value}
	}
	m.Clients, m.TimeLimit, m.Timeout, m.Recovery = cmp.Or(m.Clients, 10), 7*time.Second, cmp.Or(m.Timeout, 100*time.Millisecond), time.Second
	tr, err := run.NewTrial(target, m, []histories.Op{fault(2900*time.Millisecond, histories.Inject), fault(6*time.Second, histories.Cure)})
	if err != nil {
		t.Fatal(err)
	}
	h, r, err := tr.Simulate(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return h, r
}

func TestALongOutageHidesNoLostWrite(t *testing.T) {
	for _, w := range []targets.Workload{targets.Registers(10), targets.CAS(10), targets.CAS(10).Numbered(), targets.Appends(gen.Uniform(5), 20)} {
		for defect, want := range map[string]checker.Verdict{"": checker.Valid, "saves each second": checker.Invalid} {
			if _, r := outage(t, w, defect, store.Manifest{}); r.Verdict != want {
				t.Errorf("%s, defect %q: %s, want %s: %s %v", w.Name, defect, r.Verdict, want, r.Why, run.Kinds(r))
			}
		}
	}
}

func TestKeysStayInAnOutageAndAreReadAtTheEnd(t *testing.T) {
	const perKey = 10
	h, _ := outage(t, targets.CAS(perKey), "", store.Manifest{})
	first, writes, read := map[string]time.Duration{}, map[string]int{}, map[string]bool{}
	for _, c := range h.Calls() {
		key, at := string(c.Invoke.Key), c.Invoke.Time.Duration()
		if !c.Invoke.Process.Client() {
			continue
		}
		if _, known := first[key]; !known {
			first[key] = at
		}
		if c.Invoke.F != "read" {
			writes[key]++
		}
		read[key] = c.Invoke.Final && c.Complete.Type == histories.OK
	}
	fresh := 0
	for key, at := range first {
		if 3*time.Second < at && at < 6*time.Second {
			t.Errorf("key %s comes into use at %v, during the outage", key, at)
		}
		if at > 6*time.Second {
			fresh++
		}
		if writes[key] > perKey || writes[key] > 0 && !read[key] {
			t.Errorf("key %s has %d writes, want at most %d; it has a final read: %v", key, writes[key], perKey, read[key])
		}
	}
	if fresh < 5 {
		t.Errorf("%d keys come into use after the outage, want 5 or more", fresh)
	}
}

// The reads of many keys at a slow node take longer than a run without them may last.
func TestTheReadBackHasTimeForEveryKey(t *testing.T) {
	m := store.Manifest{Keys: "uniform:100000", Rate: 200, Clients: 200, Timeout: 1100 * time.Millisecond}
	h, r := outage(t, targets.Registers(0), "answers after a second", m)
	if took := h.Time(h.Len() - 1).Duration(); r.Verdict != checker.Valid || took < 5*time.Minute {
		t.Errorf("%s after %v, want a valid run of 5 minutes or more: %s", r.Verdict, took, r.Why)
	}
}

func TestAKeyWithoutAFinalRead(t *testing.T) {
	refusable := targets.CAS(10)
	final := refusable.Final
	refusable.Final = func(p targets.Params, node string) []targets.FinalOp {
		all := final(p, node)
		all[0].Refusal = "not here"
		return all
	}
	for name, c := range map[string]struct {
		w    targets.Workload
		m    store.Manifest
		want checker.Verdict
		why  string
	}{
		"the node may refuse":  {refusable, store.Manifest{}, checker.Vacuous, "such as k7"},
		"the node must answer": {targets.CAS(10), store.Manifest{}, checker.Invalid, "no-recovery"},
	} {
		_, r := outage(t, c.w, "refuses one key", c.m)
		if why := r.Why + strings.Join(run.Kinds(r), " "); r.Verdict != c.want || !strings.Contains(why, c.why) {
			t.Errorf("%s: %s: %s; want %s: %s", name, r.Verdict, why, c.want, c.why)
		}
	}
}
