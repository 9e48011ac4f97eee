// Package crashlog finds the reports of crashes and errors in the log of a process, and names them.
//
// It knows the stack traces of C and C++, Go, Java, Node.js, Python, Ruby and Rust, and the fatal messages of common
// loggers. A name consists of the signal or exception, and of the innermost function of the system's own
// code. The frames of signal handlers, runtimes and standard libraries do not count. Other libraries do,
// since a log does not tell them from the system under test.
//
// Files of known finds contain names, so a rule that changes a name needs a step in the changelog.
//
// All functions take the lines of one incarnation of a process, without their ends and without colours.
package crashlog

import (
	"cmp"
	"slices"
)

// A Report is a passage of a log about one crash or error, such as a stack trace.
type Report struct {
	// Message has the indices of the lines that say what went wrong, ascending. It is empty if only the
	// exit code tells.
	Message []int
	// Frames has the index of the line with the innermost frame of the system's own code, unless a line of Message
	// names that function. In C and C++ its caller follows, since a signal often arises in a small helper.
	Frames []int

	what     string // the signal or exception
	function string // the innermost function of the system's own code
	file     string // its source file, which stands in for an unknown function
	detail   string // the message, which tells crashes apart if the function is unknown

	from, to int // the passage is lines[from:to]
	form     form
	scope    scope
	fatal    bool // a logger has printed the trace at a fatal level
	handled  bool // the frames of the function's stack begin in a handler, so it is the stack of the crash

}

// form is the kind of passage that a report is.
type form int

const (
	trace     form = iota // an exception or a panic with its stack
	signal                // the message of a handler of signals, or of a sanitizer
	assertion             // the message of a failed assertion, or of an uncaught exception in C++
	stack                 // native frames without a message
	message               // a line of a logger at a fatal level
)

// scope is the part of a program that certainly ends with a report.
type scope int

const (
	nothing scope = iota // the program may have handled the error
	thread
	process
)

// Name returns a name such as "SIGSEGV in txn_limbo_ack". It has no addresses, times or line numbers, so
// that one defect has the same name in each run. If the function is unknown, the name ends with the message.
// A message without a signal, an exception or a function is its own name.
func (r Report) Name() string {
	if detail := generalized(r.detail); r.what == fatalError && r.function == "" && detail != "" {
		return detail
	}
	return r.fullName()
}

// fatalError stands in for the signal or exception of a report that has only a message.
const fatalError = "fatal error"

// fullName returns a name that begins with the signal or exception.
func (r Report) fullName() string {
	name := cmp.Or(r.what, "crash")
	if where := cmp.Or(r.function, r.file); where != "" {
		name += " in " + clip(where, functionMax)
	}
	if detail := generalized(r.detail); r.function == "" && detail != "" {
		name += ": " + detail
	}
	return name
}

// functionMax limits the length of the function in a name, in characters.
const functionMax = 100

// Cause returns the report of the crash that ended a process. code is its exit code, or 0 if that is
// unknown. ok is false if neither the log nor the code names a cause.
//
// A report that a program can outlive counts only if nothing but the messages of a shutdown follow it.
func Cause(lines []string, code int) (r Report, ok bool) {
	all, end := reports(lines), beforeShutdown(lines)
	if n := len(all) - 1; n >= 0 && all[n].mayAbort() && all[n].to >= end && slices.Contains(failedAborts, signalOfExit(code)) {
		code = abortExit
	}
	return cause(all, lines[:end], code)
}

// abortExit is the exit code of a process that SIGABRT has ended.
const abortExit = 134

// failedAborts are the signals by which abort ends the first process of a container, to which Linux does not deliver
// SIGABRT. The C library then executes an instruction that faults, and the signal depends on the processor.
var failedAborts = []string{"SIGSEGV", "SIGTRAP", "SIGILL"}

// mayAbort reports whether programs commonly call abort after a report like r.
func (r Report) mayAbort() bool { return r.form == message || r.what == rustPanic }

// cause returns the report among all that tells why a process ended, or else the last complaint. lines is the log before the shutdown.
func cause(all []Report, lines []string, code int) (Report, bool) {
	killer := signalOfExit(code)
	if len(all) > 0 {
		last := all[len(all)-1]
		// An exception ends no process by a signal, unless its runtime aborts.
		fits := killer == "" || killer == "SIGABRT" && last.mayAbort() || last.form == stack
		if last.scope == process || last.to >= len(lines) && fits || last.what == rustPanic && code == rustExit {
			last.what = cmp.Or(last.what, killer)
			return last, true
		}
	}
	// Other threads may log an error while a crash is reported.
	for _, r := range slices.Backward(all) {
		if r.scope == process {
			return r, true
		}
	}
	if r, ok := complaint(lines); ok && (killer == "" || killer == "SIGABRT") {
		r.what = cmp.Or(killer, r.what)
		return r, true
	}
	return Report{what: killer}, killer != ""
}

