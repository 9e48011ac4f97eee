package conduct

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"regexp"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/system/envsecret"
)

// nodeLogs searches the nodes' logs for the patterns of fatal errors. It reads the files itself,
// since checkers read no files. Simulated nodes have no logs to search.
func nodeLogs(dir string, tr *run.Trial, h histories.History) checker.Checker {
	var found []checker.Anomaly
	var unreadable error
	due, read, more := 0, 0, 0
	for _, n := range tr.Nodes {
		patterns, err := tr.LogPatterns(n)
		if len(patterns) == 0 && err == nil {
			continue
		}
		if due++; err == nil {
			var lines []checker.Anomaly
			var matched int
			lines, matched, err = searchLog(dir, n, patterns)
			dateLines(lines, n, h)
			found, more = append(found, lines...), more+matched-len(lines)
		}
		if err == nil {
			read++
		} else if unreadable == nil && !errors.Is(err, fs.ErrNotExist) {
			unreadable = err
		}
	}
	if unreadable != nil && len(found) == 0 {
		return checker.Func(func(context.Context, histories.History) checker.Result {
			return checker.Result{Checker: "logs", Why: fmt.Sprintf("a node's log cannot be read: %v", unreadable)}
		})
	}
	if tr.Place.InProcess() {
		due = read
	}
	return health.Logs(read, due, found, more)
}

// searchLog returns the results of health.MatchLogs for the log of a node. The lines are matched before they are masked.
func searchLog(dir, node string, patterns []*regexp.Regexp) (found []checker.Anomaly, matched int, err error) {
	f, err := store.Dir(dir).OpenNode(node, store.NodeLogName)
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	found, matched, err = health.MatchLogs(node, f, patterns)
	secrets := envsecret.Set()
	for i, a := range found {
		found[i].Why = secrets.Log(a.Why)
		for name, value := range a.Facts {
			a.Facts[name] = secrets.Strings(value, secrets.Log)
		}
	}
	return found, matched, err
}

// dateLines gives each anomaly of a node's log the record of its line, so that reports can name the
// faults in force. The records are in the order of the lines. Lines after the end of the history
// have none, nor do those of torture's own nodes.
func dateLines(lines []checker.Anomaly, node string, h histories.History) {
	for i := 0; i < h.Len() && len(lines) > 0; i++ {
		if h.F(i) == histories.LoggedRecord && h.Process(i) == histories.Named(node) {
			lines[0].Ops, lines = []int{i}, lines[1:]
		}
	}
}
