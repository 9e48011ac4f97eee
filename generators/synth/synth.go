// Package synth generates histories of any size from simulated databases and objects.
// A history is valid, or has one chosen anomaly. The same Options give the same history.
//
// The package shares no code with the checkers, so its histories test them.
package synth

import (
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/histories"
)

// Options describe a history. Begin with those of Defaults.
type Options struct {
	Kind    string // name of one of Kinds
	Calls   int    // number of calls; a planted anomaly and a final read add some
	Seed    uint64
	Clients int // number of concurrent clients

	Info     float64 // share of all calls whose outcome is unknown
	InfoOnly string  // the only operation whose outcome may be unknown; "" stands for all
	Fail     float64 // share of calls that fail before they reach the system, which may refuse others
	Delay    int     // a call of unknown outcome takes effect at most this many calls after its completion

	// Keys is the number of keys that transactions, or the sessions of a replicated store, use
	// at a time. For linearizable objects it is the number of objects, which the clients use
	// one after the other.
	Keys int
	// Values is the number of different values of a register, or of elements of a set.
	// With 0, each write of a register has a new value.
	Values int

	// Model is the isolation level of the database: one of Models. For registers it is "" or
	// linearizable, or a model of the checker key-value, which selects a replicated store.
	Model        string
	Mops         int // greatest number of micro-operations of a transaction
	WritesPerKey int // number of writes after which a new key replaces a key; 0: never

	Anomaly string  // name of the anomaly to plant, or ""
	At      float64 // share of the calls that precede the anomaly
}

// Defaults returns the options for a valid history of 1,000 calls of the named kind.
func Defaults(kind string) (Options, error) {
	k, err := KindOf(kind)
	if err != nil {
		return Options{}, err
	}
	o := Options{Kind: kind, Calls: 1000, Seed: 1, Clients: 20, Delay: 50, Keys: 1, Values: k.values, InfoOnly: k.infoOnly, At: 1}
	if k.transactional {
		o.Info, o.Fail, o.Keys, o.Model, o.Mops, o.WritesPerKey = 0.05, 0.05, 10, "strict-serializable", 4, 256
	}
	return o, nil
}

// Ops returns the ops of the history that o describes. Value and Key of an op are only
// valid until the next op. Memory grows with the state of the simulated system, not with
// the history.
func Ops(o Options) (iter.Seq[histories.Op], error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	k, _ := o.kind()
	return func(yield func(histories.Op) bool) { newDriver(o, yield).drive(k) }, nil
}

// History returns the history that o describes.
func History(o Options) (histories.History, error) {
	ops, err := Ops(o)
	if err != nil {
		return histories.History{}, err
	}
	var b histories.Builder
	for op := range ops {
		op.Value = slices.Clone(op.Value)
		if err := b.Add(op); err != nil {
			return histories.History{}, err
		}
	}
	return b.History(), nil
}

// Validate returns an error if o describes no history. The error names an option as the
// flag of torture gen.
func (o Options) Validate() error {
	k, err := o.kind()
	if err != nil {
		return err
	}
	for _, r := range []struct {
		flag            string
		applies         bool
		is, least, most int
	}{
		{k.Unit(), true, o.Calls, 1, 1e9},
		{"clients", true, o.Clients, 1, 1e6},
		{"delay", true, o.Delay, 1, 1e9},
		{"keys", k.transactional || k.keyed, o.Keys, 1, 1e7},
		{"values", k.hasValues, o.Values, min(k.values, 1), 1e9},
		{"mops", k.transactional, o.Mops, 1, 1000},
		{"writes-per-key", k.transactional || k.replicated, o.WritesPerKey, 0, 1e9},
	} {
		switch {
		case !r.applies && r.is != 0 && r.is != r.least:
			return fmt.Errorf("--%s %d: the kind %s has no such option", r.flag, r.is, k.Name)
		case r.applies && (r.is < r.least || r.is > r.most):
			return fmt.Errorf("--%s %d: want a number from %d to %d", r.flag, r.is, r.least, r.most)
		}
	}
	for _, s := range []struct {
		flag string
		is   float64
	}{{"info", o.Info}, {"fail", o.Fail}, {"at", o.At}} {
		if !(0 <= s.is && s.is <= 1) {
			return fmt.Errorf("--%s %v: want a share from 0 to 1, such as 0.05", s.flag, s.is)
		}
	}
	if err := o.validateModel(k); err != nil {
		return err
	}
	switch {
	case o.Info+o.Fail > 1:
		return fmt.Errorf("--info %v and --fail %v: the sum must be at most 1", o.Info, o.Fail)
	case o.InfoOnly != "" && !slices.Contains(k.Operations, o.InfoOnly):
		return fmt.Errorf("--info-only %q: the operations of %s are %s", o.InfoOnly, k.Name, strings.Join(k.Operations, ", "))
	case o.Anomaly == "" || slices.Contains(k.Anomalies, o.Anomaly):
		return nil
	case k.replicated:
		return fmt.Errorf("--anomaly %q: the anomalies of a replicated store are %s", o.Anomaly, strings.Join(k.Anomalies, ", "))
	case isRegister(k.Name) && slices.Contains(StoreAnomalies(), o.Anomaly):
		return fmt.Errorf("--anomaly %q needs a replicated store: add --model sequential", o.Anomaly)
	}
	return fmt.Errorf("--anomaly %q: the anomalies of %s are %s", o.Anomaly, k.Name, strings.Join(k.Anomalies, ", "))
}

func (o Options) validateModel(k Kind) error {
	_, isLevel := levelOf(o.Model)
	switch {
	case k.transactional && !isLevel:
		return fmt.Errorf("--model %q: want one of %s", o.Model, strings.Join(Models(), ", "))
	case k.transactional || o.Model == "":
		return nil
	case !isRegister(k.Name):
		return fmt.Errorf("--model %q: only list-append and rw-register have isolation levels, and only registers have other models", o.Model)
	case !slices.Contains(registerModels(k.Name), o.Model):
		return fmt.Errorf("--model %q: the models of %s are %s", o.Model, k.Name, strings.Join(registerModels(k.Name), ", "))
	case k.replicated && o.Values > 0 && o.Model != "sequential":
		return fmt.Errorf("--values %d: the model %s can only be checked if each write has a new value: leave out --values", o.Values, o.Model)
	}
	return nil
}

// Checker returns the name of the checker that judges the history, and its options as
// name=value. o must be valid.
func (o Options) Checker() (name string, options []string) {
	k, _ := o.kind()
	if k.replicated && o.Info > 0 {
		return k.checker, append(k.options, "threads="+strconv.Itoa(o.threads()))
	}
	if !k.transactional {
		return k.checker, slices.Clone(k.options)
	}
	l, _ := levelOf(o.Model)
	options = []string{"model=" + l.name}
	if o.Kind == "rw-register" {
		options = append(options, "wfr-keys=true") // every database here orders a write after the version that its transaction read
	}
	return k.checker, options
}
