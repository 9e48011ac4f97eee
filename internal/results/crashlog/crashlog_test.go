package crashlog

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
)

// linesOf returns the log of a transcript, in which a dot stands for an empty line, and a bar may protect a line's start.
func linesOf(input string) (lines []string) {
	for line := range strings.SplitSeq(input, "\n") {
		if line == "." {
			line = ""
		}
		lines = append(lines, strings.TrimPrefix(line, "|"))
	}
	return lines
}

func TestTranscripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			lines, code := linesOf(d.Input), 0
			if d.Cmd == "errors" {
				return namesOfErrors(lines)
			}
			d.MaybeScanArgs(t, "exit", &code)
			find := map[string]func([]string) (Report, bool){
				"cause":      func(lines []string) (Report, bool) { return Cause(lines, code) },
				"uncaught":   Uncaught,
				"last-error": LastError,
			}[d.Cmd]
			for cut := range lines { // a log may begin and end anywhere
				quoted(find, lines[cut:])
				quoted(find, lines[:cut])
			}
			return quoted(find, lines)
		})
	})
}

// namesOfErrors returns the line and the name of each error.
func namesOfErrors(lines []string) (text string) {
	for _, r := range Errors(lines) {
		text += fmt.Sprintf("%d: %s\n", r.Message[len(r.Message)-1]+1, r.Name())
	}
	return text
}

// quoted returns the name and the lines of the report that find returns.
func quoted(find func([]string) (Report, bool), lines []string) string {
	r, ok := find(lines)
	if !ok {
		return "none"
	}
	text := r.Name() + "\n"
	for _, i := range slices.Concat(r.Message, r.Frames) {
		text += fmt.Sprintf("  %.110s\n", strings.TrimSpace(lines[i]))
	}
	return text
}

func FuzzReports(f *testing.F) {
	f.Add("panic: x\n\ngoroutine 1 [running]:\nmain.f()\n\ta.go:1\nTraceback (most recent call last):\n  File \"a\", line 1, in f\nE: x\n#0 0x1 in f+1", 134)
	f.Add("a.js:1\nf()\n^\n\nError: \nx\n    at f (a.js:1:1)\nNode.js v20\na.rb:1:in `f': x (E)\n\tfrom a.rb:2:in `<main>'", 1)
	f.Add("Traceback (most recent call last):\n  | G: x\n  +-+- 1\n    | Traceback (most recent call last):\n    | E: x\n    +--", 1)
	f.Fuzz(func(t *testing.T, log string, code int) {
		lines := strings.Split(log, "\n")
		quoted(func(lines []string) (Report, bool) { return Cause(lines, code) }, lines)
		quoted(Uncaught, lines)
		quoted(LastError, lines)
		namesOfErrors(lines)
	})
}

// A parser that reads to the end of the log from each of its lines would take minutes.
func TestRepeatedLinesTakeLinearTime(t *testing.T) {
	for _, line := range []string{"  " + pythonHeading, "corrupted size vs. prev_size", "panic: x", "#0 0x1 in f+1", "a.BadError: x"} {
		start := time.Now()
		r, _ := Cause(slices.Repeat([]string{line}, 20_000), 134)
		if took, quoted := time.Since(start), len(r.Message)+len(r.Frames); took > time.Minute || quoted > 3 {
			t.Errorf("%q: %d lines are quoted after %v", line, quoted, took)
		}
	}
}
