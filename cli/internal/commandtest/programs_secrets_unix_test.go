//go:build unix

package commandtest

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/cli/internal/site"
)

func TestLogOfAProgramIsMasked(t *testing.T) {
	t.Parallel()
	script := clitest.Write(t, "node.sh", "echo PASSWORD=MadeUp-logged >&2; echo password=MadeUp-stray; read -r line; read -r line\n")
	public := t.TempDir()
	r, runs := torture(t, "run --nodes 1 --workload unique-ids", "--bin", "sh "+script, "--junit", public+"/j.xml", "--summary", public+"/s.md")
	r.Want(t, clitest.ExitInvalid, "PASSWORD=***", "password=***")
	copied := filepath.Join(public, "copy")
	clitest.Run(t, "share", runs, copied).Want(t, clitest.ExitValid)
	if found := clitest.PasswordsIn(t, public); found != nil || clitest.MadeUp.MatchString(r.String()) {
		t.Errorf("found %q, with the output\n%s", found, r)
	}
	found := clitest.PasswordsIn(t, runs)
	if len(found) != 1 {
		t.Fatalf("the store has %q, want only the log", found)
	}
	_, log, _ := strings.Cut(found[0], " in ")
	served := httptest.NewRecorder()
	(&site.Server{Store: runs}).ServeHTTP(served, httptest.NewRequest(http.MethodGet, "http://localhost/files"+log, nil))
	if clitest.ReadableByOthers(t, runs, log) || served.Body.String() != "PASSWORD=***\n" {
		t.Errorf("others can read %s, or serve answers with a password: %s", log, served.Body)
	}
	clitest.Run(t, "replay", clitest.OnlyRun(t, copied), "--store", t.TempDir()).Want(t, clitest.ExitInvalid)
}
