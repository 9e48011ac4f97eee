package crashlog

import (
	"regexp"
	"strings"
)

var (
	// goMessage matches the first line with which Go's runtime ends a process.
	goMessage = regexp.MustCompile(`^(?:panic: (.*)|fatal error: (.*)|(SIG[A-Z]+): .*)`)
	goSignal  = regexp.MustCompile(`^\[signal (SIG[A-Z]+)`)
	goroutine = regexp.MustCompile(`^goroutine \d+ .*\](?: \{.*\})?:$`) // the braces have the labels of pprof
	// goRuntimeError matches an error of the runtime, without its values.
	goRuntimeError = regexp.MustCompile(`^(?:runtime error: )([a-z ]*[a-z])|^(interface conversion|assignment to entry in nil map|(?:send on|close of) (?:closed|nil) channel)`)
	// goStandard matches the functions of the standard library and of common loggers. A module's path need
	// not have a dot, so the list is explicit.
	goStandard = regexp.MustCompile(`^(?:panic$|(?:archive|bufio|bytes|cmp|compress|container|context|crypto|database|encoding|errors|fmt|hash|internal|io|iter|log|maps|math|net|os|path|` +
		`reflect|regexp|runtime|slices|sort|strconv|strings|sync|syscall|testing|text|time|unicode)[./]|golang\.org/x/|go\.uber\.org/zap|.*/(?:logrus|zerolog|[gk]log|capnslog)\b)`)
	// goReporting matches the usual names of the functions that only raise a panic.
	goReporting = regexp.MustCompile(`\.(?:(?i:panic|fatal)(?:f|ln|w)?|_?(?i:assert)\w*|[mM]ust|[cC]heck)$`)
	// goClosure matches the suffixes of anonymous functions, whose numbers change with any edit.
	goClosure = regexp.MustCompile(`(?:\.(?:func|gowrap|deferwrap)?\d+|-range\d+|-fm)+$`)
	// goVersion matches the last element of a module's path, if that is only its version.
	goVersion = regexp.MustCompile(`/v\d+\.`)
)

// goPreambleMax is the number of lines that may lie between the message of a panic and its first goroutine.
const goPreambleMax = 40

// goPanic parses a panic or a fatal error of Go's runtime. The first goroutine is the one that failed.
func goPanic(lines []string, i int) (Report, bool) {
	m := goMessage.FindStringSubmatch(lines[i])
	if m == nil {
		return Report{}, false
	}
	r := newReport(i, trace, process, "panic")
	switch known := goRuntimeError.FindStringSubmatch(m[1]); {
	case known != nil:
		r.what = known[1] + known[2]
	case m[2]+m[3] != "":
		r.what = generalized(m[2] + m[3])
	default:
		r.detail = m[1]
	}
	j := i + 1
	for ; !goroutine.MatchString(lineAt(lines, j)); j++ {
		if j == len(lines) || j > i+goPreambleMax {
			return r, false // fatalMessage takes the line
		}
		if m := goSignal.FindStringSubmatch(lines[j]); m != nil {
			r.what = m[1]
		}
	}
	var frames []frame
	for j++; strings.HasPrefix(lineAt(lines, j+1), "\t") && !strings.HasPrefix(lines[j], "created by "); j += 2 {
		f := goFrame(lines[j], j)
		if f.function == "panic" { // the frames so far are deferred calls, which have raised the panic again
			frames = nil
		}
		frames = append(frames, f)
	}
	r.locate(frames)
	r.to = j
	return r, true
}

// goFrame returns the frame of a call such as "example.org/raft.(*Log).commit(0xc000, {0x1, 0x2})".
func goFrame(call string, line int) frame {
	if i := strings.LastIndexByte(call, '('); i > 0 {
		call = call[:i]
	}
	call = goClosure.ReplaceAllString(withoutBrackets(call, '[', ']'), "")
	name := goVersion.ReplaceAllString(call, ".")
	return frame{line, name[strings.LastIndexByte(name, '/')+1:], goStandard.MatchString(call) || goReporting.MatchString(call)}
}
