package spec

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/nemesis/sequence"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// Manifest returns the settings of a run in place. Apart from the faults, a setting that
// the user did not give stays zero, so that a planted bug or a hunt's seed can set it.
// note tells the user of a setting that was adapted to the cluster, or is "".
func (s Spec) Manifest(t targets.Target, place run.Place) (m store.Manifest, note string, err error) {
	m = s.withDrill(s.Base, place)
	if s.Given("read-share") {
		m.ReadShare = &s.ReadShare
	}
	if s.Given("max-outage") {
		m.MaxOutage = &s.MaxOutage
	}
	if err := s.checkPositive(within(ofRun)); err != nil {
		return m, "", err
	}
	if err := checkBounds(m); err != nil {
		return m, "", err
	}
	m.Target, m.World = t.Name, place.Name
	m.Flags = maps.Clone(s.Modes)
	open := func(name string) bool { return !s.Given(name) }
	if targetkind.Of(m).ListsNodes {
		m.Nodes = len(m.Services)
	} else if open("nodes") {
		m.Nodes = 0
	}
	if open("rate") {
		m.Rate = 0
	}
	if !open("quiet-time") && m.Quiet == 0 {
		m.Quiet = run.NoQuiet
	}
	if open("budget") {
		m.Budget = ""
	}
	able := place.Faults(t)
	if s.Nemesis == "all" {
		able = place.Promised(t, m)
	}
	kinds, err := nemesis.ParseKinds(s.Nemesis, able)
	if err != nil {
		return m, "", fmt.Errorf("--nemesis: %w", err)
	}
	if t.System != nil && open("nemesis") && s.Nemesis == "all" { // with all kinds at once, three nodes rarely have a quorum
		kinds = slices.DeleteFunc(kinds, func(k nemesis.Kind) bool { return !faultkind.Cuts(k) && !halts(k) })
	}
	if m.Sequence != "" && (open("nemesis") || s.Nemesis == "all") { // a sequence may need kinds that are no default, such as maintenance
		kinds, _ = nemesis.ParseKinds(s.PromisedFaults(t, place), place.Faults(t))
		kinds = sequence.Usable(m.Sequence, kinds)
	}
	if kinds, err = s.withUpgrade(kinds); err != nil {
		return m, "", err
	}
	m.Nemesis = names(kinds)
	if !s.Given("budget") && s.Schedule == "" {
		application := realsystem.Dependencies(s.declared.System) != nil
		mayHaltSingle := !targetkind.Of(m).KnownTolerance || t.System != nil && s.draws() || slices.ContainsFunc(kinds, faultkind.HasSteps)
		m, note, err = fitToCluster(m, s.Nemesis != "all" && !open("nemesis"), mayHaltSingle, application)
	}
	if m.Aim != "" && onlyUpgrades(m) {
		note = strings.TrimPrefix(note+". --aim has no effect, since an upgrade reaches each node that has a next version", ". ")
	}
	if len(able) == 0 && len(place.Faults(t)) > 0 {
		note = fmt.Sprintf("no faults are injected: with these flags, %s promises nothing under faults. Pass --nemesis to inject some", t.Name)
	}
	return m, note, err
}

// withUpgrade returns the kinds of faults, with upgrade if --upgrade is given. Beside a fault of several steps, corrupt stays only
// if the user has named it. A node may refuse a damaged file for good, and could then never take its step.
func (s Spec) withUpgrade(kinds []nemesis.Kind) ([]nemesis.Kind, error) {
	if len(s.System.Upgrades) > 0 && s.Base.Sequence != "" {
		return nil, errors.New("--upgrade and --sequence: a sequence leaves no room for the steps of an upgrade. Leave one of the flags out")
	}
	if len(s.System.Upgrades) > 0 && !slices.Contains(kinds, nemesis.Upgrade) {
		kinds = append(kinds, nemesis.Upgrade)
	}
	if named := s.Given("nemesis") && s.Nemesis != "all"; !named && slices.ContainsFunc(kinds, faultkind.HasSteps) {
		kinds = slices.DeleteFunc(kinds, faultkind.Damages)
	}
	return kinds, nil
}

// checkBounds returns an error for each setting of m that is too small or too large. The
// error names the flag, which is called like the field, except for --quiet-time.
func checkBounds(m store.Manifest) error {
	err := m.Validate()
	if several, ok := err.(interface{ Unwrap() []error }); ok {
		var errs []error
		for _, err := range several.Unwrap() {
			if b, ok := err.(*store.BoundError); ok {
				err = fmt.Errorf("--%s %v: want %s", strings.Replace(b.Field, "quiet", "quiet-time", 1), b.Got, b.Want)
			}
			errs = append(errs, err)
		}
		err = errors.Join(errs...)
	}
	return err
}

// PromisedFaults returns the value of --nemesis with all kinds that the system t promises to survive.
// Faults of connections, and those that are promised with another kind, are among them only if t.Faults has them.
func (s Spec) PromisedFaults(t targets.Target, place run.Place) string {
	declared := t.Faults
	t.Faults = t.Offered()
	workload, _, _ := strings.Cut(s.Base.Workload, ",")
	kinds := place.Promised(t, store.Manifest{Workload: workload, Model: s.Base.Model, Flags: s.Modes})
	kinds = slices.DeleteFunc(kinds, func(k nemesis.Kind) bool {
		traits := faultkind.Of(k)
		return (traits.Connections || traits.PromisedWith != "") && !slices.Contains(declared, k)
	})
	return cmp.Or(strings.Join(names(kinds), ","), "all")
}
