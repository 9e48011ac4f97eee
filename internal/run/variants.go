package run

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/targets/largevalues"
	"github.com/torture-harness/torture/internal/targets/registers"
)

// chooseVariants passes the manifest's variants on to the workload. A variant that does not fit the
// run is dropped if it was drawn, and is an error otherwise. The model must have been chosen.
func (tr *Trial) chooseVariants() error {
	m := &tr.Manifest
	switch defaults := tr.defaultVariants(); {
	case slices.Equal(m.Variants, []string{variant.None}) && defaults != nil:
		return nil // the manifest keeps the word, or a replay would have the defaults
	case slices.Equal(m.Variants, []string{variant.None}):
		m.Variants = nil
	case len(m.Variants) == 0 && defaults != nil:
		m.Variants, m.VariantsDrawn = defaults, true
	}
	var chosen []string
	for _, name := range m.Variants {
		why := tr.variantMisfit(name, chosen)
		if why != "" && !m.VariantsDrawn {
			return fmt.Errorf("--variants %s: %s", name, why)
		}
		if why == "" && !slices.Contains(chosen, name) {
			chosen = append(chosen, name)
			for _, r := range tr.Workload.Variants[name] {
				r.Variant = name
				tr.Workload.Requests = append(slices.Clip(tr.Workload.Requests), r)
			}
		}
	}
	m.Variants, tr.params.Variants = chosen, chosen
	return nil
}

// defaultVariants returns the variants of a run without --variants, unless the client is known to lack them.
func (tr *Trial) defaultVariants() (names []string) {
	for _, name := range variant.Names(tr.Workload.Variants) {
		if variant.Named(name).Default && !slices.Contains(tr.Manifest.VariantsLacking, name) {
			names = append(names, name)
		}
	}
	return names
}

// variantMisfit returns why the run cannot have the named variant besides others, or "" if it can.
func (tr *Trial) variantMisfit(name string, others []string) string {
	m, v, offered := tr.Manifest, variant.Named(name), variant.Names(tr.Workload.Variants)
	switch {
	case !m.System:
		return "only the workloads of real systems have variants. Leave the flag out"
	case !slices.Contains(offered, name):
		return fmt.Sprintf("the workload %s has no such variant: it has %s", m.Workload, cmp.Or(strings.Join(offered, ", "), "none"))
	case v.Conflict(others) != "":
		return fmt.Sprintf("it excludes %s. Leave one of them out", v.Conflict(others))
	case v.OwnKeys && m.Keys != "":
		return "it chooses its own keys. Leave out the variant or --keys"
	case v.Strong && holdsRegistersTo(tr.Workload, m.Model) && registers.OfSessions(m.Model):
		return fmt.Sprintf("it needs linearizable registers. Leave out the variant or --model %s", m.Model)
	}
	return ""
}

// FitClient settles the variants of the trial, given those that its client supports. It drops the
// drawn variants that the client lacks, and returns an error for any other. If the trial's transactions
// have no model yet, they get the one that the server of a built-in client promises. The workload gets enough keys
// for the shards of that server. Call it before Plan.
func (tr *Trial) FitClient(supports []string) error {
	m, server := &tr.Manifest, database.DeclaredIn(supports)
	tr.params.Spread = server.Spread
	if m.Model == "" && realsystem.TakesIsolationModel(tr.Workload) {
		m.Model = server.Model
		tr.params.Model = m.Model
	}
	lacks := func(name string) bool {
		v := variant.Named(name)
		// The plain workload register has five keys, and the setup of a client may create only those.
		addsKeys := v.OwnKeys && m.Workload == "register"
		return (v.Declared || addsKeys && m.VariantsDrawn) && !slices.Contains(supports, name)
	}
	_, builtin := realsystem.DatabaseOf(tr.System) // the user cannot add a variant to it
	if i := slices.IndexFunc(m.Variants, lacks); i >= 0 && !m.VariantsDrawn && builtin {
		return fmt.Errorf("--variants %s: the built-in client cannot serve this variant of the workload %s here. Leave it out", m.Variants[i], m.Workload)
	} else if i >= 0 && !m.VariantsDrawn {
		return fmt.Errorf(`--variants %s: the client does not support this variant of the workload %s. Leave it out, `+
			`or implement it and answer hello with {"supports":[%[1]q]}. A client in Go has the method Supports instead`, m.Variants[i], m.Workload)
	}
	m.VariantsLacking = nil
	for _, name := range variant.Names(tr.Workload.Variants) {
		if m.VariantsDrawn && !builtin && lacks(name) && tr.variantMisfit(name, nil) == "" {
			m.VariantsLacking = append(m.VariantsLacking, name)
		}
	}
	m.Variants, m.VariantsDrawn = slices.DeleteFunc(slices.Clone(m.Variants), lacks), false
	tr.params.Variants = m.Variants
	return nil
}

// variantCheckers returns the checkers that the trial's variants need besides that of the workload.
func (tr *Trial) variantCheckers() []checker.Checker {
	if !slices.Contains(tr.Manifest.Variants, variant.LargeValues) {
		return nil
	}
	return []checker.Checker{largevalues.Readable()}
}

// sized returns work with the sizes of its values, if the trial has the variant large-values.
func (tr *Trial) sized(work gen.Generator) gen.Generator {
	m := tr.Manifest
	if !slices.Contains(m.Variants, variant.LargeValues) {
		return work
	}
	return largevalues.Sized(work, m.Seed, m.Rate, cmp.Or(m.SizedFor, m.TimeLimit))
}
