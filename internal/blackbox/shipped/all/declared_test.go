package all

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	checkers "github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/jsonl"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/checker/symptom"
	"github.com/torture-harness/torture/internal/histories/jobs"
	"github.com/torture-harness/torture/internal/hunt/clusters"
	"github.com/torture-harness/torture/internal/report/tracker"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/results/filecheck"
	"github.com/torture-harness/torture/internal/run/verdict"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// Generic code must treat a workload by its declaration. These tests compare jobs with its copy chores, and so
// fail if some code recognizes jobs, one of its operations or one of its anomalies by name.

// A naming is jobs or chores, with the dictionary from the names of jobs to its own.
type naming struct {
	dictionary
	target targets.Target
}

// fingerprint matches the end of the name of a minimal history, which depends on the names in it.
var fingerprint = regexp.MustCompile(`-[0-9a-f]+\.jsonl`)

// underBothNames computes facts for jobs and for chores, and fails unless they differ only in the names. It returns those of jobs.
func underBothNames(t *testing.T, compute func(n naming, note func(what string, value any))) map[string]string {
	t.Helper()
	s := system.System{Name: "any", Client: &system.Program{Command: "client"}}
	for i, role := range []string{"web", "broker", "worker"} {
		s.Nodes = append(s.Nodes, system.Node{Name: fmt.Sprint("n", i+1), Role: role, Image: system.Image{Ref: role}, Port: 1, Internal: i > 0})
	}
	s.Nodes[2].Port, s.Nodes[2].Portless = 0, true
	var pairs []string
	for name, old := range toJobs {
		pairs = append(pairs, name, old, strings.ReplaceAll(name, "-", " "), strings.ReplaceAll(old, "-", " "))
	}
	back := strings.NewReplacer(pairs...)
	factsOf := func(n naming) map[string]string {
		facts := map[string]string{}
		compute(n, func(what string, value any) {
			text, err := json.MarshalIndent(value, "", " ")
			if err != nil {
				t.Fatal(err)
			}
			facts[what] = fingerprint.ReplaceAllString(back.Replace(string(text)), ".jsonl")
		})
		return facts
	}
	want, got := factsOf(naming{nil, realsystem.OfSystem(s)}), factsOf(naming{toChores, withChores(realsystem.OfSystem(s))})
	for what := range want {
		ofJobs, ofChores := strings.Split(want[what]+"\n", "\n"), strings.Split(got[what]+"\n", "\n")
		for i, line := range ofJobs { // both end with an empty line, so the shorter one differs before it ends
			if other := ofChores[i]; other != line {
				t.Errorf("%s, line %d:\n  jobs:   %.600s\n  chores: %.600s", what, i+1, line, other)
				break
			}
		}
	}
	return want
}

// A crew is a store of jobs with a defect, and what the workload must say about it.
type crew struct {
	workers
	model   string
	refuses bool // it refuses the first job, and finishes it all the same
	invents bool // it lists a job that nobody has submitted

	want map[string]string // a part of some facts, which shows that the comparison is not empty
}

var crews = map[string]crew{
	"correct": {workers: slowed(1), want: map[string]string{"result": `"verdict": "valid"`, "file": "background jobs, as in the run's workload jobs", "claims": "uses a single key"}},
	"backlog": {workers: slowed(300), want: map[string]string{"result": "a backlog of"}},
	"lost": {workers: finishing(jobsFault, time.Second/10), want: map[string]string{
		"result": "the final reads waited", "explanation": "never finished, although", "title": "acknowledged jobs are lost", "symptoms": "gaps",
		"overloaded": `"verdict": "invalid"`, "file": `"kind": "lost"`, "file with a skipped insert": `"kind": "lost"`,
	}},
	"stalled": {workers: finishing(jobsFault, time.Hour), want: map[string]string{
		"result": jobs.Stalled, "explanation": "finished no job after", "title": "stalled worker", "symptoms": "tail",
		"overloaded": `"verdict": "unknown"`, "overloaded at first": `"verdict": "invalid"`, "external": "torture cannot see the cause",
	}},
	"permitted duplicates": {workers: finishing(jobsFault, time.Second/10, jobsLoad, jobsLoad), want: map[string]string{
		"result": `"permitted"`, "lone file": "which may be stricter", "file with a model": `"verdict": "invalid"`,
	}},
	"forbidden duplicates": {workers: finishing(jobsFault, time.Second/10, jobsLoad, jobsLoad), model: "exactly-once", want: map[string]string{
		"explanation": "a job must finish only once", "file": `"verdict": "invalid"`,
	}},
	"refused":  {workers: slowed(1), refuses: true, want: map[string]string{"explanation": "a job that was refused must not finish"}},
	"invented": {workers: slowed(1), invents: true, want: map[string]string{"title": "a value that no client wrote"}},
}

// run performs the workload of n at the crew's store.
func (c crew) run(t *testing.T, n naming) outcome {
	s := subjectOf(n.target, n.word(jobs.Name), c.model, 1)
	s.TimeLimit, s.Recovery, s.Timeout, s.Services = jobsLoad, 0, 0, []string{"web", "broker", "worker"}
	serve, submits := c.service(), 0
	return s.run(t, behaviour{service: func(tx *transaction, op histories.Op) any {
		result := serve(tx, toJobs.op(op))
		if finished, isList := result.([]raw); isList && c.invents && op.Final {
			return append(finished, raw("-1"))
		} else if isList {
			return finished
		}
		if submits++; c.refuses && submits == 1 {
			return system.NoEffect("the queue is full")
		}
		return nil
	}})
}

