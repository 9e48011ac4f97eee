package health

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/ansi"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/logmark"
)

// LogPatterns match log lines that show a defect of a node, such as a panic or a data
// race.
var LogPatterns = []*regexp.Regexp{
	regexp.MustCompile(`\bpanic: `),
	regexp.MustCompile(`\bfatal error: `),
	regexp.MustCompile(`\bDATA RACE\b`),
	regexp.MustCompile(`(?i)\bassertion failed\b`),
	regexp.MustCompile(`(?i)\bcorrupt`),
}

// logLineMax is the number of bytes of a log line that are searched. The rest of a
// longer line is skipped.
const logLineMax = 64 << 10

// MatchLogs searches the log of a node, which it reads from r, for lines that match one
// of the patterns. It returns an anomaly for each of the first CasesMax matching lines,
// and the number of all matching lines. err is not nil if r could not be read to its end.
// Lines that torture has marked as excused by a fault do not count.
func MatchLogs(node string, r io.Reader, patterns []*regexp.Regexp) (found []checker.Anomaly, matched int, err error) {
	in := bufio.NewReaderSize(r, logLineMax)
	for n := 1; ; n++ {
		line, err := in.ReadSlice('\n')
		line = bytes.TrimRight(line, "\r\n") // so that $ matches
		for _, p := range patterns {
			at := p.FindIndex(line)
			if at == nil || logmark.Excused(line) {
				continue
			}
			if matched++; len(found) < checker.CasesMax {
				shown := excerpt(line, at[0], at[1])
				var facts fact.Builder
				facts.Add(fact.Nodes.Are(node))
				facts.Add(fact.Logged.Is(fact.LogLine{Number: n, Text: shown}))
				found = append(found, checker.Anomaly{Kind: "log-pattern", Key: node, Why: fmt.Sprintf("%s, line %d of its log: %s", node, n, shown), Facts: facts.Map})
			}
			break
		}
		for errors.Is(err, bufio.ErrBufferFull) { // the rest of a very long line
			_, err = in.ReadSlice('\n')
		}
		if errors.Is(err, io.EOF) {
			return found, matched, nil
		}
		if err != nil {
			return found, matched, fmt.Errorf("log of %s, line %d: %w", node, n, err)
		}
	}
}

// excerpt returns the part of a line that an anomaly quotes, without colours. It has the beginning
// of line[from:to].
func excerpt(line []byte, from, to int) string {
	const length, before = 300, 100
	from, to = len(ansi.Strip(line[:from])), len(ansi.Strip(line[:to]))
	line = ansi.Strip(line)
	from = min(from, len(line)) // the match may begin within a control sequence
	omitted := ""
	if to > length && from > before {
		line, omitted = line[from-before:], "…"
	}
	return omitted + string(bytes.ToValidUTF8(bytes.TrimSpace(line[:min(len(line), length)]), []byte("?")))
}

// Logs returns a checker that reports the log lines found by MatchLogs. The verdict is
// Invalid if there are any. The checker ignores the history, which does not contain the
// logs.
//
// The parameter read is the number of logs that could be searched, and nodes is the
// number of nodes. truncated is the number of matching lines that are not in found.
func Logs(read, nodes int, found []checker.Anomaly, truncated int) checker.Checker {
	return checker.Func(func(context.Context, histories.History) checker.Result {
		f := checker.Find(declareLogs())
		if read > 0 {
			f.Looked(logsOf(read))
		}
		if read < nodes {
			f.Skipped(logsOf(nodes-read) + ": missing or not readable")
		}
		for _, a := range found {
			f.Add(a)
		}
		f.Stats["lines"] = len(found) + truncated
		f.Omit("log-pattern", truncated)
		return f.Result()
	})
}

func declareLogs() checker.Declaration {
	return checker.Declaration{
		Name:  "logs",
		Doc:   "no node's log reports a panic, a data race, a failed assertion or corruption",
		Kinds: kinds.Names("logs"),
	}
}

// logsOf returns "the logs of n nodes", in the singular if n is 1.
func logsOf(n int) string {
	if n == 1 {
		return "the log of 1 node"
	}
	return fmt.Sprintf("the logs of %d nodes", n)
}
