package tracker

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
