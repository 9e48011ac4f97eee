package crashlog

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// rubyPlace matches a frame, with its file, its line and its method. Before Ruby 3.4, a backtick opens the method's name.
const rubyPlace = "(\\S+):(\\d+):in [`'](?:(?:block|rescue|ensure)(?: \\(\\d+ levels\\))? in )*([^']+)'"

var (
	// rubyException matches the first line of an exception: its innermost frame, its message and its class.
	rubyException = regexp.MustCompile(rubyPlace + `: (?:(.*) \(([A-Z][\w:]*)\)|(unhandled exception|[A-Z][\w:]*))$`)
	rubyFrame     = regexp.MustCompile(`^\tfrom ` + rubyPlace + `$`)
	// rubyStandard matches the files of the standard library. Those of gems are in lib/ruby/gems.
	rubyStandard = regexp.MustCompile(`^<internal:|/lib(?:64)?/(?:[\w-]+/)?ruby/\d`)
)

// rubyMessageMax is the number of lines by which a message may continue, with an excerpt of the source and with suggestions.
const rubyMessageMax = 12

// rubyTrace parses an exception of Ruby. The exceptions that were being handled follow it, and do not name it.
func rubyTrace(lines []string, i int) (Report, bool) {
	r, ok := rubyLink(lines, i)
	for ok && r.scope != nothing {
		handled, follows := rubyLink(lines, r.to)
		if !follows {
			break
		}
		r.to, r.scope = handled.to, max(r.scope, handled.scope)
	}
	return r, ok
}

// rubyLink parses one exception of a chain.
func rubyLink(lines []string, i int) (Report, bool) {
	if !strings.Contains(lineAt(lines, i), ":in ") {
		return Report{}, false
	}
	m := rubyException.FindStringSubmatch(lines[i])
	if m == nil {
		return Report{}, false
	}
	r := newReport(i, trace, nothing, m[5]+m[6])
	r.detail = m[4]
	rest := lines[r.to:min(len(lines), r.to+rubyMessageMax)]
	if n := slices.IndexFunc(rest, func(line string) bool { return strings.Contains(line, ":in ") }); n >= 0 && rubyFrame.MatchString(rest[n]) {
		r.to += n
	}
	places, at := [][]string{m}, []int{i}
	for ; strings.HasPrefix(lineAt(lines, r.to), "\t"); r.to++ {
		if m := rubyFrame.FindStringSubmatch(lines[r.to]); m != nil {
			places, at = append(places, m), append(at, r.to)
		}
	}
	for k, place := range places {
		// A method in C has the file and the line of its caller.
		builtIn := k+1 < len(places) && slices.Equal(place[1:3], places[k+1][1:3])
		if builtIn || rubyStandard.MatchString(place[1]) {
			continue
		}
		if k > 0 {
			r.Frames = []int{at[k]}
		}
		switch {
		case r.what == "RuntimeError" || r.what == "StandardError": // only the message tells such errors apart
		case strings.HasPrefix(place[3], "<"): // the body of a file or a class
			r.file = path.Base(place[1])
		default:
			r.function = place[3]
		}
		break
	}
	if strings.Contains(lineAt(lines, i-1), " terminated with exception") {
		r.scope = thread
	} else if places[len(places)-1][3] == "<main>" && strings.HasPrefix(lines[i], m[0]) { // no logger has printed it
		r.scope = process
	}
	return r, true
}
