package crashlog

import (
	"regexp"
	"strings"
)

var (
	// javaFrame matches a frame, with its class and method. The names of a loader and a module may precede the class.
	javaFrame = regexp.MustCompile(`^\s+at (?:[\w.@-]*/)*([\w.$]+)(?:/[\w.]+)?\.([\w$<>-]+)\(.*\)`)
	// javaException matches the line above the frames, with the thread that has not caught the exception.
	javaException = regexp.MustCompile(`(?:Exception in thread "(.*?)" |^|\s)(?:[a-z_]\w*\.)+([A-Z][\w$]*)(?:: (.*)|:?$)`)
	javaOmitted   = regexp.MustCompile(`^\s+(?:\.\.\. \d+ |at |Suppressed: |Caused by: )`)
	javaStandard  = regexp.MustCompile(`^(?:javax?|jdk|sun|com\.sun|scala|kotlin|clojure\.lang|org\.slf4j)\.|\.(?:Preconditions|Verify|Assert\w*)$|\$\$Lambda`)
	// javaSynthetic matches the parts of a name that the compiler numbers.
	javaSynthetic = regexp.MustCompile(`lambda\$|\$anonfun\$|\$\d+|\$adapted|\$$`)
)

// javaMessageMax is the number of lines that the message of an exception may have.
const javaMessageMax = 5

// javaTrace parses the stack trace of an exception in the JVM. Its root cause names it.
func javaTrace(lines []string, i int) (Report, bool) {
	r, ok := javaCause(lines, i)
	for ok && strings.HasPrefix(lineAt(lines, r.to), "Caused by: ") {
		cause, parsed := javaCause(lines, r.to)
		if !parsed {
			break
		}
		if cause.function == "" { // its own frames are among those that it shares with the outer exception
			cause.function, cause.Frames = r.function, r.Frames
		}
		cause.from, cause.scope = r.from, r.scope
		r = cause
	}
	return r, ok
}

// javaCause parses one exception of a chain, and skips those that it has suppressed.
func javaCause(lines []string, i int) (Report, bool) {
	if !containsAny(lines[i], "Exception", "Error", "Throwable", "Caused by") {
		return Report{}, false
	}
	m := javaException.FindStringSubmatch(lines[i])
	if m == nil {
		return Report{}, false
	}
	r := newReport(i, trace, threadScope(m[1]), m[2][strings.LastIndexByte(m[2], '$')+1:])
	r.detail = m[3]
	for ; !javaOmitted.MatchString(lineAt(lines, r.to)); r.to++ {
		if r.to == len(lines) || r.to >= i+javaMessageMax || javaException.MatchString(lines[r.to]) {
			r.to = i + 1
			return r, r.scope != nothing || strings.HasPrefix(lines[i], "Caused by: ") // the JVM omits the frames of frequent exceptions
		}
	}
	var frames []frame
	for own := true; javaOmitted.MatchString(lineAt(lines, r.to)); r.to++ {
		m := javaFrame.FindStringSubmatch(lines[r.to])
		if own = own && m != nil; own {
			frames = append(frames, frame{r.to, javaName(m[1], m[2]), javaStandard.MatchString(m[1])})
		}
	}
	r.locate(frames)
	return r, true
}

// threadScope returns the scope of an uncaught error in the thread with that name. "" stands for a caught error.
func threadScope(name string) scope {
	switch name {
	case "":
		return nothing
	case "main":
		return process
	}
	return thread
}

// javaName returns a method with its class, but without the package.
func javaName(class, method string) string {
	return javaSynthetic.ReplaceAllString(class[strings.LastIndexByte(class, '.')+1:], "") + "." + javaSynthetic.ReplaceAllString(method, "")
}

var (
	jvmError = regexp.MustCompile(`^# +(SIG[A-Z]+|Internal Error|Out of Memory Error)\b`)
	// jvmFrame matches the problematic frame: a method in Java, or else a library with an optional symbol.
	jvmFrame = regexp.MustCompile(`^# [A-Za-z] +(?:(?:\d+%? +)?(?:[cC]\d +)?([\w.$]+)\.([\w$<>]+)\(|\[([^\]]+?)\d*(?:\.so[.\d]*)?\+0x\w+\](?: +(.+)\+0x\w+)?)`)
)

// javaFault parses the summary of an hs_err file, which the JVM prints when it crashes.
func javaFault(lines []string, i int) (Report, bool) {
	if !strings.HasPrefix(lines[i], "# A fatal error has been detected by the Java") && !strings.HasPrefix(lines[i], "# There is insufficient memory for the Java") {
		return Report{}, false
	}
	r := newReport(i, trace, process, "fatal error of the JVM")
	for ; strings.HasPrefix(lineAt(lines, r.to), "#"); r.to++ {
		if m := jvmError.FindStringSubmatch(lines[r.to]); m != nil {
			r.what, r.Message = m[1], []int{r.to}
		}
		switch m := jvmFrame.FindStringSubmatch(lines[r.to]); {
		case m == nil:
		case m[1] != "":
			r.function, r.Frames = javaName(m[1], m[2]), []int{r.to}
		default:
			r.function, r.file, r.Frames = nativeName(m[4]), m[3], []int{r.to}
		}
	}
	return r, true
}
