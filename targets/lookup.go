package targets

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
)

// Bug returns the deliberate defect with that name, and whether there is one. A target
// has such defects to test whether torture finds them.
func (t Target) Bug(name string) (Bug, bool) {
	i := slices.IndexFunc(t.Bugs, func(b Bug) bool { return b.Name == name })
	if i < 0 {
		return Bug{}, false
	}
	return t.Bugs[i], true
}

// BugNames returns the names of the target's deliberate defects, which test whether
// torture finds them.
func (t Target) BugNames() (names []string) {
	for _, b := range t.Bugs {
		names = append(names, b.Name)
	}
	return names
}

// WorkloadNames returns the names of the workloads, the default first.
func (t Target) WorkloadNames() (names []string) {
	for _, w := range t.Workloads {
		names = append(names, w.Name)
	}
	return names
}

// WorkloadOf returns the name of the workload to run. That is the argument name, unless
// it is empty. Then it is the workload that reveals the given deliberate defect, or else
// the default.
func (t Target) WorkloadOf(name, bug string) string {
	b, _ := t.Bug(bug)
	if name = cmp.Or(name, b.Workload); name == "" && len(t.Workloads) > 0 {
		return t.Workloads[0].Name
	}
	return name
}

// Guarantees returns what t guarantees for a workload with these flags, such as
// "linearizable per key", in sorted order. The argument kinds has the kinds of faults in
// the run. If a single one of them can break a single guarantee, the result is nil.
func (t Target) Guarantees(workload string, flags map[string]string, kinds []string) (all []string) {
	for _, p := range t.Promises {
		if p.Workload != workload || !Holds(p.When, flags) {
			continue
		}
		for _, k := range kinds {
			with := nemesis.Kind(faultkind.Of(k).PromisedWith)
			implied := with != "" && slices.Contains(p.Under, with)
			if !slices.Contains(p.Under, nemesis.Kind(k)) && !implied {
				return nil
			}
		}
		all = append(all, p.Guarantee)
	}
	slices.Sort(all)
	return all
}

// Defaults returns the default value of each flag.
func (t Target) Defaults() map[string]string {
	flags := map[string]string{}
	for _, f := range t.Flags {
		flags[f.Name] = f.Default
	}
	return flags
}

// Configurations returns the command-line arguments of all runs that differ from the
// default in one workload or one flag, such as "--workload=cas" and "--reads=lease". The
// first is "", the default itself.
func (t Target) Configurations() []string {
	all := []string{""}
	for i, w := range t.Workloads {
		if i > 0 {
			all = append(all, "--workload="+w.Name)
		}
	}
	for _, f := range t.Flags {
		for _, v := range f.Values {
			if v != f.Default {
				all = append(all, "--"+f.Name+"="+v)
			}
		}
	}
	return all
}

// FlagsOf returns a value for every flag. It is the user's value from the map given, or
// else the one that reveals the deliberate defect named bug, or else the default. Valid
// values get their canonical form, such as 1m0s for 60s. Invalid ones stay as they are.
// A renamed flag may be given in either spelling, and is returned in the stored one.
func (t Target) FlagsOf(bug string, given map[string]string) map[string]string {
	flags := t.Defaults()
	b, _ := t.Bug(bug)
	maps.Copy(flags, b.Flags)
	maps.Copy(flags, given)
	for _, f := range t.Flags {
		if v, err := f.Parse(flags[f.Name]); err == nil {
			flags[f.Name] = v
		}
	}
	return flags
}

// FlagsApart is like FlagsOf, for nodes in regions with this latency between them. It is a value
// of --latency, or "".
func (t Target) FlagsApart(latency, bug string, given map[string]string) map[string]string {
	flags := maps.Clone(t.Apart[latency])
	if flags == nil {
		return t.FlagsOf(bug, given)
	}
	b, _ := t.Bug(bug)
	maps.Copy(flags, b.Flags)
	maps.Copy(flags, given)
	return t.FlagsOf(bug, flags)
}

// Promised returns the kinds of faults, among the given ones, that break no guarantee for
// a workload with these flags. It returns nil if there are no guarantees.
func (t Target) Promised(workload string, flags map[string]string, kinds []nemesis.Kind) (under []nemesis.Kind) {
	for _, k := range kinds {
		if len(t.Guarantees(workload, flags, []string{string(k)})) > 0 {
			under = append(under, k)
		}
	}
	return under
}

// CheckFlags returns an error for every unknown name and every rejected value in flags.
func (t Target) CheckFlags(flags map[string]string) error {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(flags)) {
		if i := slices.IndexFunc(t.Flags, func(f Flag) bool { return f.Name == name }); i < 0 {
			errs = append(errs, fmt.Errorf("target %s has no flag --%s", t.Name, name))
		} else if _, err := t.Flags[i].Parse(flags[name]); err != nil {
			errs = append(errs, fmt.Errorf("--%s %s: %w", name, flags[name], err))
		}
	}
	return errors.Join(errs...)
}

// CheckKinds returns an error for each mistake in the declarations of the target's own
// checkers. It also returns an error for each misspelt anomaly, such as "stale-raed", in
// t.Bugs (deliberate defects) and t.Permits (allowed anomalies). No checker would ever
// report it.
func (t Target) CheckKinds() error {
	var known []string
	var errs []error
	for _, d := range slices.Concat(Catalogue{}.Checkers(), t.Checkers) {
		known = append(known, d.Kinds...)
	}
	for _, d := range t.Checkers {
		errs = append(errs, d.Validate())
	}
	check := func(what, kind string) {
		if !slices.Contains(known, kind) {
			errs = append(errs, fmt.Errorf("target %s, %s: no checker reports the anomaly %q. Correct the name, or add a checker that declares this anomaly to the target's Checkers", t.Name, what, kind))
		}
	}
	for _, b := range t.Bugs {
		for _, kind := range b.Anomalies {
			check("bug "+b.Name, kind)
		}
	}
	for _, p := range t.Permits {
		check("permit", p.Anomaly)
	}
	return errors.Join(errs...)
}

// LogPatterns returns the patterns of log lines that no healthy node writes: those for torture's nodes,
// followed by the target's own. The error names each expression in Logs that does not compile.
func (t Target) LogPatterns() ([]*regexp.Regexp, error) {
	patterns := slices.Clone(health.LogPatterns)
	if t.System != nil || t.Programs { // a healthy etcd, for example, logs its settings for "corrupt-check"
		patterns = nil
	}
	var errs []error
	for _, text := range t.Logs {
		p, err := regexp.Compile(text)
		if err != nil {
			errs = append(errs, fmt.Errorf("target %s: the pattern %q in Logs is invalid: %w", t.Name, text, err))
			continue
		}
		patterns = append(patterns, p)
	}
	return patterns, errors.Join(errs...)
}

// Holds reports whether the map flags has all the values in the map when. For example, a
// guarantee whose field When is reads=primary applies only to runs with that flag.
func Holds(when, flags map[string]string) bool {
	for name, value := range when { // any order gives the same answer
		if flags[name] != value {
			return false
		}
	}
	return true
}
