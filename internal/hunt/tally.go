package hunt

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/sim"
)

// Tally is the result of a hunt. --json prints its fields, and the groups of its failures.
type Tally struct {
	Verdict checker.Verdict `json:"verdict"`         // valid, invalid, unknown or vacuous; it is set at the end
	State   store.State     `json:"state"`           // how the hunt ended, as for a run
	Asked   int             `json:"asked"`           // maximum number of seeds
	Seeds   int             `json:"seeds"`           // seeds that were judged
	Valid   int             `json:"valid"`           // number of valid seeds
	Invalid int             `json:"invalid"`         // number of invalid seeds
	Known   int             `json:"known,omitempty"` // seeds with only known symptoms; Invalid and Unknown leave them out
	Vacuous int             `json:"vacuous"`         // number of vacuous seeds
	Unknown int             `json:"unknown"`         // number of unknown seeds
	Failed  int             `json:"failed"`          // number of seeds that ended with an error
	Twice   int             `json:"twice"`           // seeds run twice and compared
	Ops     int             `json:"ops"`             // events in all histories
	Steps   uint64          `json:"steps"`           // events that simulated nodes have handled
	Virtual time.Duration   `json:"virtual"`         // simulated time
	Elapsed time.Duration   `json:"elapsed"`         // real time
	Found   []Seed          `json:"found,omitempty"` // the invalid seeds, each with "seed", "kinds" of anomalies, "why", "run" and "repeat"
	// number of seeds for each kind of permitted anomaly
	Permitted  map[string]int   `json:"permitted,omitempty"`
	Gaps       *Gaps            `json:"gaps,omitempty"`        // crash points in seeds with kills or power losses
	WhyFailed  []Reason         `json:"why-failed,omitempty"`  // examples of failed seeds, each with "seed", "why" and the command to "repeat" it
	WhyUnknown []Reason         `json:"why-unknown,omitempty"` // the same for unknown seeds
	WhyVacuous []Reason         `json:"why-vacuous,omitempty"` // the same for the first few vacuous seeds
	Run        *conduct.Outcome `json:"run,omitempty"`         // the first seed found, kept as a run
	Shrunk     *conduct.Outcome `json:"shrunk,omitempty"`      // its smallest part that still fails

	// Unproven is the number of valid seeds in which the search of a checker was incomplete. Valid includes them.
	Unproven    int            `json:"unproven,omitempty"`
	UnprovenBy  map[string]int `json:"unproven-by,omitempty"`  // number of these seeds for each checker
	WhyUnproven []Reason       `json:"why-unproven,omitempty"` // the reasons for the first few
	// SecondTries is the number of seeds, or of shards in pods, that were begun again.
	SecondTries  int      `json:"second-tries,omitempty"`
	WhySecondTry []Reason `json:"why-second-try,omitempty"` // the reasons for these tries
	// Excused has the number of seeds for each kind of anomaly that an overloaded machine has excused.
	Excused map[string]int `json:"excused,omitempty"`

	// Faults is the number of verified injections in the judged seeds of a hunt in containers.
	Faults int `json:"faults,omitempty"`
	// FaultsPerMinute is Faults divided by Elapsed, at the end of the hunt.
	FaultsPerMinute float64 `json:"faults-per-minute,omitempty"`

	// ByFault counts the seeds of each kind of fault, sorted by kind. A record may lack it.
	ByFault []FaultTally `json:"by-fault,omitempty"`
	// VacuousFaults are the elements of ByFault that keep the hunt from being valid at its end.
	VacuousFaults []FaultTally `json:"vacuous-faults,omitempty"`
	// Outages describes the outages that clients saw, by the kind of the fault at their start, or "none".
	Outages map[string]OutageTally `json:"outages,omitempty"`
}

// Reason explains why a seed has no verdict, is unproven, or had a second try.
type Reason struct {
	Seed   uint64 `json:"seed"`
	Why    string `json:"why"`
	Repeat string `json:"repeat,omitempty"` // the command that repeats it; see Hunt.Again
}

