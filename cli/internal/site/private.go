package site

import (
	"io"
	"path"
	"path/filepath"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/real/realsystem"
	"github.com/torture-harness/torture/internal/real/runlog"
)

// Any user of the machine can reach the server. So it does not pass on the secrets of a real system's run.

// isPrivate reports whether a path within the store is that of a declaration, a file or a disk of a real system.
func isPrivate(name string) bool {
	_, inRun, _ := strings.Cut(name, "/")
	return realsystem.IsPrivate(inRun)
}

// maskedLog returns the content of the file f of the store without secrets. ok is false unless f is a log of a real system.
func (s *Server) maskedLog(name string, f io.Reader) (text string, ok bool, err error) {
	if path.Base(name) != store.NodeLogName && path.Ext(name) != ".log" {
		return "", false, nil
	}
	run, _, _ := strings.Cut(name, "/")
	secrets := realsystem.SecretsIn(filepath.Join(s.Store, run))
	if secrets == nil {
		return "", false, nil
	}
	content, err := io.ReadAll(io.LimitReader(f, 2*runlog.Limit))
	return secrets.Text(string(content)), true, err
}
