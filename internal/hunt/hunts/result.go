package hunts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/report"
)

// Result is the result of a hunt or a merge, as --json prints it.
type Result struct {
	*hunt.Tally
	Groups []Group  `json:"groups,omitempty"` // the finds
	Absent []string `json:"absent,omitempty"` // entries of --known that no seed has matched
	Coverage
	// Warning is the reason why a valid hunt says little, or "".
	Warning   string `json:"warning,omitempty"`
	Unchecked string `json:"unchecked,omitempty"` // for a soak: says that losses across rounds are not checked
	// unmerged are the folders of hunts without shards in the stores of a merge.
	unmerged []string

	Shards   int      `json:"shards,omitempty"`   // of a merge: number of shards of the hunt
	Problems []string `json:"problems,omitempty"` // of a merge: reasons why the shards are not one whole hunt

	Settings Settings `json:"-"`
}

// AcrossRounds names the defects that a soak cannot find.
const AcrossRounds = "losses across rounds"

// SoakCaveat is the caveat of every soak.
const SoakCaveat = AcrossRounds + " go unchecked, since no round reads the keys of an earlier one"

// DrillCaveat is the caveat of a soak whose rounds are drills.
const DrillCaveat = "torture cannot verify what the command of --fault did"

// Settings describe a hunt. They are the same in all of its shards.
type Settings struct {
	Command    string   `json:"command"` // the target and the flags that decide the run of a seed
	First      uint64   `json:"first"`
	Seeds      int      `json:"seeds"`
	KeepGoing  bool     `json:"keep-going"`
	Known      Known    `json:"known"`
	Class      string   `json:"class"`      // of its JUnit test cases
	Guarantees []string `json:"guarantees"` // names of these cases
	// Workload is the one that has the Guarantees. Some seeds may have another.
	Workload string `json:"workload,omitempty"`

	Soak   bool `json:"soak,omitempty"`   // the hunt is at a system that already runs
	Drills bool `json:"drills,omitempty"` // each round of that soak runs the command of --fault
}

// conclude adds the caveats of a hunt that has ended. A stalled soak becomes unknown: its rounds share one system, so
// the valid ones do not outweigh a stall. An invalid soak keeps its verdict, and so does one in which no round has passed.
func (r *Result) conclude() {
	if r.Settings.Soak {
		r.Unchecked = AcrossRounds
	}
	if r.Valid+r.Known == 0 {
		r.Stalled, r.StalledRun, r.StalledRepeat = "", "", ""
	}
	if r.Stalled != "" && r.Verdict != checker.Invalid {
		r.Verdict = checker.Unknown
	}
	if r.Shortfall != nil && r.Verdict == checker.Valid {
		r.Verdict = checker.Vacuous
	}
	if r.Verdict != checker.Vacuous {
		r.Shortfall = nil
	}
	if r.Verdict == checker.Invalid || r.Valid+r.Known == 0 || r.Shortfall != nil {
		r.Declare = nil
	}
	r.Warning = warning(r.Tally)
}

// warning returns the Warning of a hunt that has ended.
func warning(t *hunt.Tally) string {
	if t.Verdict != checker.Valid || t.Valid > 0 {
		return ""
	}
	return fmt.Sprintf("no seed was valid. Known finds showed in %d of %s, and may hide other defects", t.Known, plural.Count(t.Seeds, "seed"))
}

// problemsShown is the number of problems that String lists.
const problemsShown = 10

// String returns the result for the terminal, without the story of a run.
func (r Result) String() string {
	parts := []string{r.Tally.String()}
	if r.Warning != "" {
		parts = append(parts, "warning: "+r.Warning)
	}
	if r.Stalled != "" {
		parts = append(parts, "stalled: "+report.Plain(r.Stalled, 2000))
	}
	if r.StalledRepeat != "" {
		parts = append(parts, "    "+report.Plain(r.StalledRepeat, 4000))
	}
	if r.Settings.Soak {
		parts = append(parts, "note: "+SoakCaveat)
	}
	if r.Settings.Drills {
		parts = append(parts, "note: "+DrillCaveat)
	}
	if len(r.unmerged) > 0 {
		parts = append(parts, "note: the hunts without --shard in "+strings.Join(r.unmerged, ", ")+" are no part of this result. Merge each folder there by itself")
	}
	for i, p := range r.Problems {
		if i == problemsShown {
			parts = append(parts, fmt.Sprintf("  incomplete: and %d more", len(r.Problems)-i))
			break
		}
		parts = append(parts, "  incomplete: "+report.Plain(p, 2000))
	}
	parts = append(parts, r.Coverage.lines()...)
	if groups := r.GroupsText(); groups != "" {
		parts = append(parts, "\n"+groups)
	}
	return strings.Join(parts, "\n")
}