func (r Reason) String() string { return fmt.Sprintf("seed %d: %s", r.Seed, r.Why) }

// reasonsKept is the number of vacuous seeds, and of unproven ones, whose reasons a tally keeps.
const reasonsKept = 5

func (t *Tally) add(r Seed, again bool) {
	t.Seeds++
	t.Ops += r.Ops
	t.Faults += r.Faults
	t.Steps += r.Steps
	t.Virtual += r.Virtual
	if again {
		t.Twice++
	}
	countSeeds(&t.Permitted, 1, r.Permits...)
	countSeeds(&t.Excused, 1, r.Excused...)
	if r.FailedStart != "" {
		t.SecondTries++
		t.WhySecondTry = append(t.WhySecondTry, Reason{Seed: r.Seed, Why: r.FailedStart})
	}
	t.addGaps(r.Gaps)
	t.countFaults(r)
	t.countOutages(r)
	switch {
	case r.Error != "":
		t.fail(r)
	case r.Verdict == checker.Valid:
		t.Valid++
		if len(r.Unproven) > 0 {
			t.addUnproven(r)
		}
	case r.Known:
		t.Known++
	case r.Verdict == checker.Invalid:
		t.Invalid++
	case r.Verdict == checker.Vacuous:
		t.Vacuous++
		if len(t.WhyVacuous) < reasonsKept {
			t.WhyVacuous = append(t.WhyVacuous, Reason{r.Seed, r.Why, r.Repeat})
		}
	default:
		t.Unknown++
		t.WhyUnknown = append(t.WhyUnknown, Reason{r.Seed, r.Why, r.Repeat})
	}
}

func (t *Tally) addUnproven(r Seed) {
	t.Unproven++
	countSeeds(&t.UnprovenBy, 1, r.Unproven...)
	if len(t.WhyUnproven) < reasonsKept {
		t.WhyUnproven = append(t.WhyUnproven, Reason{r.Seed, r.Why, r.Repeat})
	}
}

// Add adds the results of hunts of other seeds, and sets the state and the verdict of the whole.
// The hunts count as concurrent, so Elapsed is that of the longest. Run and Shrunk do not change.
func (t *Tally) Add(others ...*Tally) {
	interrupted := t.State == store.Interrupted
	for _, o := range others {
		interrupted = interrupted || o.State == store.Interrupted
		t.Elapsed = max(t.Elapsed, o.Elapsed)
		t.Asked, t.Seeds, t.Twice = t.Asked+o.Asked, t.Seeds+o.Seeds, t.Twice+o.Twice
		t.Valid, t.Invalid, t.Known = t.Valid+o.Valid, t.Invalid+o.Invalid, t.Known+o.Known
		t.Vacuous, t.Unknown, t.Failed = t.Vacuous+o.Vacuous, t.Unknown+o.Unknown, t.Failed+o.Failed
		t.Ops, t.Steps, t.Virtual = t.Ops+o.Ops, t.Steps+o.Steps, t.Virtual+o.Virtual
		t.Faults += o.Faults
		t.Found = append(t.Found, o.Found...)
		t.WhyFailed = append(t.WhyFailed, o.WhyFailed...)
		t.WhyUnknown = append(t.WhyUnknown, o.WhyUnknown...)
		t.WhyVacuous = append(t.WhyVacuous, o.WhyVacuous...)
		t.Unproven, t.SecondTries = t.Unproven+o.Unproven, t.SecondTries+o.SecondTries
		t.WhyUnproven = append(t.WhyUnproven, o.WhyUnproven...)
		t.WhySecondTry = append(t.WhySecondTry, o.WhySecondTry...)
		addCounts(&t.Permitted, o.Permitted)
		addCounts(&t.Excused, o.Excused)
		addCounts(&t.UnprovenBy, o.UnprovenBy)
		for _, f := range o.ByFault {
			t.addFault(f)
		}
		for kind, outages := range o.Outages { // the order makes no difference
			t.addOutages(kind, outages)
		}
		if o.Gaps != nil {
			t.addGaps(o.Gaps.Classes)
		}
	}
	t.conclude(interrupted)
	t.WhyVacuous = t.WhyVacuous[:min(len(t.WhyVacuous), reasonsKept)]
	t.WhyUnproven = t.WhyUnproven[:min(len(t.WhyUnproven), reasonsKept)]
}

