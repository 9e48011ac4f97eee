package all

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/excerpt"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// fuzzVar is the environment variable that restricts FuzzCheckers to one subject: a checker,
// such as bank, or a model, such as linearizable/queue.
const fuzzVar = "TORTURE_FUZZ"

const (
	fuzzBytes = 16 << 10         // longest input
	fuzzHang  = 10 * time.Second // a check that takes longer hangs
)

// fuzzSubjects returns the names of all checkers, and of all models of linearizable.
func fuzzSubjects() (subjects []string) {
	subjects = Checkers().Names()
	for _, m := range linear.Models() {
		subjects = append(subjects, "linearizable/"+m.Name)
	}
	return subjects
}

// TestFuzzSubjects logs the values of TORTURE_FUZZ, for a loop that fuzzes each of them.
func TestFuzzSubjects(t *testing.T) {
	for _, subject := range fuzzSubjects() {
		if t.Log("subject", subject); len(fuzzSeeds(t, subject)) == 0 {
			t.Errorf("%s has no seed: add a golden history, or a line to modelSeeds", subject)
		}
	}
}

// modelSeeds are calls, as f and value, for the models that may lack a golden history.
var modelSeeds = map[string][]string{
	"register":       {`write 1`, `cas [1,2]`, `read 2`, `read 1`},
	"multi-register": {`txn [["w","x",1],["w","y",1]]`, `txn [["r","x",1],["r","y",null]]`},
	"counter":        {`add 1`, `add 2`, `read 3`, `read 1`},
	"mutex":          {`acquire null`, `release null`, `acquire null`, `acquire null`},
	"semaphore":      {`acquire null`, `release null`, `acquire null`, `acquire null`},
	"queue":          {`enqueue 1`, `enqueue 2`, `dequeue 1`, `dequeue null`},
	"stack":          {`push 1`, `push 2`, `pop 2`, `pop null`},
	"set":            {`add [1,true]`, `contains [1,true]`, `remove [1,true]`, `contains [1,true]`},
}

// fuzzSeeds returns options and histories for a subject: its golden histories, and for a
// model a history in which each call overlaps the next.
func fuzzSeeds(t testing.TB, subject string) (seeds [][2][]byte) {
	name, model, _ := strings.Cut(subject, "/")
	for _, g := range goldens(t) {
		if g.Checker == name && (model == "" || string(g.Opts["model"]) == `"`+model+`"`) || name == "append" && g.Checker == "list-append" {
			text, err := os.ReadFile(filepath.Join(goldenDir, g.file))
			if err != nil {
				t.Fatal(err)
			}
			_, text, _ = bytes.Cut(text, []byte("\n"))
			seeds = append(seeds, [2][]byte{histories.Encode(g.Opts), text})
		}
	}
	calls := modelSeeds[model]
	if calls == nil {
		calls = modelSeeds[model[strings.LastIndex(model, "-")+1:]] // owner-mutex has the calls of mutex
	}
	var text []byte
	line := func(i int, typ string) {
		f, value, _ := strings.Cut(calls[i], " ")
		text = fmt.Appendf(text, `{"process":%d,"type":%q,"f":%q,"value":%s}`+"\n", i%2, typ, f, value)
	}
	for i := range len(calls) + 1 {
		if i < len(calls) {
			line(i, "invoke")
		}
		if i > 0 {
			line(i-1, "ok")
		}
	}
	if text != nil {
		seeds = append(seeds, [2][]byte{[]byte("{}"), text})
	}
	return seeds
}

