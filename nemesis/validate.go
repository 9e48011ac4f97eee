package nemesis

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/faultkind"
)

// checkParams returns an error if params, a JSON object, has a parameter that faults
// of kind k do not have.
func (k Kind) checkParams(params []byte) error {
	if faultkind.Of(k).UserCommand { // no Fault may hold such a command
		_, err := ParseKind(string(k))
		return err
	}
	var given map[string]json.RawMessage
	if _, known := table[k]; !known || json.Unmarshal(params, &given) != nil {
		return nil // another error says what is wrong
	}
	delete(given, "trigger") // every kind can have one
	own := table[k].params
	if k.perLink() {
		own = append(slices.Clip(own), "links")
	}
	names := without(slices.Sorted(maps.Keys(given)), own)
	if len(names) == 0 {
		return nil
	}
	return fmt.Errorf("%s has no params.%s: it has %s", k, strings.Join(names, ", params."), cmp.Or(strings.Join(own, ", "), "none"))
}

// Validate returns all errors in f that do not depend on the cluster.
func (f Fault) Validate() error {
	var errs []error
	wrong := func(format string, args ...any) {
		errs = append(errs, fmt.Errorf("fault %s: %w", f.ID, fmt.Errorf(format, args...)))
	}
	if _, err := ParseKind(string(f.Kind)); err != nil {
		errs = append(errs, err)
	}
	if f.ID == "" {
		wrong("id is missing")
	}
	p := f.Params
	if err := f.Kind.checkParams(histories.Encode(p)); err != nil {
		wrong("%w", err)
	}
	if err := f.checkExtent(); err != nil {
		wrong("%w", err)
	}
	if len(p.Then) > thenMax || slices.ContainsFunc(p.Then, func(k Kind) bool { return table[k].otherCrash == "" }) {
		wrong("params.then is %v: want at most %d further crashes, each kill or power", p.Then, thenMax)
	}
	for _, n := range slices.Sorted(maps.Keys(p.At)) {
		if !slices.Contains(f.Targets, n) {
			wrong("params.at names %q, which is not among the targets %v", n, f.Targets)
		}
		if len(p.At[n]) > 1+max(1, len(p.Then)) {
			wrong("params.at has %d crash points for %s: want one, and optionally a second for the restart, or one for each crash in params.then", len(p.At[n]), n)
		}
		for _, place := range p.At[n] {
			if err := place.validate(); err != nil {
				wrong("params.at of %s: %w", n, err)
			}
		}
	}
	for _, d := range []struct {
		name string
		d    histories.Duration
	}{{"delay", p.Delay}, {"jitter", p.Jitter}, {"offset", p.Offset}, {"period", p.Period}} {
		if time.Duration(d.d).Abs() > store.DurationMax {
			wrong("params.%s is %s: want at most %s", d.name, d.d, histories.Duration(store.DurationMax))
		}
	}
	if p.Trigger != nil {
		if err := p.Trigger.validate(f.Kind); err != nil {
			wrong("params.trigger: %w", err)
		}
	}
	if check := table[f.Kind].validate; check != nil {
		for _, text := range check(p) {
			wrong("%s", text)
		}
	}
	return errors.Join(errs...)
}

// On returns an error for each node of f that is not in nodes.
func (f Fault) On(nodes []string) error {
	var errs []error
	for _, n := range f.strangers(nodes) {
		errs = append(errs, fmt.Errorf("fault %s: there is no node %q among %v", f.ID, n, nodes))
	}
	return errors.Join(errs...)
}

// strangers returns the nodes of f that are not in nodes, each once.
func (f Fault) strangers(nodes []string) (unknown []string) {
	check := func(n string) {
		if !slices.Contains(nodes, n) && !slices.Contains(unknown, n) {
			unknown = append(unknown, n)
		}
	}
	for _, n := range f.Targets {
		check(n)
	}
	if t := f.Params.Trigger; t != nil && t.Node != "" {
		check(t.Node)
	}
	for _, l := range f.Links() {
		if l.From != Clients || !f.Kind.breaksConnections() {
			check(l.From)
		}
		check(l.To)
	}
	for _, n := range slices.Sorted(maps.Keys(f.Params.Drop)) {
		check(n)
		for _, m := range f.Params.Drop[n] {
			check(m)
		}
	}
	return unknown
}
