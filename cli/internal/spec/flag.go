package spec

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/targets"
)

// A Flag is a row of the table.
type Flag struct {
	Name  string
	Value string // name of the value in the help; "": the one for its type
	Group string // heading in the help

	Usage   string
	General string   // replaces Usage in the help of a command without its target
	Choices []string // values that the shell offers
	List    bool     // the value is a comma-separated list of Choices

	field   func(*Spec) any // returns a pointer to the setting
	initial string          // the default, as the user would write it; "": the zero value
	shown   string          // replaces initial in the help
	scope   scope
	traits  trait
	adapt   func(*Flag, Form) // fits a copy of the row to a command and its target; may be nil
}

// The scope of a flag decides which processes of a hunt get it.
type scope int

const (
	ofRun     scope = iota // decides the run of a seed: children and pods get it, and all shards must agree on it
	ofReader               // limits the files that a process reads: children and pods get it
	ofMachine              // names a path or an address of this machine: only children get it
	ofSearch               // controls the hunt: only pods get it
	ofOutput               // shapes the output of this process: no other gets it
	ofJob                  // describes the Job of the pods: no other process gets it
)

// A trait says where a flag exists, or which values and other flags it excludes.
type trait uint

const (
	runOnly        trait = 1 << iota // hunt lacks it
	huntOnly                         // run lacks it
	realOnly                         // only real systems have it
	ownOnly                          // only a user's system has it
	hiddenForReal                    // the help of a real system leaves it out
	notForPrograms                   // the target of --bin lacks it
	yields                           // a target with its own flag of this name lacks it, even if that is an enum
	absent                           // set by adapt: the form lacks it
	common                           // see Flag.Common
	essential                        // see Flag.Essential
	positive                         // 0 is refused, since it stands for the default
	private                          // it may hold a password, so a Job's annotation leaves it out
	injects                          // it concerns faults, so --at excludes it
	starts                           // it concerns the start of nodes, so --at excludes it
	drawsFaults                      // --schedule excludes it
	drawsOps                         // --generator excludes it
	declares                         // --compose excludes it
)

func (f Flag) has(t trait) bool { return f.traits&t != 0 }

func having(t trait) func(Flag) bool { return func(f Flag) bool { return f.has(t) } }

func within(scopes ...scope) func(Flag) bool {
	return func(f Flag) bool { return slices.Contains(scopes, f.scope) }
}

func named(names ...string) func(Flag) bool {
	return func(f Flag) bool { return slices.Contains(names, f.Name) }
}

func not(match func(Flag) bool) func(Flag) bool { return func(f Flag) bool { return !match(f) } }

// Common reports whether other commands have f too. Package cli defines such a flag, and copies its value with Set.
func (f Flag) Common() bool { return f.has(common) }

// Essential reports whether most users need f, so that -h shows it.
func (f Flag) Essential() bool { return f.has(essential) }

// A Form is a command with its target. It decides which flags exist, and their defaults and descriptions.
type Form struct {
	Command string // Run or Hunt
	Target  targets.Target
	Own     bool // flags name the system, and Target is OwnSystem
}

func (c Form) real() bool { return c.Target.System != nil }

// New returns a Spec of this form without any flag. Define sets the defaults.
func (c Form) New() Spec {
	s := Spec{Command: c.Command}
	if !c.Own {
		s.Target = c.Target.Name
	}
	for _, f := range c.Target.Flags {
		if f.Type == "bool" {
			s.switches = append(s.switches, f.Name)
		}
	}
	return s
}

// Flags returns the rows of the table that c has, in the order of the help.
func (c Form) Flags() (flags []Flag) {
	offersPods := !slices.ContainsFunc(table, func(f Flag) bool {
		podsNeedIt := f.scope == ofJob || f.Name == "shard" || f.Name == "known"
		return podsNeedIt && c.targetHas(f.Name)
	})
	for _, f := range table {
		if f.adapt != nil {
			f.adapt(&f, c)
		}
		if !c.real() {
			f.traits &^= hiddenForReal
		}
		switch {
		case f.has(absent):
		case f.has(runOnly) && c.Command != Run, f.has(huntOnly) && c.Command != Hunt:
		case f.has(realOnly) && !c.real(), f.has(ownOnly) && !c.Own, f.has(notForPrograms) && c.Target.Programs:
		case f.has(yields) && c.targetHas(f.Name), f.scope == ofJob && !offersPods:
		default:
			flags = append(flags, f)
		}
	}
	return flags
}

func (c Form) targetHas(name string) bool {
	return slices.ContainsFunc(c.Target.Flags, func(f targets.Flag) bool { return f.Name == name })
}

// Define sets the field of f in s to its default, and returns a flag that parses into that field.
func (f Flag) Define(s *Spec) *pflag.Flag {
	if f.initial != "" {
		if err := f.Set(s, f.initial); err != nil {
			panic(fmt.Sprintf("the default of --%s: %v", f.Name, err))
		}
	}
	flag := f.bind(s)
	flag.DefValue, flag.Hidden = cmp.Or(f.shown, flag.DefValue), f.has(hiddenForReal)
	return flag
}

// Set parses text into the field of f in s.
func (f Flag) Set(s *Spec, text string) error { return f.bind(s).Value.Set(text) }

// texts returns the value of f in s, with one element for each time that a command line has f.
func (f Flag) texts(s Spec) []string {
	value := f.bind(&s).Value
	if list, ok := value.(pflag.SliceValue); ok {
		return list.GetSlice()
	}
	return []string{value.String()}
}

// commaList is the field of a flag that splits its values at commas.
type commaList []string

// bind returns a flag for the field of f in s. The field keeps its value.
func (f Flag) bind(s *Spec) *pflag.Flag {
	var fs pflag.FlagSet
	switch p := f.field(s).(type) {
	case *string:
		fs.StringVar(p, f.Name, *p, f.Usage)
	case *bool:
		fs.BoolVar(p, f.Name, *p, f.Usage)
	case *int:
		fs.IntVar(p, f.Name, *p, f.Usage)
	case *uint32:
		fs.Uint32Var(p, f.Name, *p, f.Usage)
	case *uint64:
		fs.Uint64Var(p, f.Name, *p, f.Usage)
	case *float64:
		fs.Float64Var(p, f.Name, *p, f.Usage)
	case *time.Duration:
		fs.DurationVar(p, f.Name, *p, f.Usage)
	case *[]string:
		fs.StringArrayVar(p, f.Name, *p, f.Usage)
	case *commaList:
		fs.StringSliceVar((*[]string)(p), f.Name, *p, f.Usage)
	case *addressList:
		fs.StringSliceVar((*[]string)(p), f.Name, *p, f.Usage)
		flag := fs.Lookup(f.Name)
		flag.Value, flag.DefValue = wholeURLs{flag.Value.(listValue)}, ""
	default:
		fs.Var(p.(pflag.Value), f.Name, f.Usage)
	}
	return fs.Lookup(f.Name)
}
