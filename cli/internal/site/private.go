package site

import (
	"cmp"
	"errors"
	"io"
	"path"
	"path/filepath"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/runfile"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/internal/system/envsecret"
)

// Only on Linux can the server tell who connects, and a forwarded port hides that too. So it does not pass on the secrets of a run.

// isPrivate reports whether a path within the store may have secrets that the server cannot mask: those of a declaration,
// a mounted file, a disk, or a run in a temporary folder. It ignores case, as some file systems do.
func isPrivate(name string) bool {
	_, inRun, _ := strings.Cut(strings.ToLower(name), "/")
	return runfile.IsOfSystem(inRun) || strings.Contains("/"+inRun, "/.")
}

// maskedLog returns the content of the file f of the store without secrets. ok is false unless f is a log.
func (s *Server) maskedLog(name string, f io.Reader) (text string, ok bool, err error) {
	base := strings.ToLower(path.Base(name))
	if base != store.NodeLogName && path.Ext(base) != ".log" {
		return "", false, nil
	}
	run, _, _ := strings.Cut(name, "/")
	_, undeclared := s.stat(run + "/" + store.SystemName)
	secrets := realsystem.SecretsIn(filepath.Join(s.Store, run))
	if undeclared == nil && secrets == nil {
		return "", true, errors.New("this log may have secrets, and the run's " + store.SystemName + " cannot be read. Open the log in the run's directory")
	}
	content, err := io.ReadAll(io.LimitReader(f, 2*runlog.Limit))
	return cmp.Or(secrets, envsecret.Set()).Log(string(content)), true, err
}
