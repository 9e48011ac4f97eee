package filecheck

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/edn"
	"github.com/torture-harness/torture/histories/jsonl"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/classify"
	"github.com/torture-harness/torture/internal/results/shapes"
	"github.com/torture-harness/torture/internal/testaid/lawtest"
	"github.com/torture-harness/torture/internal/testaid/short"
)

var (
	waysSeed  = flag.Uint64("ways.seed", 1, "seed of the histories of TestOneAnswer")
	waysCases = flag.Int("ways.cases", 2, "histories of each checker and verdict in TestOneAnswer")
)

// neverInvalid has the checkers that need no invalid history, with the reasons.
var neverInvalid = map[string]string{"unhandled-exceptions": "it only counts the errors of clients"}

// undecidedAlone has the checkers that may be unknown although a stronger model is proven, with the reasons.
var undecidedAlone = map[string]string{
	"total-queue": "it also asks whether each element came out in the end, which a queue that still has some leaves open",
}

// question is a history, and a checker to judge it.
type question struct {
	name    string
	choice  all.Choice
	history func() histories.History
	// entry is nil for a golden history. Only such a history may have a shape that raises a doubt.
	entry  *lawtest.Entry
	defect lawtest.Defect
}

// guessable reports whether the history of a correct store shows the workload of q.
func (q question) guessable() bool {
	_, err := shapes.Guess(q.entry.History(*waysSeed, lawtest.Correct))
	return err == nil
}

func choiceOf(name string, options map[string]json.RawMessage) all.Choice {
	c := all.Choice{Checker: name}
	for _, option := range slices.Sorted(maps.Keys(options)) {
		c.Options = append(c.Options, option+"="+string(options[option]))
	}
	return c
}

// goldenQuestions returns the golden histories by checker.
func goldenQuestions(t *testing.T) map[string][]question {
	files, _ := filepath.Glob("../../../histories/golden/*.jsonl")
	questions := map[string][]question{}
	for _, file := range files {
		h, info, err := store.ReadFile(file, histories.ReadOptions{Compact: true})
		if err != nil {
			t.Fatal(err)
		}
		var head struct {
			Checker string
			Opts    map[string]json.RawMessage
		}
		if json.Unmarshal(info.Head, &head) == nil {
			q := question{name: filepath.Base(file), choice: choiceOf(head.Checker, head.Opts), history: func() histories.History { return h }}
			questions[head.Checker] = append(questions[head.Checker], q)
		}
	}
	return questions
}

// storeQuestions returns the histories of correct and broken stores by checker.
func storeQuestions() map[string][]question {
	questions := map[string][]question{}
	for _, e := range lawtest.Entries() {
		for _, defect := range append([]lawtest.Defect{lawtest.Correct}, lawtest.Defects...) {
			history := func() histories.History { return e.History(*waysSeed, defect) }
			questions[e.Checker] = append(questions[e.Checker], question{fmt.Sprint(e.Name, " ", defect), choiceOf(e.Checker, e.Options), history, &e, defect})
		}
	}
	return questions
}

// A question has one answer: from its checker alone as in a run, from a file in each format, with a
// named or a guessed checker, and from a classification. TestOneAnswerOfARun of cli has whole runs.
func TestOneAnswer(t *testing.T) {
	short.Skip(t, "random histories in every format")
	golden, stores := goldenQuestions(t), storeQuestions()
	known := all.Checkers()
	for _, name := range known.Names() {
		t.Run(name, func(t *testing.T) {
			questions := slices.Concat(golden[name], stores[name])
			rand.New(rand.NewPCG(*waysSeed, 0)).Shuffle(len(questions), func(i, j int) { questions[i], questions[j] = questions[j], questions[i] })
			b, asked := newBench(t), map[checker.Verdict]int{}
			b.Checkers = known
			for _, q := range questions {
				if min(asked[checker.Valid], asked[checker.Invalid], asked[checker.Vacuous]) >= *waysCases {
					break
				}
				c, err := b.makeChecker(q.choice)
				if err != nil {
					t.Fatalf("%s: %v", q.name, err)
				}
				h := q.history()
				want := c.Check(t.Context(), h).Verdict
				if asked[want] < *waysCases {
					asked[want]++
					b.askEachWay(q, h, want)
				}
			}
			if asked[checker.Valid] == 0 || (asked[checker.Invalid] == 0) != (neverInvalid[name] != "") {
				t.Errorf("histories by verdict: %v. Add a valid and an invalid one to histories/golden, or update neverInvalid", asked)
			}
		})
	}
}

// file is the text of a history, with the options that read it.
type file struct {
	text    []byte
	options Options
}

func (b *bench) fileOf(h histories.History, write func(io.Writer, histories.History) error) file {
	var text bytes.Buffer
	if err := write(&text, h); err != nil {
		b.t.Fatal(err)
	}
	return file{text.Bytes(), Options{Read: histories.ReadOptions{Compact: lacksInvocations(h)}, Order: OrderFile}}
}

