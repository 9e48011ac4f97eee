package hunts

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/histories/reach"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/report"
)

// Coverage has the common defects that a hunt in containers aims at, and the situations that its runs reached.
type Coverage struct {
	Had    []string `json:"had-chance,omitempty"` // the common defects that had a chance to show
	Lacked []string `json:"no-chance,omitempty"`  // the others, unless a find may be one of them
	// Overlooked are those of Lacked that no checker of the hunt's runs would notice.
	Overlooked []string `json:"overlooked,omitempty"`

	Reached  reach.Counts `json:"reached,omitzero"`    // what has occurred in the runs
	NeverRan []Fault      `json:"never-ran,omitempty"` // the faults of the hunt that no run has verified

	VariantsLacking []string `json:"variants-lacking,omitempty"` // variants that the client could add
	// Declare is the missing declaration that would let the hunt reach most. A result has it only if there is no new find.
	Declare *Declaration `json:"declare,omitempty"`
	// Shortfall makes a valid hunt vacuous. A result has it only in that case.
	Shortfall *Shortfall `json:"shortfall,omitempty"`

	// Stalled is the reason to doubt that the system of a soak kept serving, or "".
	Stalled       string `json:"stalled,omitempty"`
	StalledRun    string `json:"stalled-run,omitempty"`    // the directory of the round that Stalled names
	StalledRepeat string `json:"stalled-repeat,omitempty"` // the command that repeats that round
}

// A Shortfall has the likeliest losses of a database that a hunt has not tested before its end.
type Shortfall struct {
	Untested []string      `json:"untested"` // names of defects
	Needs    time.Duration `json:"needs"`    // the time that suffices for a hunt to test them all, in ns
	Seeds    int           `json:"seeds"`    // the number of consecutive seeds that suffices
}

// String returns the reason for the verdict, with the remedy.
func (s Shortfall) String() string {
	return fmt.Sprintf("the hunt ended before it could test for %s. It needs about %[2]d minutes: pass --for %[2]dm, and %[3]d or more --seeds",
		plural.List(workload.Shown(s.Untested), "and"), int(s.Needs.Minutes()), s.Seeds)
}

// common returns what both shards have left untested, or nil. Either may be nil.
func (s *Shortfall) common(other *Shortfall) *Shortfall {
	if s == nil || other == nil || len(common(s.Untested, other.Untested)) == 0 {
		return nil
	}
	return &Shortfall{common(s.Untested, other.Untested), s.Needs, s.Seeds}
}

// A Fault is a kind of fault, at any node or at those of one role.
type Fault struct {
	Kind string `json:"kind"`         // the kind of fault
	At   string `json:"at,omitempty"` // a service or a declared role, "leader" or "follower"
}

// A Declaration is an addition to a compose file.
type Declaration struct {
	Key    string `json:"key"`    // under x-torture
	Advice string `json:"advice"` // why it would help
	Lines  string `json:"lines"`  // an override file, with placeholders in angle brackets
}

// add adds the coverage of another shard. first means that c has none yet.
func (c *Coverage) add(other Coverage, first bool) {
	if first {
		c.Lacked, c.Overlooked, c.NeverRan, c.Declare = other.Lacked, other.Overlooked, other.NeverRan, other.Declare
		c.Shortfall = other.Shortfall
	}
	c.Shortfall = c.Shortfall.common(other.Shortfall)
	c.Overlooked = common(c.Overlooked, other.Overlooked)
	c.Had, c.Lacked, c.NeverRan = union(c.Had, other.Had), common(c.Lacked, other.Lacked), common(c.NeverRan, other.NeverRan)
	c.Reached.Add(other.Reached)
	c.VariantsLacking = union(c.VariantsLacking, other.VariantsLacking)
	if c.Stalled == "" {
		c.Stalled, c.StalledRun, c.StalledRepeat = other.Stalled, other.StalledRun, other.StalledRepeat
	}
}

// NeverRanText returns a phrase about NeverRan, such as "delay, loss; kill at db or worker". It is "" if all faults ran.
func (c Coverage) NeverRanText() string {
	var anywhere, kinds, phrases []string
	roles := map[string][]string{}
	for _, f := range c.NeverRan {
		if f.At == "" {
			anywhere = append(anywhere, f.Kind)
		} else if !slices.Contains(c.NeverRan, Fault{Kind: f.Kind}) {
			kinds, roles[f.Kind] = union(kinds, []string{f.Kind}), append(roles[f.Kind], f.At)
		}
	}
	if anywhere != nil {
		phrases = append(phrases, strings.Join(anywhere, ", "))
	}
	for _, kind := range kinds {
		phrases = append(phrases, kind+" at "+plural.List(roles[kind], "or"))
	}
	return strings.Join(phrases, "; ")
}

// lines returns the lines of the terminal about c, without its stall.
func (c Coverage) lines() (lines []string) {
	add := func(label, text string) {
		if text != "" {
			lines = append(lines, label+": "+report.Plain(text, 2000))
		}
	}
	list := func(heading string, defects []string) {
		if len(defects) > 0 {
			lines = append(lines, heading+":")
		}
		for _, name := range workload.Shown(defects) {
			lines = append(lines, "  "+report.Plain(name, 2000))
		}
	}
	reached, never := c.Reached.Phrases()
	if c.Shortfall != nil {
		add("vacuous", c.Shortfall.String())
	}
	list("defects tested for (whether found or not)", c.Had)
	list("defects not tested for", slices.DeleteFunc(slices.Clone(c.Lacked), func(name string) bool { return slices.Contains(c.Overlooked, name) }))
	list("defects not tested for, since only another --workload or --model would notice them", c.Overlooked)
	add("faults not tested (never injected, or no effect seen)", c.NeverRanText())
	add("workload variants that were skipped, since your client program does not announce support for them (see the workloads command)", strings.Join(c.VariantsLacking, ", "))
	add("events seen", reached)
	add("events never seen", never)
	if c.Declare != nil {
		lines = append(lines, c.Declare.text()...)
	}
	return lines
}

// text returns the advice, and then the lines to paste with an indent.
func (d Declaration) text() []string {
	lines := []string{"to test more, " + report.Plain(d.Advice, 2000) + ". Merge these lines into the compose file, and fill in the parts in angle brackets:"}
	for line := range strings.SplitSeq(d.Lines, "\n") {
		text := strings.TrimLeft(line, " ")
		lines = append(lines, strings.Repeat(" ", 4+len(line)-len(text))+report.Plain(text, 200))
	}
	return lines
}
