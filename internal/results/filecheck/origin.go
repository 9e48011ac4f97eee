package filecheck

import (
	"cmp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/results/classify"
	"github.com/torture-harness/torture/internal/results/shapes"
	"github.com/torture-harness/torture/internal/targets/registers"
	"github.com/torture-harness/torture/internal/targets/workload"
)

// An origin is the workload of the run that recorded a history. The operations alone would often
// suggest a stricter guarantee than the run had.
//
// Without the run's manifest, the workload's default applies: a bank allows overdrafts, a queue delivers
// at least once, and a set is eventually consistent.
type origin struct {
	workload string // a workload of real systems, or "" for any other
	model    string // "": the workload's default
	certain  bool   // the run's manifest names both
}

// originOf returns the origin of h, or nil if no run has recorded h. dir is the directory of the
// run, or "" if it is unknown.
func originOf(h histories.History, dir string) *origin {
	if h.Len() == 0 || dir == "" && !shapes.OfRun(h) {
		return nil
	}
	w, err := shapes.Guess(h)
	possible := []string{""}
	if err == nil {
		possible = possibleWorkloads(h, w.Fits[0])
	} else if onlyAdds(h) { // a prefix without a read; the checker of counters also accepts distinct numbers
		possible = slices.Concat(workload.Guessed("counter"), workload.Guessed("set"))
	}
	var m store.Manifest
	if dir == "" || store.Dir(dir).Load(store.ManifestName, &m) != nil {
		return &origin{workload: possible[0]}
	}
	named := &origin{workload: m.Workload, model: m.Model, certain: true}
	// A shipped target may give the name of a workload its own meaning.
	usualMeaning := targetkind.Of(m).StandardWorkloads || m.System && slices.Contains(possible, m.Workload)
	ofSessions := m.Workload == "register" && registers.OfSessions(m.Model) && err == nil && suitsKeyValue(h, w)
	if ofSessions || usualMeaning && named.choice(h).Checker != "" {
		return named
	}
	return &origin{}
}

// possibleWorkloads returns the workloads of real systems whose histories lead to the guess c. The
// first is assumed if the manifest is missing. It is "" if there is none.
func possibleWorkloads(h histories.History, c all.Choice) []string {
	model, _ := shapes.OptionOf(c.Options, "model")
	_, leased := shapes.OptionOf(c.Options, "lease-time")
	guess := cmp.Or(model, c.Checker)
	switch {
	case guess == "rw-register" && writesEachKeyOnce(h):
		guess = "long-fork"
	case guess == "lock" && !leased, guess == "bank" && accountsOf(h) == nil: // no run records such a history
		return []string{""}
	}
	if possible := workload.Guessed(guess); possible != nil {
		return possible
	}
	return []string{""}
}

// choice returns the checker by which the workload judges the operations of clients. It returns
// the zero Choice for an unknown workload.
func (o origin) choice(h histories.History) all.Choice {
	with := func(name string, options ...string) all.Choice { return all.Choice{Checker: name, Options: options} }
	switch o.workload {
	case "register":
		if registers.OfSessions(o.model) {
			return with(keyValue, "model="+o.model)
		}
		return with(linearizable, "model=register")
	case "bank":
		c := with("bank", "negative-balances=true", "total=0")
		if accounts := accountsOf(h); accounts != nil {
			c.Options = append(c.Options, "accounts="+string(accounts))
		}
		return c
	case "queue":
		return queueChoice(cmp.Or(o.model, queueModels[0]))
	case "lock": // the guess reads the lease from the acquires
		if w, err := shapes.Guess(h); err == nil && w.Fits[0].Checker == "lock" {
			return w.Fits[0]
		}
	}
	files := workload.Of("", o.workload).Files
	words := strings.Fields(files.Checker)
	if len(words) == 0 {
		return all.Choice{}
	}
	if files.Model != "" {
		words = append(words, "model="+cmp.Or(o.model, files.Model))
	}
	ofModel, _ := modelChoice(words[0], o.model)
	return with(words[0], append(words[1:], ofModel.Options...)...)
}

