package conduct

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/reach"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/verdict"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/system"
)

// Outcome is the result of a run, as result.json keeps it and --json prints it.
type Outcome struct {
	Version  int             `json:"version"`           // version of the format; see store.ResultVersion
	Run      string          `json:"run"`               // the run's directory
	Verdict  checker.Verdict `json:"verdict"`           // valid, invalid, unknown or vacuous
	State    store.State     `json:"state"`             // how the run ended: complete, interrupted, disturbed, failed or killed
	Error    string          `json:"error,omitempty"`   // torture's own failure, or the disturbance
	Culprit  string          `json:"culprit,omitempty"` // for the state failed: "client" if the client program was broken, else "torture"
	Manifest store.Manifest  `json:"manifest"`          // the settings, as in run.json
	Result   checker.Result  `json:"result"`            // what the checkers found
	Ops      int             `json:"ops"`               // number of events in the history
	// if the run was cut short: the number of events judged; see Cut
	Known   int         `json:"known,omitempty"`
	Repeat  string      `json:"repeat"`            // the command that repeats the run
	Repeats *Repetition `json:"repeats,omitempty"` // for a run that repeats another: "of" which, whether it is "identical", and where it "differs"
	Advice  []string    `json:"advice,omitempty"`  // for a run without a verdict: flags to change
	// the first piece of Advice as the new value of a flag, by the flag's name; empty if the user must choose the value
	Change map[string]string `json:"change,omitempty"`
	// for a run that went on after its time limit: a sentence that says for how long, and why
	Extended string `json:"extended,omitempty"`
	// for a named real system: the faults of the run under which it guarantees nothing
	Unpromised []string `json:"unpromised,omitempty"`
	// for an invalid run: sentences about one of its anomalies
	Explanation []string `json:"explanation,omitempty"`
	// for an explored run that was just performed: its events
	Transcript []string `json:"transcript,omitempty"`
	// for a run that was just performed: the failure to remove its cluster or to save a disk
	RemovalError string   `json:"removal-error,omitempty"`
	Finds        []string `json:"finds,omitempty"`  // for a user's system: the common defects that were tested for, and not found
	Misses       []string `json:"misses,omitempty"` // for a user's system: the common defects that were not tested for, since they need other flags
	// IDs of the common defects that had a chance to show; a simulated run has none
	Exposed []string `json:"exposed,omitempty"`
	// for a real system in containers: its declared events, changes of leader and crash points
	Reached Reached `json:"reached,omitzero"`

	History histories.History `json:"-"` // the recorded history
	Unsaved bool              `json:"-"` // result.json or report.html could not be written

	secrets   *secret.Set // masked in the outcome's texts
	misjudged error       // the failure of the judge program
	upheld    bool        // the result has the verdict of an earlier judge program
	unmerged  error       // why records from the nodes' files are missing in history.jsonl
}

// Judge checks the run in dir, and writes its verdict and report there. cut is the error
// that cut the run short (see CutShort), or nil. If ctx ends, Judge returns at once and
// leaves the files as they were.
//
// Judge executes no command that a run has stored. It refuses a run that had a judge program.
func (c *Conductor) Judge(ctx context.Context, tr *run.Trial, dir string, cut error) (*Outcome, error) {
	if p := realsystem.JudgeOf(tr.System); p != nil {
		return nil, fmt.Errorf("%s: the run had a judge program, and torture executes no stored command unasked. If you trust it, pass --judge %s",
			dir, shell.Word(report.Plain(secretsOf(tr).Command(p.Command), 400)))
	}
	return c.JudgeBy(ctx, nil, tr, dir, cut)
}

// JudgeBy is Judge with a judge program in place of the run's own; nil stands for none. If the
// program fails, there is an outcome beside the error, and it is not valid. A run that some
// judge program has found invalid stays invalid. If the run's own judge has answered vacuous or unknown,
// only the same command can make the run valid.
func (c *Conductor) JudgeBy(ctx context.Context, judge *system.Program, tr *run.Trial, dir string, cut error) (*Outcome, error) {
	o := &Outcome{Version: store.ResultVersion, Run: dir, State: stateOf(cut), Manifest: tr.Manifest, Repeat: realsystem.RepeatCommand("torture", dir)}
	o.Error, o.Culprit = reason(cut), culprit(cut)
	if tr.System != nil { // the judge may be another than the run's own
		o.secrets = realsystem.Secrets(tr.System, c.Args)
		o.Manifest.Args = o.secrets.Args(o.Manifest.Args)
	}
	page, err := promptly(ctx, func() ([]byte, error) { return o.weigh(ctx, o.withJudge(tr, judge), c.Limits) })
	if err != nil {
		return nil, err
	}
	if o.upheld {
		c.say(fmt.Sprintf("note: the run keeps the verdict of an earlier judge. For the verdict of one judge alone, pass the run's %s instead of the directory", store.HistoryName))
	}
	err = errors.Join(o.unmerged, store.Dir(dir).ReplaceResult(o.Verdict.String(), func() error { return o.save(page) }))
	o.Unsaved = err != nil
	return o, errors.Join(o.secrets.Error(o.misjudged), err)
}

