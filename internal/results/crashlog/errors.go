package crashlog

import (
	"regexp"
	"slices"
	"strings"
)

// exceptionName matches an exception in a language whose stacks this package does not read, as in "TypeError: x is
// not a function", "NoMethodError (undefined method" or "** (KeyError) key not found".
var exceptionName = regexp.MustCompile(`\b([A-Z]\w*(?:Error|Exception))(?:: | \(|\) )(.*)`)

// highLevel matches levels that parseEntry does not read: the alerts of HAProxy and nginx, and the numbers of pino and bunyan.
var highLevel = regexp.MustCompile(`\[(?:ALERT|alert)\]|"level": ?[56]0\b`)

// Errors returns all stack traces, exceptions and messages that tell of an error, in the order of the log. The program may have
// handled them. Unlike other functions, Errors also takes the lines of several incarnations.
func Errors(lines []string) (all []Report) {
	parsed := reports(lines)
	for i := 0; i < len(lines); i++ {
		if len(parsed) > 0 && parsed[0].from <= i {
			all, i, parsed = append(all, parsed[0]), max(i, parsed[0].to-1), parsed[1:]
		} else if r, ok := errorLine(lines[i], i); ok {
			all = append(all, r)
		}
	}
	return slices.DeleteFunc(all, func(r Report) bool { return len(r.Message) == 0 })
}

// errorLine parses line i if it names an exception, or is an entry that tells of a failure.
func errorLine(line string, i int) (Report, bool) {
	if containsAny(line, "Error", "Exception") && !strings.HasPrefix(strings.TrimSpace(line), "at ") {
		if m := exceptionName.FindStringSubmatch(line); m != nil {
			r := newReport(i, trace, nothing, m[1])
			r.detail = m[2]
			return r, true
		}
	}
	if isIndented(line) {
		return Report{}, false
	}
	e := parseEntry(line)
	return e.report(i), e.fails() || highLevel.MatchString(line)
}

// Raised reports whether r is an exception, a panic or a signal, rather than a logger's message.
func (r Report) Raised() bool { return r.form != message }