// modelChoice returns the named checker with the options that it declares for a value of --model. ok is false if it declares none.
func modelChoice(checker, model string) (c all.Choice, ok bool) {
	options, ok := kinds.CheckerNamed(checker).Models[model]
	return all.Choice{Checker: checker, Options: strings.Fields(options)}, ok
}

// settles is the option of set-full that allows stale reads until the final phase.
const settles = "settles=true"

// caveat returns a phrase for the list of what was skipped, if the run may have had a guarantee
// with another verdict than v. Otherwise it returns nil.
func (o *origin) caveat(v checker.Verdict) []string {
	if o == nil || o.certain {
		return nil
	}
	files := workload.Of("", o.workload).Files
	weaker, stricter := files.Weaker, files.Stricter
	if o.workload == "" {
		weaker = "its directory"
	}
	switch {
	case v == checker.Invalid && weaker != "":
		return []string{"the run's own guarantee, which may be weaker than the guess and allow these anomalies: pass " + weaker}
	case v != checker.Invalid && stricter != "":
		return []string{"the run's own guarantee, which may be stricter than the guess: pass " + stricter}
	}
	return nil
}

// chooseAsRun is choose, but prefers the checker of the origin o, if that takes the user's options.
// o may be nil.
func (judge *Judge) chooseAsRun(h histories.History, o *origin, options []string) (all.Workload, error) {
	w, err := judge.choose(h, options)
	if o == nil {
		return w, err
	}
	c := o.choice(h)
	c.Options = withOptions(c.Options, options)
	if _, refused := judge.makeChecker(c); refused != nil {
		return w, err
	}
	w.Name = cmp.Or(w.Name, "operations of a run")
	if o.certain {
		w.Name += ", as in the run's workload " + o.workload
	}
	w.Fits = slices.DeleteFunc(w.Fits, func(other all.Choice) bool { return flagsOf(other) == flagsOf(c) })
	w.Fits = slices.Insert(w.Fits, 0, c)
	return w, nil
}

// namesGuarantee reports whether the user's options state a guarantee, which replaces that of a run.
func namesGuarantee(options []string) bool {
	names := []string{"model", "models", linearizable, "settles", "exactly-once"}
	return slices.ContainsFunc(append(names, kinds.ModelOptions()...), func(name string) bool {
		_, given := shapes.OptionOf(options, name)
		return given
	})
}

// queueModels are the values of --model for the workload queue. The first is its default.
var queueModels = []string{"at-least-once", "exactly-once", "fifo"}

// queueChoice returns the checker by which --classify decides a model of queues. It returns the
// zero Choice for another model.
func queueChoice(model string) all.Choice {
	f, _ := classify.FamilyOf([]all.Choice{{Checker: linearizable, Options: []string{"model=queue"}}}, model)
	for _, m := range f.Models {
		if m.Name == f.Claimed {
			return m.Choice
		}
	}
	return all.Choice{}
}

// onlyAdds reports whether h has calls, and each of them is an add.
func onlyAdds(h histories.History) (found bool) {
	for call := range h.Spans() {
		if h.F(call.Begin) != "add" {
			return false
		}
		found = true
	}
	return found
}

// accountsOf returns the list of accounts that the first read of a bank asks for, or nil.
func accountsOf(h histories.History) []byte {
	for call := range h.Spans() {
		if v := h.Value(call.Begin); h.F(call.Begin) == "read" && len(v) > 0 && v[0] == '[' {
			return v
		}
	}
	return nil
}

// writesEachKeyOnce reports whether no two steps of the transactions in h write the same key.
func writesEachKeyOnce(h histories.History) bool {
	written, once := map[string]bool{}, true
	for call := range h.Spans() {
		if h.F(call.Begin) != "txn" || len(h.Value(call.Begin)) == 0 {
			continue
		}
		jsontext.Elements(h.Value(call.Begin), func(step []byte) {
			if part, _ := jsontext.Parts(step); string(part[0]) == `"w"` {
				once = once && !written[string(part[1])]
				written[string(part[1])] = true
			}
		})
		if !once {
			return false
		}
	}
	return true
}
