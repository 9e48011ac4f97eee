package ownwork

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/recovery"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/system/child"
	"github.com/torture-harness/torture/system"
)

const (
	// A judge has judgePatience, and judgePatiencePerOp for each op of the history.
	judgePatience      = 5 * time.Minute
	judgePatiencePerOp = time.Millisecond
	// kindsMax is the number of kinds of anomalies that a judge may report.
	kindsMax = 100
	// casesMax is the number of anomalies of one kind among which the earliest ones are chosen.
	casesMax = 1000
)

const (
	exampleAnomaly = `{"kind":"lost-order","why":"op 9 lacks the order of op 4","ops":[4,9]}`
	exampleVerdict = `{"verdict":"valid","checked":["no order is lost"]}`
)

// VerifyJudge returns an error if the command of the judge p is sure to fail, so that a run need not begin.
// It does not execute the command: a judge may have side effects, or fail on an empty history.
func VerifyJudge(p system.Program) error {
	if err := child.Verify(p); err != nil {
		return fmt.Errorf("the judge %q cannot start in directory %q: %w. Correct --judge", p.Command, p.Dir, err)
	}
	return nil
}

// Judge returns what the program p says about h. Its stderr is saved in dir, unless that is "". If
// the program fails, the error says how, and the result is Unknown.
func Judge(ctx context.Context, p system.Program, h histories.History, dir store.Dir) (checker.Result, error) {
	r, err := judgeWithin(ctx, judgePatience+time.Duration(h.Len())*judgePatiencePerOp, p, h, dir)
	if err != nil {
		r = checker.Result{Checker: kinds.Judge, Why: "the program has failed"}
	}
	return r, err
}

func judgeWithin(ctx context.Context, patience time.Duration, command system.Program, h histories.History, dir store.Dir) (none checker.Result, _ error) {
	p, err := start(kinds.Judge, command, dir)
	if err != nil {
		return none, err
	}
	defer p.Unread.Close() // which ends feed
	defer p.Stop()
	fed := make(chan error, 1)
	go func() { fed <- p.feed(h) }()
	j := judgement{h: h, cases: map[string][]checker.Anomaly{}, omitted: map[string]int{}}
	for expired := time.After(patience); ; {
		select {
		case line, open := <-p.Lines:
			if !open {
				p.Stop() // a child of the program may still hold stdin
				return p.conclude(&j, p.drained() && <-fed == nil)
			}
			if err := j.read(line); err != nil {
				return none, p.broken(err.Error(), nil, line)
			}
		case <-expired:
			return none, p.broken(fmt.Sprintf("did not end within %v. Read stdin to its end, print the verdict, and exit", patience.Round(time.Second)), nil, nil)
		case <-ctx.Done():
			return none, ctx.Err()
		}
	}
}

// feed writes h to the program's stdin, and closes that.
func (p *program) feed(h histories.History) error {
	defer p.Stdin.Close()
	w := bufio.NewWriter(p.Stdin)
	for i, op := range h.All() {
		if recovery.IsCanary(op) || catchup.IsCanary(h, i) { // only canaries follow, and a judge need not know them
			break
		}
		if _, err := w.Write(append(histories.AppendJSON(w.AvailableBuffer(), op), '\n')); err != nil {
			return err
		}
	}
	return w.Flush()
}

// drained reports whether a judge that has ended has left no input unread. The success of feed does not
// show that, since a short history fits into the pipe.
func (p *program) drained() bool {
	_, err := p.Unread.Read(make([]byte, 1))
	return err == io.EOF
}

// conclude returns the result of a judge that has ended. readAll reports whether it has read the whole history.
func (p *program) conclude(j *judgement, readAll bool) (none checker.Result, _ error) {
	switch {
	case j.end == nil:
		return none, p.broken(p.ended("without a verdict")+". Its last line must be like "+exampleVerdict, nil, nil)
	case p.Overlong() || !p.State().Success():
		return none, p.broken(p.ended("after its verdict")+". Exit with 0, whatever the verdict is", nil, nil)
	case !readAll && j.end.Verdict == checker.Valid.String():
		return none, p.broken("called the history valid without reading all of it. Read stdin to its end", nil, nil)
	}
	return j.result(), nil
}

