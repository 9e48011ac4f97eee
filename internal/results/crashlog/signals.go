package crashlog

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
)

// signals are those by which a defect ends a process, with their numbers on Linux and the words of strsignal.
var signals = []struct {
	name   string
	number int
	words  string
}{
	{"SIGILL", 4, "illegal instruction"},
	{"SIGTRAP", 5, "trace/breakpoint trap"},
	{"SIGABRT", 6, "aborted"},
	{"SIGBUS", 7, "bus error"},
	{"SIGFPE", 8, "floating point exception"},
	{"SIGSEGV", 11, "segmentation fault"},
	{"SIGPIPE", 13, ""},
	{"SIGXFSZ", 25, ""},
	{"SIGSYS", 31, "bad system call"},
}

// signalOfExit returns the signal that an exit code stands for, or "".
func signalOfExit(code int) string { return signalNamed(strconv.Itoa(code - 128)) }

// signalNamed returns the signal with that name, number or description, or "".
func signalNamed(text string) string {
	text = strings.Replace(strings.ToLower(text), "-", " ", 1)
	for _, s := range signals {
		if text != "" && (strings.EqualFold(text, s.name) || text == strconv.Itoa(s.number) || text == s.words) {
			return s.name
		}
	}
	return ""
}

var (
	// signalMessage matches the messages of handlers, shells and parents. One of its groups has the signal.
	signalMessage = regexp.MustCompile(`(?i:\b(segmentation fault|illegal instruction|floating[- ]point exception)\b)` +
		`|(?:^|[^\pL ] +|[(\[])([Bb]us error)\b` + // after a word, it is the error of some bus of messages
		`|(?:^|\d )(Aborted)(?: +\(core dumped\)|$|  )` +
		`|(?i:\b(?:got|by|received|caught|fatal|with|on|error:) signal:? \(?(\d+|SIG[A-Z]+|Aborted)\b)` +
		`|(?:\*\*\* |(?i:received|caught|got) )(SIG[A-Z]+)\b`)
	// sanitizerMessage matches the first line of a sanitizer's report, with the kind of the error or the first word of a sentence.
	sanitizerMessage = regexp.MustCompile(`ERROR: \w+Sanitizer: (?:attempting )?([\w-]+)`)
	// sanitizerSummary matches a later line of that report, with the kind of the error.
	sanitizerSummary = regexp.MustCompile(`^SUMMARY: \w+Sanitizer: ([a-z]+-[\w-]+)`)
)

// sanitizerLinesMax is the number of lines within which the summary follows. A sanitizer prints up to 256 frames of a stack.
const sanitizerLinesMax = 300

// nativeSignal parses the message about a fatal signal, or about an error that a sanitizer has found.
func nativeSignal(lines []string, i int) (Report, bool) {
	line := lines[i]
	if !containsAny(line, "ignal", "SIG", "fault", "Fault", "us error", "nstruction", "oint exception", "Aborted", "Sanitizer") {
		return Report{}, false
	}
	if m := sanitizerMessage.FindStringSubmatch(line); m != nil {
		r := newReport(i, signal, process, cmp.Or(signalNamed("SIG"+m[1]), m[1]))
		if r.what == m[1] && !strings.Contains(r.what, "-") {
			r.what = cmp.Or(sanitizerKind(lines[i:min(len(lines), i+sanitizerLinesMax)]), r.what)
		}
		return r, true
	}
	if m := signalMessage.FindStringSubmatch(line); m != nil {
		// Servers outlive SIGPIPE and SIGXFSZ, and may say so.
		if name := signalNamed(strings.Join(m[1:], "")); name != "" && name != "SIGPIPE" && name != "SIGXFSZ" {
			return newReport(i, signal, process, name), true
		}
	}
	return Report{}, false
}

// sanitizerKind returns the kind of the error whose report begins the lines, or "" if its summary is missing.
func sanitizerKind(lines []string) string {
	if strings.HasSuffix(lines[0], "detected memory leaks") { // the summary has only their size
		return "memory leak"
	}
	for _, line := range lines {
		if m := sanitizerSummary.FindStringSubmatch(line); m != nil {
			return m[1]
		}
	}
	return ""
}