func TestCopyOfJobsIsJudgedAlike(t *testing.T) {
	short.Skip(t, "many whole runs")
	declareChores(t)
	for name, c := range crews {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			facts := underBothNames(t, func(n naming, note func(string, any)) {
				o := c.run(t, n)
				note("history with its waits", opsOf(o.history))
				noteVerdicts(t, o, note)
				noteStoredRun(t, o, filepath.Join(dir, "run"), note)
				noteFiles(t, o, filepath.Join(dir, "run"), note)
			})
			for what, part := range c.want {
				if !strings.Contains(facts[what], part) {
					t.Errorf("%s lacks %q: %.1500s", what, part, facts[what])
				}
			}
		})
	}
}

func opsOf(h histories.History) (ops []histories.Op) {
	for _, op := range h.All() {
		ops = append(ops, op)
	}
	return ops
}

// noteVerdicts notes the results of a run under other circumstances than its own.
func noteVerdicts(t *testing.T, o outcome, note func(string, any)) {
	note("overloaded", overloaded(t, o).Result)
	note("overloaded at first", overloadedUntil(t, o, o.history.Time(o.history.Len()-1)/2).Result)
	judge := o.trial.Checker().(verdict.Judge)
	judge.External = true
	note("external", judge.Check(t.Context(), o.history))
}

// noteStoredRun stores a run in dir, and notes what a user and a hunt learn about it.
func noteStoredRun(t *testing.T, o outcome, dir string, note func(string, any)) {
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	writeHistory(t, filepath.Join(dir, store.HistoryName), opsOf(o.history))
	if err := store.Dir(dir).Save(store.ManifestName, o.trial.Manifest); err != nil {
		t.Fatal(err)
	}
	judged, err := new(conduct.Conductor).Judge(t.Context(), o.trial, dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	note("result", judged.Result)
	note("explanation", judged.Explanation)
	note("claims", [][]string{judged.Exposed, judged.Finds, judged.Misses})
	var keys []symptom.Key
	for _, a := range judged.Result.Anomalies {
		keys = append(keys, symptom.In(o.history, judged.Result.Anomalies).Of(a))
		title, _, _ := strings.Cut(tracker.Report{Manifest: o.trial.Manifest, History: o.history, Anomaly: a, Shape: symptom.In(o.history, judged.Result.Anomalies).Damage(a).Shape}.Markdown(), "\n")
		note("title", title)
	}
	note("symptoms", keys)
}

// noteFiles notes the results of torture check for the history of the run in dir, and for copies of it.
func noteFiles(t *testing.T, o outcome, dir string, note func(string, any)) {
	judge := filecheck.Judge{
		Checkers: append(checkers.Checkers(), choresChecker()), Program: "torture", Store: filepath.Join(dir, "minimal"), Warn: t.Logf,
		OpenRun: func(string) (histories.History, checker.Checker, bool) { return histories.History{}, nil, false },
	}
	check := func(what, path string, f filecheck.Options) {
		f.Order = filecheck.OrderBoth
		checked, err := judge.Check(t.Context(), path, nil, f)
		if err != nil {
			note(what, err.Error())
			return
		}
		note(what, checked.Result)
	}
	check("file", filepath.Join(dir, store.HistoryName), filecheck.Options{})

	lone, ops := filepath.Join(dir, "elsewhere", "lone.jsonl"), opsOf(o.history)
	writeHistory(t, lone, ops)
	check("lone file", lone, filecheck.Options{})
	check("file with a model", lone, filecheck.Options{Options: []string{"model=exactly-once"}})

	// The checker skips these calls. An insert cannot explain a lost job, and a purge can.
	for _, f := range []string{"insert", "purge"} {
		call := histories.Op{Process: 99, Type: histories.Invoke, F: f, Value: raw("-2")}
		done := call
		done.Type, done.Time = histories.Info, ops[len(ops)-1].Time
		writeHistory(t, lone, slices.Concat([]histories.Op{call}, ops, []histories.Op{done}))
		check("file with a skipped "+f, lone, filecheck.Options{Checker: o.trial.Workload.Name})
	}
}

func writeHistory(t *testing.T, path string, ops []histories.Op) {
	var b histories.Builder
	for i, op := range ops {
		op.Index = i
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	var text bytes.Buffer
	if err := jsonl.Write(&text, b.History().WithCompleteness(histories.Complete)); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, text.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestCopyOfJobsIsHuntedAlike(t *testing.T) {
	declareChores(t)
	facts := underBothNames(t, func(n naming, note func(string, any)) {
		given := store.Manifest{
			Workload: n.word(jobs.Name), World: "docker", Budget: "1", Services: []string{"web", "broker", "worker"},
			Nemesis: []string{"blackhole", "kill", "partition", "pause", "power", "reply-loss", "reset", "stop"},
		}
		note("connections without services", clusters.BreaksConnections(n.target, store.Manifest{Workload: given.Workload}))
		p, err := clusters.NewPlan(n.target, clusters.Variables{}, given, false, func(store.Manifest) error { return nil })
		if err != nil {
			t.Fatal(err)
		}
		var settings []store.Manifest
		for seed := range uint64(100) {
			settings = append(settings, p.Manifest(seed))
		}
		note("settings", settings)
	})
	if facts["connections without services"] != "true" || !strings.Contains(facts["settings"], `"aim": "worker"`) {
		t.Errorf("the hunt does not suit jobs: %.1500s", facts)
	}
}
