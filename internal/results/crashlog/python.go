package crashlog

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

const (
	pythonHeading = "Traceback (most recent call last):"
	pythonCause   = "The above exception was the direct cause of the following exception:"
	pythonContext = "During handling of the above exception, another exception occurred:"
)

var (
	pythonFrame     = regexp.MustCompile(`^[\s|]*File "(.+)", line \d+,? in (\S+)`)
	pythonException = regexp.MustCompile(`^(?:  \| )?([A-Za-z_][\w.<>]*)(?:: (.*)|:?$)`)
	// pythonThread matches the line above the traceback that has ended a thread, a child process or a task.
	pythonThread = regexp.MustCompile(`^Exception in thread |^Process \S+:$|^Unhandled exception in thread|^future: <Task finished`)
	// pythonOutermost matches the first frame of the main thread.
	pythonOutermost = regexp.MustCompile(` in (?:<module>|_run_module_as_main)$`)
	// pythonStandard matches the files of the standard library, unless pythonPackage matches too.
	pythonStandard = regexp.MustCompile(`^<|/lib(?:64)?/(?:python|pypy)[\d.]+/`)
	pythonPackage  = regexp.MustCompile(`/(?:site|dist)-packages/`)
	// pythonMargin matches the start of a line of a group's member.
	pythonMargin = regexp.MustCompile(`^ +\| ?`)
)

// pythonMessageMax is the number of lines without indentation by which the message of an exception may continue.
const pythonMessageMax = 10

// pythonTraceback parses a chain of tracebacks. The last exception names it, or else the root of that
// exception's explicit causes. An exception that was merely being handled does not. The first member of a group stands for the group.
func pythonTraceback(lines []string, i int) (Report, bool) {
	r, ok := pythonLink(lines, i)
	if !ok {
		return r, false
	}
	for {
		link := lineAt(lines, r.to+1)
		next, ok := pythonLink(lines, r.to+3) // empty lines surround the link
		if !ok || link != pythonCause && link != pythonContext {
			break
		}
		if link == pythonContext {
			r = next
		} else if r.function == "" {
			r.function, r.Frames = next.function, next.Frames
		}
		r.from, r.to = i, next.to
	}
	after := r.Message[0] + 1
	if pythonThread.MatchString(lineAt(lines, i-1)) {
		r.scope, r.Message = thread, slices.Insert(r.Message, 0, i-1)
	}
	start, member := pythonMember(lines[after:r.to])
	if first, ok := pythonTraceback(member, 0); ok {
		r.what, r.detail, r.Message = first.what, first.detail, append(r.Message, after+start+first.Message[0])
		if first.function != "" {
			r.function, r.Frames = first.function, []int{after + start + first.Frames[0]}
		}
	}
	return r, true
}

// pythonMember returns the lines of the first member of a group without their margin, and the index of the first of them.
// If that member is a group, its own first member counts. The argument is the lines after the message of any exception.
func pythonMember(lines []string) (start int, member []string) {
	for i, line := range lines {
		switch border := strings.TrimSpace(line); {
		case strings.HasPrefix(border, "+-+-"):
			start, member = i+1, nil
		case strings.HasPrefix(border, "+--"):
			return start, member
		case start > 0:
			member = append(member, pythonMargin.ReplaceAllString(line, ""))
		}
	}
	return 0, nil
}

// pythonLink parses one traceback of a chain.
func pythonLink(lines []string, i int) (Report, bool) {
	if !strings.HasSuffix(lineAt(lines, i), pythonHeading) {
		return Report{}, false
	}
	var frames []frame
	for j, stray := i+1, 0; j < len(lines) && stray <= strayMax && !strings.HasSuffix(lines[j], pythonHeading); j++ {
		m := pythonException.FindStringSubmatch(lines[j])
		switch f, isFrame := parsePythonFrame(lines[j], j); {
		case isFrame:
			frames = append(frames, f)
		case m != nil:
			r := newReport(j, trace, nothing, pythonType(m[1]))
			r.from, r.detail = i, m[2]
			r.to = pythonMessageEnd(lines, r.to, len(frames) > 0 && pythonOutermost.MatchString(lines[frames[0].line]))
			slices.Reverse(frames)
			r.locate(frames)
			return r, true
		case !strings.HasPrefix(lines[j], " "): // of another thread
			stray++
		}
	}
	return Report{}, false
}

// pythonMessageEnd returns the index after the message of an exception, whose first line precedes lines[from].
//
// Drivers of databases add lines without indentation, which look like any other output. These belong to the message if
// the chain continues after them. They also do if they end the log, and the exception has unwound the whole stack.
func pythonMessageEnd(lines []string, from int, unwound bool) int {
	for isIndented(lineAt(lines, from)) { // the members of a group are indented too
		from++
	}
	for i := from; i <= min(from+pythonMessageMax, len(lines)); i++ {
		switch line, next := lineAt(lines, i), lineAt(lines, i+1); {
		case i == len(lines) && unwound, line == "" && (next == pythonCause || next == pythonContext):
			return i
		case strings.HasSuffix(line, pythonHeading), timestamped.MatchString(line), parseEntry(line).level != noLevel:
			return from
		}
	}
	return from
}

// pythonType returns the name of an exception without its module, unless the name says nothing alone, as in struct.error.
func pythonType(qualified string) string {
	name := qualified[strings.LastIndexByte(qualified, '.')+1:]
	if name == "" || name == "Error" || unicode.IsLower(rune(name[0])) {
		return qualified
	}
	return name
}

func parsePythonFrame(line string, i int) (frame, bool) {
	m := pythonFrame.FindStringSubmatch(line)
	if m == nil {
		return frame{}, false
	}
	file, function := m[1], m[2]
	switch {
	case function == "<module>":
		function = path.Base(file)
	case strings.HasPrefix(function, "<"): // a lambda or a comprehension
		function = ""
	case strings.HasPrefix(function, "__") && strings.HasSuffix(function, "__"): // most classes have such a method
		function = strings.TrimSuffix(path.Base(file), ".py") + "." + function
	}
	return frame{i, function, pythonStandard.MatchString(file) && !pythonPackage.MatchString(file)}, true
}

// pythonFault parses the report of the module faulthandler, which lists the innermost frame first.
func pythonFault(lines []string, i int) (Report, bool) {
	text, ok := strings.CutPrefix(lines[i], "Fatal Python error: ")
	if !ok {
		return Report{}, false
	}
	r := newReport(i, trace, process, cmp.Or(signalNamed(text), fatalError))
	if signalNamed(text) == "" {
		r.detail = text
	}
	var frames []frame
	for current := false; r.to < len(lines); r.to++ {
		line := lines[r.to]
		if f, ok := parsePythonFrame(line, r.to); ok && current {
			frames = append(frames, f)
		} else if strings.HasSuffix(line, "(most recent call first):") {
			current = !strings.HasPrefix(line, "Thread ")
		} else if line != "" && line[0] != ' ' && !strings.HasPrefix(line, "Python runtime state") {
			break
		}
	}
	r.locate(frames)
	return r, true
}