// LabelledLines returns the lines of g for --known, each after a label. They follow the heading of g.
func (g Group) LabelledLines() (lines []string) {
	for _, line := range g.Lines() {
		lines = append(lines, "line for --known: "+line)
	}
	return lines
}

// groupsShown is the number of groups that GroupsText lists.
const groupsShown = 50

// GroupsText returns the groups and the absent entries. It returns "" for a hunt with neither
// --keep-going nor --known, which ends before a frequency means anything. A standstill ends no hunt, and so is listed.
func (r Result) GroupsText() string {
	stoodStill := slices.ContainsFunc(r.Groups, func(g Group) bool { return g.Standstill })
	endsEarly := !r.Settings.KeepGoing && r.Settings.Known == nil
	if endsEarly && (!stoodStill || r.Verdict == checker.Invalid) || len(r.Groups)+len(r.Absent) == 0 {
		return ""
	}
	lines := []string{plural.Count(len(r.Groups), "find")}
	if r.Settings.Known != nil {
		lines[0] += fmt.Sprintf(": %d new, %d known; %d absent", r.New(), len(r.Groups)-r.New(), len(r.Absent))
	}
	lines[0] += " (a find is a group of invalid runs with the same symptom)"
	if stoodStill {
		lines = append(lines, "the runs of a standstill are unknown: the system stopped making progress or lacked acknowledged data, but no violation is proven")
	}
	if r.New() > 0 {
		lines = append(lines, "to keep a find from failing later hunts, copy its line for --known into the file of that flag",
			`that line names the main anomaly; any anomalies after "with" are probably its consequences`)
	}
	for i, g := range r.Groups {
		if i == groupsShown {
			lines = append(lines, fmt.Sprintf("  and %d more, which --json lists", len(r.Groups)-i))
			break
		}
		lines = append(lines, fmt.Sprintf("  %-7s %s", r.Status(g), r.Settings.Heading(g)))
		for _, line := range g.LabelledLines() {
			lines = append(lines, "          "+line)
		}
		if g.Sentence != "" {
			lines = append(lines, "          "+g.Sentence)
		}
		lines = append(lines, "          "+r.Frequency(g))
		if g.System != "" {
			lines = append(lines, "          system: "+g.System)
		}
		if g.Run != "" {
			lines = append(lines, "          run: "+g.Run)
		} else {
			lines = append(lines, "          "+cmp.Or(g.Repeat, fmt.Sprint("seed ", g.Seed)))
		}
		if e := g.Examination; e != nil {
			indent := "          "
			if small := e.ShrunkRun(); small != "" { // the examination names the nodes of this run, which may be others
				lines, indent = append(lines, indent+"shrunk run: "+small), indent+"  "
			}
			lines = append(lines, indent+e.String())
		}
	}
	for _, entry := range r.Absent {
		lines = append(lines, "  absent  "+entry)
	}
	for i, line := range lines {
		lines[i] = report.Plain(line, 2000)
	}
	return strings.Join(lines, "\n")
}

// New returns the number of groups that are not known.
func (r Result) New() (n int) {
	for _, g := range r.Groups {
		if !g.Known {
			n++
		}
	}
	return n
}

// Status returns "known" or "new", or "found" in a hunt without --known.
func (r Result) Status(g Group) string {
	switch {
	case g.Known:
		return "known"
	case r.Settings.Known != nil:
		return "new"
	}
	return "found"
}

// Frequency returns a phrase such as "in 12 of 40 seeds, each time after power". For a known find, whose entry is the
// user's, it adds the consequences and the cause that the hunt has seen, and its note.
func (r Result) Frequency(g Group) string {
	phrase := fmt.Sprintf("in %d of %s", g.Seeds, plural.Count(max(r.Seeds, g.Seeds), "seed"))
	switch {
	case r.Settings.Soak: // the user may have injected faults
	case len(g.Faults) == 0:
		phrase += "; it also occurs without faults"
	case len(g.Under) > 0:
		phrase += ", each time after " + plural.List(g.Under, "and")
	}
	if n := len(g.Lines()); n > 1 {
		phrase += fmt.Sprintf("; its %d lines differ in their faults, so copy only those that you accept", n)
	}
	if g.Known && len(g.With) > 0 {
		phrase += "; seen with " + plural.List(g.With, "and")
	}
	if !strings.HasSuffix(g.Entry, g.Cause) && !strings.HasSuffix(r.Settings.Heading(g), g.Cause) {
		phrase += "; " + g.Cause
	}
	if g.Note != "" {
		phrase += "; " + g.Note
	}
	return phrase
}
