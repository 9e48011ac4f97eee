// Package report presents the result of a run: on the terminal (Text), as an HTML page
// (HTML), and for CI systems (JUnit, Summary).
//
// The same input always gives the same output. Texts from the system under test are
// untrusted: they are escaped, so that they cannot control a terminal or run in a browser.
package report

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	wording "github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/tally"
	"github.com/torture-harness/torture/internal/histories/targetkind"
)

// Input is a run and its result. Only History and Result are required.
type Input struct {
	Manifest store.Manifest
	History  histories.History
	Result   checker.Result
	Dir      string   // directory of the run, which holds the logs of the nodes
	Unsaved  bool     // report.html could not be written to Dir
	Finds    []string // common defects that had a chance to show in a valid run
	Misses   []string // common defects that had none, each with the flags that give it one
	Reached  []string // phrases about the declared events that occurred, and about the others
	Error    string   // why torture itself failed, or ""
	Command  string   // command that repeats the run
	Advice   []string // how to get a verdict after a vacuous run
	Extended string   // why and for how long the run went on after its time limit, or ""
	Colour   bool     // Text uses colours

	// Unpromised are the faults of the run under which its system guarantees nothing.
	Unpromised []string

	// Of a file only:
	File    string    // its name, for the page; "" for stdin
	Guess   string    // workload and flags, if the checker was guessed from the operations
	Others  []string  // flags of other checkers that fit these operations
	Minimal []Minimal // minimal history of each of Result.Anomalies, or nil
}

// title returns the target and workload of the run, such as "raft/register". Without a
// target, it returns the checker's name.
func (in Input) title() string {
	switch m := in.Manifest; {
	case m.Target == "":
		return in.Result.Checker
	case m.Workload == "":
		return m.Target
	default:
		return m.Target + "/" + m.Workload
	}
}

// kindTitle returns the kind of a after its common name, if it has one: "write skew (G2-item)".
func (in Input) kindTitle(a checker.Anomaly) string {
	return plain(kinds.Title(path.Base(cmp.Or(a.Part, in.Result.Checker)), a.Kind))
}

// shrunkName matches the name of a shrunk run, with the seed of its original.
var shrunkName = regexp.MustCompile(`-sim-(\d+)(?:-shrunk)+$`)

// seedOf returns the seed of a run for display. Shrinking may change the seed, while the run keeps the name of its original.
func seedOf(m store.Manifest) string {
	seed := fmt.Sprint(m.Seed)
	if name := shrunkName.FindStringSubmatch(m.ID); name != nil && name[1] != seed {
		return seed + " (shrunk from seed " + name[1] + ")"
	}
	return seed
}

// facts returns names and values of the run's parameters, in the order for display.
func (in Input) facts() [][2]string {
	m := in.Manifest
	var facts [][2]string
	add := func(name string, value any) {
		if s := fmt.Sprint(value); s != "" && s != "0" && s != "0s" && s != "false" {
			facts = append(facts, [2]string{name, s})
		}
	}
	add("world", m.World)
	if !generated(m) {
		m.Clients, m.Rate, m.TimeLimit, m.Interval, m.Budget = 0, 0, 0, 0, ""
	} else if m.World != "" {
		facts = append(facts, [2]string{"seed", seedOf(m)})
	}
	add("model", m.Model)
	add("bug", m.Bug)
	for _, name := range slices.Sorted(maps.Keys(m.Flags)) {
		add(name, m.Flags[name])
	}
	for _, name := range slices.Sorted(maps.Keys(m.Settings)) {
		if !targetkind.Of(m).SettingsAreFlags {
			facts = append(facts, [2]string{name, m.Settings[name]})
		}
	}
	add("nodes", m.Nodes)
	add("services", in.cast())
	add("clients", m.Clients)
	if m.Rate > 0 {
		add("rate", fmt.Sprintf("%g/s", m.Rate))
	}
	for _, p := range m.Load {
		what := ""
		if p.Reads {
			what = ", reads only"
		}
		add("load", fmt.Sprintf("%g/s for %v%s", p.Rate, p.For, what))
	}
	add("keys", m.Keys)
	add("variants", strings.Join(m.Variants, ", "))
	if m.ReadShare != nil {
		add("reads", fmt.Sprintf("%g %%", 100**m.ReadShare))
	}
	add("time limit", m.TimeLimit)
	add("quiet", m.Quiet)
	add("timeout", m.Timeout)
	add("recovery", m.Recovery)
	add("service time", m.ServiceTime)
	add("sync time", m.SyncTime)
	add("processors", m.CPUs)
	add("latency", m.Latency)
	add("nemesis", strings.Join(m.Nemesis, ", "))
	if slices.ContainsFunc(m.Nemesis, faultkind.DropsUnsynced) {
		add("writeback", m.Writeback)
	}
	for _, t := range m.Triggers {
		add("trigger", t)
	}
	add("sequence", m.Sequence)
	add("aim", m.Aim)
	add("interval", m.Interval)
	add("budget", m.Budget)
	add("drawn from the seed", m.Swarm)
	if c := m.Conditions; c != nil {
		order := "any order"
		if c.FIFO {
			order = "in order"
		}
		add("links", fmt.Sprintf("delay %v plus %v on average, up to ×%.1f, %.2g lost, %.2g duplicated, %s", c.Floor, c.Mean, c.Spread, c.Loss, c.Twice, order))
		add("clocks", fmt.Sprintf("up to %v off, drift up to %.2g", c.Skew, c.Drift))
	}
	add("replayed", m.Schedule)
	if !m.Started.IsZero() {
		add("started", m.Started.UTC().Format(time.RFC3339))
	}
	add("revision", m.Revision)
	return facts
}

