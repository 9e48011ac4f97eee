package cli

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/short"
)

// engineWithoutImages starts an engine for machines of this architecture that refuses
// every image.
func engineWithoutImages(t *testing.T, arch string) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		switch w.Header().Set("Api-Version", "1.41"); {
		case strings.HasSuffix(r.URL.Path, "/_ping"):
		case strings.HasSuffix(r.URL.Path, "/version"):
			fmt.Fprintf(w, `{"Version":"99","ApiVersion":"1.41","Os":"linux","Arch":%q}`, arch)
		case strings.HasSuffix(r.URL.Path, "/images/create"):
			http.Error(w, `{"message":"no room\nfor it"}`, http.StatusInternalServerError)
		default:
			http.Error(w, `{"message":"not here"}`, http.StatusNotFound)
		}
	}))
	t.Cleanup(server.Close)
	t.Setenv("DOCKER_HOST", "tcp://"+server.Listener.Addr().String())
}

// If an engine answers but has no image for torture, --world auto uses the simulator
// and prints the reason in one line. --world docker fails with this reason before it
// creates a run.
func TestNoImage(t *testing.T) {
	short.Skip(t, "the start of containers")
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	other := map[string]string{"amd64": "arm64"}[runtime.GOARCH]
	if other == "" {
		other = "amd64"
	}
	for arch, reason := range map[string]string{other: "the docker engine's machine is " + other, runtime.GOARCH: "cannot import an image"} {
		if runtime.GOOS != "linux" {
			reason = "not a linux program"
		}
		engineWithoutImages(t, arch)
		store := t.TempDir()
		d := do(t, "run", "total", "--world", "docker", "--binary", self, "--store", store)
		d.Want(t, exitFailed, reason)
		if left, _ := os.ReadDir(store); len(left) > 0 || !strings.HasPrefix(d.Stderr, "torture failed: the docker engine at ") || d.Stdout != "" {
			t.Errorf("left %v and said\n%s", left, d)
		}
		d = do(t, "run", "total", "--binary", self, "--seed", "1", "--nemesis", "none", "--time-limit", "2s", "--store", store)
		d.Want(t, exitValid, reason, "total in the simulator, seed 1")
		if first, _, _ := strings.Cut(d.Stderr, "\n"); !strings.HasPrefix(first, "in the simulator, since the docker engine at ") || !strings.Contains(first, reason) {
			t.Errorf("the first line does not say why: %s", first)
		}
	}
}