// Reached counts the situations that a run of a real system has reached.
type Reached = reach.Counts

// weigh reads the run's directory, fills in the verdict, and returns report.html.
func (o *Outcome) weigh(ctx context.Context, tr *run.Trial, limits store.Limits) (page []byte, err error) {
	// Only torture's own nodes keep records, and only outside this process in files of their own.
	recordsApart := !tr.Place.InProcess() && !tr.Manifest.System
	if recordsApart {
		o.unmerged = limits.Merge(o.Run) // no reason not to judge: Open merges too
	}
	opened, err := limits.Open(o.Run)
	if err != nil {
		return nil, err
	}
	h := opened.History
	o.History, o.Ops = h, h.Len()
	if c := h.Completeness(); o.State == store.Complete && (c == histories.Unfinished || c == histories.Truncated) {
		o.State = store.Killed
	}
	// The records of an interrupted run are complete, since its cluster was removed in order.
	if recordsApart && (o.State == store.Failed || o.State == store.Killed) {
		h = known(h, tr.Nodes)
		o.Known = h.Len()
	}
	// Checkers ask whether the history was cut short. Open takes a run without a result for killed.
	if !o.endedByShrinking() {
		h = h.WithCompleteness(histories.Completeness(o.State))
	}
	judge := tr.Checker(nodeLogs(o.Run, tr, h)).(verdict.Judge)
	judge.Cut, judge.BrokenClient = o.Cut(), o.Culprit == clientCulprit
	o.Result = judge.Check(ctx, h)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	quoteLogs(o.Run, tr, h, o.Result.Anomalies, o.secrets)
	o.Extended = extension(ctx, tr, h)
	o.Result, o.Error = maskedResult(o.Result, o.secrets), o.secrets.Text(o.Error)
	_, slow := report.Slow(o.Manifest, h)
	o.Verdict = o.Result.Verdict
	o.advise(advice(tr, o.Result, !slow, o.Extended != ""))
	o.Unpromised = tr.Unpromised()
	o.Explanation = report.Explanation(o.Input())
	o.noteClaims(tr, h)
	o.Reached = reached(tr, h)
	var b bytes.Buffer
	err = report.HTML(&b, o.Input())
	return b.Bytes(), err
}

// save writes result.json, the checkers' drawings, and report.html.
func (o *Outcome) save(page []byte) error {
	d := store.Dir(o.Run)
	for name, content := range o.Result.Files {
		if err := d.SaveFile(name, content); err != nil {
			return err
		}
	}
	if err := d.Save(store.ResultName, o); err != nil {
		return err
	}
	return d.SaveFile(store.ReportName, page)
}

// Input returns the data of the reports.
func (o *Outcome) Input() report.Input {
	in := report.Input{Manifest: o.Manifest, History: o.History, Result: o.Result, Dir: o.Run, Command: o.Repeat, Advice: o.Advice, Extended: o.Extended, Unsaved: o.Unsaved}
	in.Unpromised = o.Unpromised
	in.Reached = reachedPhrases(o.Reached)
	if o.State == store.Failed || o.misjudged != nil {
		in.Error = o.Error
	}
	if o.Verdict == checker.Valid {
		in.Finds, in.Misses = workload.Shown(o.Finds), workload.Shown(o.Misses)
	}
	return in
}

// endedByShrinking reports whether o is a replay that shrinking has ended once it had shown its anomaly.
// Nobody has interrupted such a run, so its state is complete, but its history is not.
func (o *Outcome) endedByShrinking() bool {
	return o.State == store.Complete && o.History.Completeness() == histories.Completeness(store.Interrupted)
}

// Cut returns a sentence about why the run was cut short, or "" if it has reached the end of its final operations.
func (o *Outcome) Cut() string {
	if o.endedByShrinking() {
		return "shrinking ended this replay once it had shown the anomaly; only the history until then is judged"
	}
	var s string
	switch o.State {
	case store.Interrupted:
		s = "the run was interrupted; only the history until then is judged"
	case store.Killed:
		s = "the run was killed, or its result.json or the end of its history is lost; the history may be incomplete"
	case store.Disturbed:
		s = "the run was disturbed: " + o.Error + ", not by torture; only the history until then is judged"
	case store.Failed:
		s = "torture failed before the end of the run"
	default:
		return ""
	}
	if o.Known > 0 && o.Known < o.Ops {
		s += fmt.Sprintf("; judged are the first %d events of %d, up to which all nodes' records are known", o.Known, o.Ops)
	}
	return s
}
