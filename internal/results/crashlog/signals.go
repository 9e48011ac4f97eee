package crashlog

import (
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
	// sanitizerMessage matches the first line of a sanitizer's report, with the kind of the error.
	sanitizerMessage = regexp.MustCompile(`ERROR: \w+Sanitizer: (?:attempting )?([\w-]+)`)
)

// nativeSignal parses the message about a fatal signal, or about an error that a sanitizer has found.
func nativeSignal(lines []string, i int) (Report, bool) {
	line := lines[i]
	if !containsAny(line, "ignal", "SIG", "fault", "Fault", "us error", "nstruction", "oint exception", "Aborted", "Sanitizer") {
		return Report{}, false
	}
	if m := sanitizerMessage.FindStringSubmatch(line); m != nil {
		if name := signalNamed("SIG" + m[1]); name != "" {
			m[1] = name
		}
		return newReport(i, signal, process, m[1]), true
	}
	if m := signalMessage.FindStringSubmatch(line); m != nil {
		// Servers outlive SIGPIPE and SIGXFSZ, and may say so.
		if name := signalNamed(strings.Join(m[1:], "")); name != "" && name != "SIGPIPE" && name != "SIGXFSZ" {
			return newReport(i, signal, process, name), true
		}
	}
	return Report{}, false
}