// countSeeds adds seeds to the count of each name. It creates the map when it needs one.
func countSeeds(counts *map[string]int, seeds int, names ...string) {
	for _, name := range names {
		if *counts == nil {
			*counts = map[string]int{}
		}
		(*counts)[name] += seeds
	}
}

func addCounts(sum *map[string]int, counts map[string]int) {
	for name, seeds := range counts {
		countSeeds(sum, seeds, name)
	}
}

func (t *Tally) addGaps(classes []sim.Gap) {
	if len(classes) == 0 {
		return
	}
	if t.Gaps == nil {
		t.Gaps = &Gaps{}
	}
	t.Gaps.add(classes)
}

func (t *Tally) fail(r Seed) {
	t.Failed++
	t.State = store.Failed
	t.WhyFailed = append(t.WhyFailed, Reason{r.Seed, r.Error, r.Repeat})
}

// keep calls keep for the lowest seed found.
func (t *Tally) keep(keep func(*Seed)) {
	first := &t.Found[0]
	if keep(first); first.Error != "" {
		t.Invalid--
		t.fail(*first)
	}
}

// conclude sets state and verdict at the end of the hunt. A hunt may have some vacuous
// seeds; it is vacuous if more than half of them are, or if it has VacuousFaults.
func (t *Tally) conclude(interrupted bool) {
	if t.Elapsed > 0 {
		t.FaultsPerMinute = float64(t.Faults) / t.Elapsed.Minutes()
	}
	bySeed := func(a, b Reason) int { return int(int64(a.Seed - b.Seed)) }
	for _, list := range [][]Reason{t.WhyFailed, t.WhyUnknown, t.WhyVacuous, t.WhyUnproven, t.WhySecondTry} {
		slices.SortFunc(list, bySeed)
	}
	slices.SortFunc(t.Found, func(a, b Seed) int { return int(int64(a.Seed - b.Seed)) })
	t.VacuousFaults = t.vacuousFaults()
	switch {
	case t.Failed > 0:
		t.State = store.Failed
	case interrupted:
		t.State = store.Interrupted
	default:
		t.State = store.Complete
	}
	switch {
	case t.Invalid > 0 || len(t.Found) > 0:
		t.Verdict = checker.Invalid
	case t.State != store.Complete || t.Unknown > 0 || t.Seeds == 0:
		t.Verdict = checker.Unknown
	case t.MostlyVacuous() || len(t.VacuousFaults) > 0:
		t.Verdict = checker.Vacuous
	default:
		t.Verdict = checker.Valid
	}
}

// MostlyVacuous reports whether more seeds are vacuous than have passed.
func (t *Tally) MostlyVacuous() bool { return t.Vacuous > t.Valid+t.Known }