// FuzzCheckers gives arbitrary options and histories to the checkers, and their results to
// what the command check does next. It fails if one of them panics or hangs, or if a result
// contradicts itself. Lines that are no ops are left out, so that most inputs reach a checker.
func FuzzCheckers(f *testing.F) {
	subjects := fuzzSubjects()
	if only := os.Getenv(fuzzVar); only != "" {
		if !slices.Contains(subjects, only) {
			f.Fatalf("%s=%s: want one of %s", fuzzVar, only, strings.Join(subjects, " "))
		}
		subjects = []string{only}
	}
	for _, subject := range subjects {
		seeds := fuzzSeeds(f, subject)
		if flag.Lookup("test.fuzz").Value.String() == "" { // TestGolden checks the others
			seeds = seeds[max(0, len(seeds)-2):]
		}
		for _, seed := range seeds {
			f.Add(subject, seed[0], seed[1])
		}
	}
	f.Fuzz(func(t *testing.T, subject string, options, text []byte) {
		if !slices.Contains(subjects, subject) {
			subject = subjects[len(subject)%len(subjects)]
		}
		if len(options)+len(text) > fuzzBytes {
			return
		}
		hang := time.AfterFunc(fuzzHang, func() { panic(fmt.Sprintf("%s hangs on the options %s and the history\n%s", subject, options, text)) })
		defer hang.Stop()
		if wrong := fuzzOnce(t, subject, options, text); wrong != "" {
			t.Fatalf("%s with the options %s: %s\n%s", subject, options, wrong, text)
		}
	})
}

// fuzzOnce checks a history, and returns what is wrong with the result, or "".
func fuzzOnce(t *testing.T, subject string, options, text []byte) (wrong string) {
	name, model, _ := strings.Cut(subject, "/")
	var opts map[string]json.RawMessage
	if json.Unmarshal(options, &opts) != nil || opts == nil {
		opts = map[string]json.RawMessage{}
	}
	if model != "" {
		opts["model"] = histories.Encode(model)
	}
	if opts["budget"] != nil {
		opts["budget"] = json.RawMessage("1000") // a long search that the user asked for is no hang
	}
	c, err := Checkers().ByName(name, opts)
	if err != nil {
		return ""
	}
	h := leniently(text)
	_, _ = Guess(h) // an error is a fine answer
	watched := checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		r := c.Check(ctx, h)
		_, err := json.Marshal(r)
		switch {
		case strings.Contains(r.Why, "the checker panicked") && !bytes.Contains(text, []byte("panicked")):
			wrong = r.Why
		case slices.ContainsFunc(r.Parts, func(p checker.Result) bool { return strings.HasPrefix(p.Why, "the checker panicked") }):
			wrong = fmt.Sprintf("a part panicked: %+v", r.Parts)
		case err != nil:
			wrong = "the result is no JSON: " + err.Error()
		case r.Verdict == checker.Invalid && len(r.Anomalies) == 0, r.Verdict == checker.Valid && len(r.Anomalies) > 0, r.Verdict == checker.Unknown && r.Why == "":
			wrong = fmt.Sprintf("the verdict does not match its reasons: %+v", r)
		}
		for _, a := range slices.Concat(r.Anomalies, r.Permitted) {
			if slices.ContainsFunc(a.Ops, func(i int) bool { return i < 0 || i >= h.Len() }) {
				wrong = fmt.Sprintf("%s names the ops %v of %d", a.Kind, a.Ops, h.Len())
			}
		}
		return r
	})
	if r := watched.Check(t.Context(), h); wrong == "" && r.Verdict == checker.Invalid {
		_, _ = excerpt.New(watched, h, r).Cut(t.Context(), r.Anomalies[0]) // not every anomaly has an excerpt
	}
	return wrong
}

// leniently returns the history of those lines of text that can be read, and can follow the
// lines before them.
func leniently(text []byte) histories.History {
	lines := bytes.SplitAfter(text, []byte("\n"))
	for range 8 {
		h, _, err := store.Read(bytes.NewReader(bytes.Join(lines, nil)), "fuzz.jsonl", histories.ReadOptions{Compact: true})
		var bad *store.InputError
		if !errors.As(err, &bad) || bad.Line < 1 || bad.Line > len(lines) {
			return h
		}
		lines = slices.Delete(lines, bad.Line-1, bad.Line)
	}
	return histories.History{}
}
