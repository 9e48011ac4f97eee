package report

import (
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/secret"
)

// nodeLog is the end of a node's log.
type nodeLog struct {
	Node, Text string
	Cut        bool // the log has more text before
}

const (
	logLines = 200
	logBytes = 64 << 10
)

// readLogs returns the ends of the nodes' logs in a run's directory, without the secrets. If a log
// cannot be read, its text is the error.
func readLogs(dir string, secrets *secret.Set) []nodeLog {
	if dir == "" {
		return nil
	}
	d := store.Dir(dir)
	nodes, err := d.Nodes()
	if err != nil {
		return nil // there are no nodes, or they cannot be listed
	}
	var logs []nodeLog
	for _, n := range nodes {
		text, cut, err := tail(d, n, secrets)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			text = "this log cannot be read: " + err.Error()
		}
		logs = append(logs, nodeLog{plain(n), text, cut})
	}
	slices.SortFunc(logs, func(a, b nodeLog) int { return natural(a.Node, b.Node) })
	return logs
}

// tail returns the last logLines lines of a node's log, or fewer if they exceed logBytes
// bytes. cut reports whether there is more text before.
func tail(d store.Dir, node string, secrets *secret.Set) (text string, cut bool, err error) {
	f, err := d.OpenNode(node, store.NodeLogName)
	if err != nil {
		return "", false, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", false, err
	}
	start := max(0, info.Size()-logBytes)
	b, err := io.ReadAll(io.NewSectionReader(f, start, logBytes))
	if err != nil {
		return "", false, err
	}
	lines := strings.Split(strings.TrimSuffix(string(b), "\n"), "\n")
	if start > 0 && len(lines) > 1 {
		lines = lines[1:] // this line may be incomplete
	}
	if n := len(lines) - logLines; n > 0 {
		lines, start = lines[n:], 1
	}
	for i, l := range lines {
		lines[i] = plain(clip(secrets.Log(strings.TrimSuffix(l, "\r")), 2000))
	}
	return strings.Join(lines, "\n"), start > 0, nil
}
