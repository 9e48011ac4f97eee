package conduct

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/run"
)

// nodeLogs searches the nodes' logs for the target's patterns of fatal errors. It reads
// the files itself, since checkers read no files. Simulated nodes have no logs.
func nodeLogs(dir string, tr *run.Trial) checker.Checker {
	patterns, err := tr.Target.LogPatterns()
	if len(patterns) == 0 && err == nil { // a system without patterns
		return health.Logs(0, 0, nil, 0)
	}
	var found []checker.Anomaly
	read, more := 0, 0
	for _, n := range tr.Nodes {
		if err != nil {
			break
		}
		var f *os.File
		if f, err = store.Dir(dir).OpenNode(n, store.NodeLogName); errors.Is(err, fs.ErrNotExist) {
			err = nil
			continue
		} else if err != nil {
			break
		}
		var lines []checker.Anomaly
		var matched int
		lines, matched, err = health.MatchLogs(n, f, patterns)
		f.Close()
		if err == nil {
			read++
		}
		found, more = append(found, lines...), more+matched-len(lines)
	}
	if err != nil && len(found) == 0 {
		return checker.Func(func(context.Context, histories.History) checker.Result {
			return checker.Result{Checker: "logs", Why: fmt.Sprintf("a node's log cannot be read: %v", err)}
		})
	}
	nodes := len(tr.Nodes)
	if tr.Place.InProcess() {
		nodes = read
	}
	return health.Logs(read, nodes, found, more)
}
