package tracker

import (
	"cmp"
	"path"
	"strings"

	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/judge/fact"
	"github.com/torture-harness/torture/internal/judge/kinds"
)

// titleFaults is the number of kinds of faults that a title names. With more, it names none.
const titleFaults = 2

// title returns a line such as "shop (worker): lost writes after a kill". faults are the kinds of faults before the anomaly.
func (r Report) title(faults []string) string {
	a, subject := r.Anomaly, r.Manifest.Target
	if service, ok := fact.Service.In(a.Facts); ok && service != subject {
		subject += " (" + service + ")"
	}
	title := subject + ": " + symptom(path.Base(a.Part), a.Kind)
	if crash, _ := fact.Crash.In(a.Facts); crash != "" {
		title += " (" + crash + ")"
	}
	if len(faults) == 0 || len(faults) > titleFaults {
		return title
	}
	var nouns []string
	for _, kind := range faults {
		nouns = append(nouns, cmp.Or(faultWords[kind].noun, "a fault of the kind "+kind))
	}
	return title + " after " + plural.List(nouns, "and")
}

// symptoms has a noun for the kinds of anomalies whose names say little by themselves.
var symptoms = map[string]string{
	"lost": "lost writes", "stale": "stale read", "revived": "a failed write takes effect", "unexpected": "a value that no client wrote",
	"nonlinearizable": "linearizability violation", "nonsequential": "violation of sequential consistency",
	"unplanned-crash": "crash", "node-panic": "panic", "log-pattern": "fatal line in a log", "stalled-worker": "stalled worker",
}

// symptom returns the words for a kind of anomaly of a checker.
func symptom(checker, kind string) string {
	if checker == kinds.Judge { // its kinds are the user's own
		return kind
	}
	return cmp.Or(symptoms[kind], kinds.CommonName(checker, kind), strings.ReplaceAll(kind, "-", " "))
}

// faultWords has a noun for each kind of fault. A note tells how containers get the fault, if the schedule's verb leaves that open.
var faultWords = map[string]struct{ noun, note string }{
	"partition":   {"a network partition", "Between nodes that are cut off, packets are dropped silently."},
	"loss":        {"packet loss", ""},
	"delay":       {"network delay", ""},
	"bandwidth":   {"a bandwidth limit", ""},
	"duplicate":   {"duplicated packets", ""},
	"reorder":     {"reordered packets", ""},
	"client":      {"a cut between clients and a node", ""},
	"kill":        {"a kill", "A killed process gets SIGKILL; its files and the page cache survive."},
	"stop":        {"a shutdown", "A process that is shut down gets its container's stop signal, by default SIGTERM."},
	"power":       {"a power loss", "In a power loss, the process gets SIGKILL, and its disk drops unsynced writes."},
	"pause":       {"a pause", "A paused process is frozen by its cgroup, and keeps its memory and its connections."},
	"clock":       {"a clock fault", ""},
	"membership":  {"a membership change", ""},
	"maintenance": {"an administrative operation", ""},
	"disk":        {"a disk fault", ""},
	"corrupt":     {"file corruption", ""},
	"reset":       {"connection resets", ""},
	"reply-loss":  {"lost replies", ""},
	"blackhole":   {"silently dead connections", ""},
	"upgrade":     {"a rolling upgrade", "An upgraded node gets its stop signal, and then a new container with the same volumes, names and addresses."},
	"asynchrony":  {"lost, late or repeated messages", ""},
}