func lacksInvocations(h histories.History) bool {
	for i := range h.Len() {
		if p := h.Process(i); (p.Client() || p.Nemesis()) && h.Type(i) != histories.Invoke && h.Pair(i) < 0 {
			return true
		}
	}
	return false
}

// ask is Check without minimal histories. It returns the checker that has judged. A refusal is Unknown.
func (b *bench) ask(f file, c all.Choice) (checker.Result, all.Choice) {
	f.options.Checker, f.options.Options = c.Checker, c.Options
	j, r, err := b.judgeFile(b.t.Context(), "-", bytes.NewReader(f.text), f.options)
	if err != nil {
		return checker.Result{Why: err.Error()}, all.Choice{}
	}
	return r, j.choice
}

func (b *bench) askEachWay(q question, h histories.History, want checker.Verdict) {
	same := func(way string, got checker.Result, want checker.Verdict) {
		if got.Verdict != want {
			b.t.Errorf("%s, %s: %v, want %v: %s%s", q.name, way, got.Verdict, want, got.Why, firstAnomaly(got))
		}
	}
	lines := b.fileOf(h, jsonl.Write)
	named, _ := b.ask(lines, q.choice)
	saysItsDoubt := named.Verdict == checker.Unknown && named.Why != "" && q.entry == nil
	// A run in which no update succeeds is vacuous by its checker stats, for which a file has the guard.
	likeStats := q.defect == lawtest.RefusesWrites && want == checker.Valid && named.Verdict == checker.Vacuous
	// A checker that has found nothing to judge is valid only as a part of a run.
	idle := want == checker.Valid && len(named.Reasons) > 0 && named.Reasons[0].Code == "nothing-checked"
	if !saysItsDoubt && !likeStats && !idle {
		same("as a file", named, want)
	}
	guessed, guess := b.ask(lines, all.Choice{})
	if q.entry != nil && guess.Checker == "" && q.guessable() {
		b.t.Errorf("%s: the workload is guessed only for a correct store: %s", q.name, guessed.Why)
	}
	for format, f := range map[string]file{"EDN": b.fileOf(h, edn.Write), "an array": b.fileOf(h, jsonl.WriteArray)} {
		r, _ := b.ask(f, q.choice)
		same("as "+format, r, named.Verdict)
		r, _ = b.ask(f, all.Choice{})
		same("guessed, as "+format, r, guessed.Verdict)
	}
	if r, used := b.ask(lines, guess); used.Checker != "" { // a named checker refuses tuples without a flag
		same("with "+flagsOf(guess), r, guessed.Verdict)
	}
	b.askEachModel(q, lines)
}

// askEachModel compares the classification of a file with the check of each model alone. The
// verdicts of those checks must also follow the order of the models.
func (b *bench) askEachModel(q question, f file) {
	classified := func(options ...string) (classify.Answer, error) {
		f.options.Options = options
		return b.Classify(b.t.Context(), "-", bytes.NewReader(f.text), f.options)
	}
	a, err := classified()
	if err != nil { // the workload has no order of models
		return
	}
	alone := map[string]checker.Result{}
	for _, s := range a.Standings {
		c := s.Choice
		if model, _ := shapes.OptionOf(c.Options, "model"); model == s.Name || s.Name == linearizable {
			c = all.Choice{Options: []string{"model=" + s.Name}} // as a user asks
		}
		r, used := b.ask(f, c)
		if s.Obstacle != "" || used.Checker == "" {
			continue
		}
		alone[s.Name] = r
		want := map[checker.Verdict]classify.Status{checker.Valid: classify.Satisfied, checker.Invalid: classify.Violated, checker.Vacuous: classify.Vacuous}[r.Verdict]
		if want != "" && r.Unproven == "" && s.Status != want {
			b.t.Errorf("%s: %s is %s (%s%s), but alone %v: %s%s", q.name, s.Name, s.Status, s.From, s.Why, r.Verdict, r.Why, firstAnomaly(r))
		}
	}
	claim := a.Standings[len(f.text)%len(a.Standings)] // any one: each costs a whole classification
	if r := alone[claim.Name]; r.Verdict != checker.Unknown && r.Unproven == "" {
		if got, err := classified("model=" + claim.Name); err != nil || got.Verdict() != r.Verdict {
			b.t.Errorf("%s: --classify --model %s is %v, want %v: %v", q.name, claim.Name, got.Verdict(), r.Verdict, err)
		}
	}
	for stronger, proof := range alone {
		for _, s := range a.Standings {
			weaker := s.Name
			r, asked := alone[weaker]
			open := asked && (r.Verdict == checker.Unknown || r.Unproven != "") && undecidedAlone[s.Choice.Checker] == ""
			proven := proof.Verdict == checker.Valid && proof.Unproven == "" && a.Family.Includes(stronger, weaker)
			if proven && (r.Verdict == checker.Invalid || open) {
				b.t.Errorf("%s: %s is proven, but %s is %v: %s%s%s", q.name, stronger, weaker, r.Verdict, r.Why, r.Unproven, firstAnomaly(r))
			}
		}
	}
}
