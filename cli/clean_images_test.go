package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// The engine is scripted, since these commands would remove a developer's images from a real one.
func TestCleanBuiltImages(t *testing.T) {
	t.Parallel()
	short.Skip(t, "details of commands")
	for _, test := range []struct {
		command string
		inUse   bool
		exit    int
		says    string
		removes bool
	}{
		{command: "clean", says: "built      torture-b:1 (" + plural.Bytes(25e6) + ")\n"},
		{command: "clean --json", says: "25000000"},
		{command: "clean nosuch", exit: exitUsage, says: "there is no run"},
		{command: "clean --all --images", exit: exitUsage, says: "cannot be combined"},
		{command: "clean --images", says: "removed    torture-b:1 (", removes: true},
		{command: "clean --images", inUse: true, exit: exitFailed, says: "image torture-a:1 is in use", removes: true},
		{command: "clean --all", says: "2 images", removes: true},
	} {
		t.Run(test.command, func(t *testing.T) {
			t.Parallel()
			host, removed := engineWithBuiltImages(t, test.inUse)
			clitest.Start(t, clitest.Self(t), []string{"DOCKER_HOST=" + host}, strings.Fields(test.command)...).Wait(t).Want(t, test.exit, test.says)
			if removed.Load() != test.removes {
				t.Errorf("an image was removed: %t, want %t", removed.Load(), test.removes)
			}
		})
	}
}

// engineWithBuiltImages serves two built images. inUse applies to the first.
func engineWithBuiltImages(t *testing.T, inUse bool) (host string, removed *atomic.Bool) {
	removed = new(atomic.Bool)
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer := `[]`
		switch p := r.URL.Path; {
		case r.Method == http.MethodDelete && inUse && path.Base(p) == "torture-a:1":
			w.WriteHeader(http.StatusConflict)
		case r.Method == http.MethodDelete:
			removed.Store(true)
		case path.Base(p) == "version":
			answer = `{"Os":"linux","Version":"99","ApiVersion":"1.41"}`
		case path.Base(p) == "volumes":
			answer = `{}`
		case strings.HasSuffix(p, "/images/json"):
			answer = `[{"Id":"a","Labels":{"torture.recipe":"torture-a:1"}},{"Id":"b","Size":25000000,"Labels":{"torture.recipe":"torture-b:1"}}]`
		case strings.Contains(p, "/images/"):
			answer = `{"Comment":"built by torture from a recipe","RepoTags":["torture-` + path.Base(path.Dir(p)) + `:1"]}`
		}
		fmt.Fprint(w, answer)
	}))
	t.Cleanup(engine.Close)
	return "tcp://" + engine.Listener.Addr().String(), removed
}