// String returns a summary of a few lines for the terminal.
func (t *Tally) String() string {
	var b strings.Builder
	seeds := func(n int) string { return plural.Count(n, "seed") }
	fmt.Fprintf(&b, "%s: %d valid, %d invalid, ", seeds(t.Seeds), t.Valid, t.Invalid)
	if t.Known > 0 {
		fmt.Fprintf(&b, "%d known, ", t.Known)
	}
	fmt.Fprintf(&b, "%d vacuous, %d unknown, %d failed with an error", t.Vacuous, t.Unknown, t.Failed)
	if t.Unproven > 0 {
		fmt.Fprintf(&b, "; %d valid but unproven", t.Unproven)
	}
	if t.SecondTries > 0 {
		fmt.Fprintf(&b, "; %d with a second try", t.SecondTries)
	}
	switch s := t.Elapsed.Seconds(); {
	case s == 0:
	case t.Virtual == 0: // nothing was simulated
		fmt.Fprintf(&b, "; %.0f runs an hour", float64(t.Seeds)/t.Elapsed.Hours())
		if t.Faults > 0 {
			fmt.Fprintf(&b, "; %s (%.1f per minute)", plural.Count(t.Faults, "verified fault"), float64(t.Faults)/t.Elapsed.Minutes())
		}
	default:
		fmt.Fprintf(&b, "; %.1f seeds/s, %.0f simulated seconds per second", float64(t.Seeds)/s, t.Virtual.Seconds()/s)
		if t.Steps > 0 {
			fmt.Fprintf(&b, ", %.0f simulator steps/s", float64(t.Steps)/s)
		}
	}
	cut := ""
	switch {
	case t.State == store.Interrupted:
		cut = "interrupted"
	case len(t.Found)+t.Failed == 0 && t.Seeds < t.Asked:
		cut = "time was up"
	}
	if cut != "" {
		fmt.Fprintf(&b, "\n%s: %d of %s were not run to the end", cut, t.Asked-t.Seeds, seeds(t.Asked))
	}
	if t.Verdict == checker.Vacuous && t.MostlyVacuous() && t.Vacuous < t.Seeds {
		b.WriteString("\nthe hunt is vacuous, since most of its seeds are")
	}
	again := func(command string) {
		if command != "" {
			b.WriteString("\n    " + command)
		}
	}
	if t.Verdict != checker.Invalid && !t.MostlyVacuous() { // otherwise the cause is hardly a single kind of fault
		for _, f := range t.VacuousFaults {
			fmt.Fprintf(&b, "\nthe hunt is not valid, since %s", f)
			again(f.Example.Repeat)
			fmt.Fprintf(&b, "\n  to get a verdict, %s", f.Remedy())
		}
	}
	const most = 20
	if len(t.Found) > 0 {
		b.WriteString("\ninvalid seeds are listed below with the kinds of anomalies in their runs; the help topic anomalies explains the built-in kinds")
	}
	for _, f := range t.Found[:min(len(t.Found), most)] {
		fmt.Fprintf(&b, "\n  invalid: seed %d: %s", f.Seed, strings.Join(f.Kinds, ", "))
		again(f.Repeat)
	}
	if more := len(t.Found) - most; more > 0 {
		fmt.Fprintf(&b, "\n  invalid: and %d more", more)
	}
	for _, list := range []struct {
		name    string
		reasons []Reason
		all     int
	}{
		{"failed", t.WhyFailed, t.Failed}, {"unknown", t.WhyUnknown, t.Unknown}, {"vacuous", t.WhyVacuous, t.Vacuous},
		{"unproven", t.WhyUnproven, t.Unproven}, {"second try", t.WhySecondTry, t.SecondTries},
	} {
		for _, r := range list.reasons[:min(len(list.reasons), most)] {
			fmt.Fprintf(&b, "\n  %s: %s", list.name, r)
			again(r.Repeat)
		}
		if more := list.all - min(len(list.reasons), most); more > 0 {
			fmt.Fprintf(&b, "\n  %s: and %d more", list.name, more)
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(t.Excused)) {
		fmt.Fprintf(&b, "\n  not counted as a violation, because the machine was overloaded or torture was delayed: %s in %s", kind, seeds(t.Excused[kind]))
	}
	for _, kind := range slices.Sorted(maps.Keys(t.Permitted)) {
		fmt.Fprintf(&b, "\n  permitted anomaly (it does not make a run invalid): %s in %s", kind, seeds(t.Permitted[kind]))
	}
	t.writeOutages(&b)
	if t.Gaps != nil {
		fmt.Fprintf(&b, "\n%s", t.Gaps)
	}
	return b.String()
}