// A statement is a line of a judge: an anomaly, or the verdict.
type statement struct {
	Kind    string          `json:"kind"`
	Ops     []int           `json:"ops"`
	Key     json.RawMessage `json:"key"`
	Why     string          `json:"why"`
	Verdict string          `json:"verdict"`
	Checked []string        `json:"checked"`
}

// A judgement collects the statements of a judge.
type judgement struct {
	h       histories.History
	kinds   []string // in the order of their first anomalies
	cases   map[string][]checker.Anomaly
	omitted map[string]int
	end     *statement // the verdict
}

var kindName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\pL\pN_.-]{1,60}$`) })

// read adds a line. The text of an error continues a sentence about the program.
func (j *judgement) read(line []byte) error {
	var s statement
	if err := decode(line, &s, "anomalies like "+exampleAnomaly+", and then a verdict like "+exampleVerdict); err != nil {
		return err
	}
	s.Why = strings.TrimSpace(s.Why)
	switch {
	case j.end != nil:
		return errors.New("printed a line after its verdict. Print the verdict last")
	case (s.Verdict == "") == (s.Kind == ""):
		return errors.New(`printed a line that needs either "kind" or "verdict". Print a line for each anomaly, and then one for the verdict`)
	case s.Verdict != "":
		j.end = &s
		return j.checkVerdict(s)
	}
	return j.add(s)
}

func (j *judgement) add(s statement) error {
	known := j.cases[s.Kind] != nil
	missing := slices.IndexFunc(s.Ops, func(i int) bool { return i < 0 || i >= j.h.Len() })
	switch {
	case !kindName().MatchString(s.Kind):
		return errors.New(`printed a "kind" that is not a name. Use up to 60 letters, digits and hyphens, and put the details into "why"`)
	case !known && len(j.kinds) == kindsMax:
		return fmt.Errorf(`printed more than %d kinds of anomalies. Put the details into "why"`, kindsMax)
	case s.Why == "":
		return errors.New(`printed an anomaly without a sentence in "why". Print one like ` + exampleAnomaly)
	case missing >= 0:
		return fmt.Errorf(`named op %d, but the history has %d ops. Put the "index" of each op into "ops"`, s.Ops[missing], j.h.Len())
	case len(j.cases[s.Kind]) == casesMax:
		j.omitted[s.Kind]++
		return nil
	case !known:
		j.kinds = append(j.kinds, s.Kind)
	}
	key, _ := canonical(s.Key) // it is only displayed
	j.cases[s.Kind] = append(j.cases[s.Kind], checker.Anomaly{Kind: s.Kind, Ops: s.Ops, Why: s.Why, Key: string(key)})
	return nil
}

// checkVerdict returns an error if the verdict s is incomplete, or contradicts the anomalies.
func (j *judgement) checkVerdict(s statement) error {
	var v checker.Verdict
	switch err := v.UnmarshalText([]byte(s.Verdict)); {
	case err != nil:
		return errors.New(`printed an unknown "verdict". Use "valid", "invalid", "vacuous" or "unknown"`)
	case v == checker.Invalid && len(j.kinds) == 0:
		return errors.New("called the history invalid without an anomaly. Before the verdict, print a line like " + exampleAnomaly)
	case v != checker.Invalid && len(j.kinds) > 0:
		return fmt.Errorf(`called the history %s after the anomaly %s. With an anomaly, the verdict is "invalid"`, v, j.kinds[0])
	case v == checker.Valid && strings.TrimSpace(cmp.Or(s.Checked...)) == "":
		return errors.New("called the history valid without saying what it has checked. Print a verdict like " + exampleVerdict)
	case (v == checker.Vacuous || v == checker.Unknown) && s.Why == "":
		return fmt.Errorf(`called the history %s without a reason in "why"`, v)
	}
	return nil
}

func (j *judgement) result() checker.Result {
	found := checker.Find(checker.Declaration{Name: kinds.Judge, Kinds: j.kinds})
	for _, kind := range j.kinds {
		for _, a := range j.cases[kind] {
			found.Add(a)
		}
		found.Omit(kind, j.omitted[kind])
	}
	for _, property := range j.end.Checked {
		found.Looked(property)
	}
	switch j.end.Verdict {
	case checker.Valid.String():
		if j.h.Len() == 0 {
			found.Vacuous("the history is empty, so the judge has read nothing")
		}
	case checker.Vacuous.String():
		found.Vacuous(j.end.Why)
	case checker.Unknown.String():
		found.Undecided(j.end.Why)
	}
	return found.Result()
}
