package synth_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/generators/synth"
	"github.com/torture-harness/torture/histories"
)

// judge returns the result of the checker that o names, and the kinds of its anomalies.
func judge(t *testing.T, o synth.Options) (r checker.Result, kinds []string) {
	t.Helper()
	name, list := o.Checker()
	options := map[string]json.RawMessage{}
	for _, option := range list {
		key, value, _ := strings.Cut(option, "=")
		if options[key] = json.RawMessage(value); !json.Valid(options[key]) {
			options[key] = histories.Encode(value)
		}
	}
	c, err := all.Checkers().ByName(name, options)
	if err != nil {
		t.Fatal(err)
	}
	r = c.Check(t.Context(), history(t, o))
	for _, a := range r.Anomalies {
		kinds = append(kinds, a.Kind)
	}
	return r, kinds
}

// small returns options for a history with all outcomes, which a general search can judge.
func small(t *testing.T, kind string, seed uint64) synth.Options {
	o := defaults(t, kind)
	o.Seed, o.Calls, o.Clients, o.Info, o.Fail, o.Delay = seed, 60, 4, 0.1, 0.05, 10
	if kind == "queue" || kind == "stack" {
		o.Calls = 20 // a take of unknown outcome makes the search exponential
	}
	return o
}

func TestValid(t *testing.T) {
	for _, k := range synth.Kinds() {
		t.Run(k.Name, func(t *testing.T) {
			for seed := range uint64(30) {
				o := small(t, k.Name, seed)
				switch {
				case seed%2 == 0:
				case strings.HasSuffix(k.Name, "mutex"):
					o.InfoOnly = ""
				case k.Name == "cas-register":
					o.Values, o.Keys = 3, 2
				}
				if r, kinds := judge(t, o); r.Verdict != checker.Valid {
					t.Fatalf("%+v: %v %v %s", o, r.Verdict, kinds, r.Why)
				}
			}
		})
	}
}

// reported returns the kinds under which checkers may report a planted anomaly.
func reported(o synth.Options) []string {
	switch name, _ := o.Checker(); name {
	case "linearizable":
		if strings.HasSuffix(o.Kind, "register") && o.Anomaly == "stale-read" {
			return []string{"stale-read"}
		}
		if strings.HasSuffix(o.Kind, "register") && o.Anomaly == "garbage" {
			return []string{"unexpected"}
		}
		return []string{"nonlinearizable", "stale-read"}
	case "list-append", "rw-register":
		return []string{strings.NewReplacer("G-single", "G-single-item", "G-nonadjacent", "G-nonadjacent-item").Replace(o.Anomaly)}
	}
	return []string{strings.NewReplacer("stale-read", "stale", "lost-write", "lost", "garbage", "unexpected", "duplicate", "duplicated").Replace(o.Anomaly)}
}

func TestAnomalies(t *testing.T) {
	for _, k := range synth.Kinds() {
		for _, anomaly := range k.Anomalies {
			t.Run(k.Name+"/"+anomaly, func(t *testing.T) {
				for seed, at := range []float64{1, 1, 1, 0.5, 0.5, 0} {
					o := small(t, k.Name, uint64(seed))
					o.Anomaly, o.At = anomaly, at
					want := reported(o)
					if r, kinds := judge(t, o); r.Verdict != checker.Invalid || !slices.ContainsFunc(kinds, func(kind string) bool { return slices.Contains(want, kind) }) {
						t.Fatalf("%+v: %v %v %s; want one of %v", o, r.Verdict, kinds, r.Why, want)
					}
				}
			})
		}
	}
}