// troubles returns the circumstances that may explain few, failed or slow operations, each with
// its name: an early end of the load, stalls of the harness, an overloaded machine, jumps of its clock, and exits of nodes.
func (in Input) troubles() (all [][2]string) {
	h := in.History
	for _, t := range [][2]string{{"ended early", shorter(h)}, {"delays", stalls(h)}, {"overload", load(h)}, {"client restarts", starts(in.Manifest, h)}, {"clock", clockJumps(h)}, {"exits", plain(exits(h))}, {"corruption", plain(damages(h))}} {
		if t[1] != "" {
			all = append(all, [2]string{t[0], in.services().Annotate(t[1])})
		}
	}
	return all
}

// stalls returns a sentence about the time in which the harness made no progress, or "".
func stalls(h histories.History) string {
	total, times := histories.Stalls(h)
	if times == 0 {
		return ""
	}
	return fmt.Sprintf("torture itself made no progress for %s of %s, in %s: latencies in this time say nothing about the nodes",
		brief(total), brief(time.Duration(h.Time(h.Len()-1))), plural(times, "delay"))
}

// exits returns a sentence about the nodes that ended by themselves and were restarted by their own
// policy, or "".
func exits(h histories.History) string {
	times := tally.Exits(h)
	var parts []string
	for _, node := range slices.SortedFunc(maps.Keys(times), natural) {
		parts = append(parts, fmt.Sprintf("%s ×%d", node, times[node]))
	}
	if len(parts) == 0 {
		return ""
	}
	return clip(strings.Join(parts, ", "), textValue) + " (the process exited by itself, and was restarted: its log may say why)"
}

// clip returns s if it has at most n bytes. Else it returns the beginning of s, and its
// length.
func clip(s string, n int) string {
	if len(s) <= n {
		return s
	}
	cut := n
	for cut > 0 && !utf8.RuneStart(s[cut]) {
		cut--
	}
	return fmt.Sprintf("%s… (%d bytes)", s[:cut], len(s))
}

// Plain returns s as a part of one line: shortened to n bytes, and with control characters
// escaped. Use it for text from an untrusted source.
func Plain(s string, n int) string { return plain(clip(s, n)) }

// plain escapes control characters, and bytes that are not UTF-8.
func plain(s string) string {
	ok := func(r rune) bool { return unicode.IsPrint(r) }
	if utf8.ValidString(s) && strings.IndexFunc(s, func(r rune) bool { return !ok(r) }) < 0 {
		return s
	}
	var b strings.Builder
	for i, r := range s {
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(s[i:], "\uFFFD"):
			fmt.Fprintf(&b, `\x%02x`, s[i])
		case ok(r):
			b.WriteRune(r)
		case r == '\n':
			b.WriteString(`\n`)
		case r == '\t':
			b.WriteString(`\t`)
		case r < 0x80:
			fmt.Fprintf(&b, `\x%02x`, r)
		default:
			fmt.Fprintf(&b, `\u%04x`, r)
		}
	}
	return b.String()
}

// value returns the JSON value raw for display, in at most n bytes. Simple strings lose
// their quotes, and null becomes "".
func value(raw json.RawMessage, n int) string {
	if len(raw) == 0 || string(raw) == "null" {
		return ""
	}
	if raw[0] == '"' && len(raw) <= n {
		var s string
		word := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune("-_./", r) }
		if json.Unmarshal(raw, &s) == nil && s != "" && strings.IndexFunc(s, func(r rune) bool { return !word(r) }) < 0 {
			return s
		}
	}
	return plain(clip(string(raw), n))
}

// seconds returns a time of the run for display, such as "12.034s".
func seconds(t histories.Time) string { return secondsTo(t, 3) }

// secondsTo is like seconds, with that many decimals.
func secondsTo(t histories.Time, digits int) string {
	return fmt.Sprintf("%.*fs", digits, time.Duration(t).Seconds())
}

// brief returns d with three digits, such as "1.53ms". From 1000 s on, it returns whole
// seconds.
func brief(d time.Duration) string {
	for unit := time.Duration(1); ; unit *= 10 {
		if d < 1000*unit || unit >= time.Second {
			return d.Round(unit).String()
		}
	}
}

// number returns n with groups of digits, such as "12,345".
var number = wording.Number

// plural returns n and the noun, such as "1 op" or "2 ops".
func plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return number(n) + " " + noun + "s"
}

// natural compares strings that end in numbers: n2 comes before n10.
func natural(a, b string) int {
	trim := func(s string) string { return strings.TrimRight(s, "0123456789") }
	return cmp.Or(cmp.Compare(trim(a), trim(b)), cmp.Compare(len(a), len(b)), cmp.Compare(a, b))
}

// kindCounts returns the kinds of the given anomalies of r, such as "lost-write ×4". The
// numbers include anomalies that r left out.
func kindCounts(r checker.Result, anomalies []checker.Anomaly) []string {
	var kinds []string
	count := map[string]int{}
	for _, a := range anomalies {
		if count[a.Kind] == 0 {
			kinds = append(kinds, a.Kind)
		}
		count[a.Kind]++
	}
	for i, k := range kinds {
		if n := count[k] + r.Truncated[k]; n > 1 {
			kinds[i] = fmt.Sprintf("%s ×%s", k, number(n))
		}
	}
	return kinds
}

// total returns the number of anomalies in r, including those that r left out.
func total(r checker.Result) int {
	n := len(r.Anomalies)
	for kind, more := range r.Truncated {
		if slices.ContainsFunc(r.Anomalies, func(a checker.Anomaly) bool { return a.Kind == kind }) {
			n += more // r.Truncated also counts permitted anomalies
		}
	}
	return n
}
