package crashlog

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

var (
	// nodePlace matches the first line of an uncaught exception. The line of the source follows, and then nodeMarker.
	nodePlace  = regexp.MustCompile(`^\S+:\d+$`)
	nodeMarker = regexp.MustCompile(`^\s*\^*$`)
	// nodeException matches the type of an error with its code, and its message. An error without a stack is in brackets.
	nodeException = regexp.MustCompile(`^\[?((?:[A-Z]\w*)?(?:[Ee]rror|Exception|Rejection)(?: \[\w+\])?)(?:: ?(.*?))?(?:\](?: \{)?)?$`)
	// nodeRejection matches the advice around the value with which a promise was rejected, if that is no error.
	nodeRejection = regexp.MustCompile(`^This error originated .* with the reason `)
	// nodeFrame matches a frame, with its function and file.
	nodeFrame = regexp.MustCompile(`^    at (?:async |new )?(?:(\S+)(?: \[as \S+\])? \()?(\S+?):\d+:\d+\)?(?: \{)?$`)
	// nodeAnonymous matches the names that V8 gives to anonymous functions.
	nodeAnonymous = regexp.MustCompile(`^$|<anonymous>$|\._on(?:Timeout|Immediate)$`)
)

const (
	// nodeMessageMax is the number of lines that the message of an error may have.
	nodeMessageMax = 20
	// nodeLinesMax is the number of lines of an uncaught exception with its fields and causes.
	nodeLinesMax = 300
)

// nodeTrace parses the report of an uncaught exception in Node.js. Since version 18, it ends with the version.
func nodeTrace(lines []string, i int) (Report, bool) {
	if i+3 >= len(lines) || !nodeMarker.MatchString(lines[i+2]) || !nodePlace.MatchString(lines[i]) {
		return Report{}, false
	}
	end := min(len(lines), i+nodeLinesMax)
	version := slices.IndexFunc(lines[i:end], func(line string) bool { return strings.HasPrefix(line, "Node.js v") })
	j := nextText(lines[:end], i+3)
	if version >= 0 {
		end = i + version
	}
	if j >= end || version < 0 && !strings.HasSuffix(lines[i+2], "^") {
		return Report{}, false
	}
	r := newReport(j, trace, process, fatalError)
	r.from, r.detail = i, lines[j] // a program may throw any value
	if m := nodeException.FindStringSubmatch(lines[j]); m != nil {
		r.what, r.detail = m[1], nodeRejection.ReplaceAllString(m[2], "")
	}
	isFrame := func(line string) bool { return strings.HasPrefix(line, "    at ") }
	if first := slices.IndexFunc(lines[r.to:min(end, r.to+nodeMessageMax)], isFrame); first >= 0 {
		if k := nextText(lines, r.to); r.detail == "" && k < r.to+first {
			r.detail, r.Message = lines[k], append(r.Message, k)
		}
		for r.to += first; isFrame(lineAt(lines, r.to)); r.to++ {
			r.addNodeFrame(lines[r.to], r.to)
		}
	} else if version < 0 && r.what == fatalError && !strings.HasPrefix(lineAt(lines, j+1), "(Use `node") {
		return Report{}, false // other programs mark a place in a file in the same way
	}
	if version >= 0 {
		r.to = end + 1
	}
	return r, true
}

// addNodeFrame locates r in the frame of line i, if that is the first of the system's own code.
func (r *Report) addNodeFrame(line string, i int) {
	m := nodeFrame.FindStringSubmatch(line)
	if m == nil || r.Frames != nil || strings.HasPrefix(m[2], "node:") {
		return
	}
	r.Frames = []int{i}
	switch function := strings.TrimPrefix(m[1], "Object."); {
	case r.what == fatalError || strings.EqualFold(r.what, "Error"): // only the message tells such errors apart
	case nodeAnonymous.MatchString(function): // the caller of a callback is often a framework
		r.file = path.Base(m[2])
	default:
		r.function = function
	}
}

// nextText returns the index of the first line from i on that is not empty, or else the number of lines.
func nextText(lines []string, i int) int {
	for i < len(lines) && strings.TrimSpace(lines[i]) == "" {
		i++
	}
	return i
}