// Uncaught returns the first report of an error that ended a thread or a child of a process. Later ones tend
// to be its consequences. If there is none, an exception counts that was logged at a fatal level, and
// after which the program has logged little.
func Uncaught(lines []string) (r Report, ok bool) {
	all := reports(lines)
	for i, r := range all {
		if r.scope != nothing || r.fatal && i == len(all)-1 && len(lines)-r.to <= adviceMax {
			return r, true
		}
	}
	return Report{}, false
}

// LastError returns the last stack trace or message at the level of errors, whether or not the program has handled it.
func LastError(lines []string) (r Report, ok bool) {
	if all := reports(lines); len(all) > 0 {
		r, ok = all[len(all)-1], true
	}
	for i := len(lines) - 1; i >= r.to; i-- {
		if e := parseEntry(lines[i]); e.level >= errorLevel {
			return e.report(i), true
		}
	}
	return r, ok
}

// A parser returns the report that begins at lines[i], if it has the parser's format.
type parser func(lines []string, i int) (Report, bool)

var parsers = []parser{
	pythonTraceback, pythonFault, goPanic, rustTrace, nodeTrace, rubyTrace, runtimeMessage, javaTrace, javaFault,
	nativeStack, nativeAssertion, nativeSignal, fatalMessage,
}

// reports returns the reports in the order of the log.
func reports(lines []string) []Report { return parseAll(lines, parsers) }

// parseAll returns the reports that the parsers find, in the order of the log. The first parser that accepts a line wins.
func parseAll(lines []string, parsers []parser) (all []Report) {
	for i := 0; i < len(lines); i++ {
		for _, parse := range parsers {
			r, ok := parse(lines, i)
			if !ok {
				continue
			}
			if i = r.to - 1; len(all) == 0 || !all[len(all)-1].absorb(r) {
				all = append(all, r)
			}
			break
		}
	}
	return all
}

// The numbers of lines that may lie between two parts of one report.
const (
	registersMax = 100 // from a signal to its stack: handlers print registers, settings and advice
	adviceMax    = 20  // from a failed assertion to the signal of its abort
	strayMax     = 2   // from a fatal message to the signal or stack that it causes
)

// absorb reports whether next continues r, and adds it to r if so.
func (r *Report) absorb(next Report) bool {
	gap := next.from - r.to
	aborts := next.form == signal && slices.Contains([]string{"SIGABRT", "SIGILL", "SIGTRAP"}, next.what)
	switch {
	case next.form == stack && (r.scope == process && gap <= registersMax || r.form == message && gap <= strayMax):
		// Of the stacks of several threads, only that of the crash has the frames of a handler.
		if r.form != trace && next.function != "" && (r.function == "" || r.Frames != nil && !r.handled && next.handled) {
			r.function, r.Frames, r.handled = next.function, next.Frames, next.handled
		}
	case next.form == signal && r.scope == process && gap <= adviceMax: // a handler, a shell or a parent repeats the news
	case next.form == assertion && r.form == assertion && gap <= strayMax:
		// A condition may follow its heading. Any further failure is another thread's, or a consequence.
		if r.detail == "" && next.detail != "" {
			r.Message, r.detail, r.function = append(r.Message, next.Message...), next.detail, cmp.Or(r.function, next.function)
		}
	case aborts && gap <= strayMax && r.mayAbort():
		r.scope = process
	case next.what == rustPanic && r.what == rustPanic && secondaryPanic.MatchString(next.detail):
		r.scope = max(r.scope, next.scope)
	case next.form == trace && r.form == message && gap == 0: // a logger has printed the exception of its message
		next.from, next.fatal = r.from, true
		if next.scope != process {
			next.Message = append(r.Message, next.Message...)
		}
		*r = next
	default:
		return false
	}
	r.to = next.to
	return true
}

// A frame is a call in a stack.
type frame struct {
	line     int    // index in the log
	function string // without arguments and addresses; "" if it is unknown
	runtime  bool   // it belongs to a runtime, a standard library, or the code that reports errors
}

// locate sets the function of r to the first of the frames that is the system's own, and reports whether there is one.
func (r *Report) locate(innermostFirst []frame) bool {
	i := slices.IndexFunc(innermostFirst, func(f frame) bool { return !f.runtime && f.function != "" })
	if i >= 0 {
		r.function, r.Frames = innermostFirst[i].function, []int{innermostFirst[i].line}
	}
	return i >= 0
}

// newReport returns a report that so far consists of its message in line i.
func newReport(i int, f form, s scope, what string) Report {
	return Report{Message: []int{i}, from: i, to: i + 1, form: f, scope: s, what: what}
}
