package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/docker"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// Without arguments, clean lists the runs under way and all leftovers, and removes
// nothing. For an unknown run it fails.
func TestCleanAsks(t *testing.T) {
	t.Parallel()
	short.Skip(t, "the questions of a terminal")
	var removed atomic.Int32
	var isClean atomic.Bool
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer, left := `[]`, !isClean.Load()
		switch {
		case r.Method == http.MethodDelete:
			removed.Add(1)
		case strings.HasSuffix(r.URL.Path, "/version"):
			answer = `{"Os":"linux","Version":"99","ApiVersion":"1.41"}`
		case strings.HasSuffix(r.URL.Path, "/volumes"):
			answer = `{}`
		case left && strings.HasSuffix(r.URL.Path, "/images/json"):
			answer = `[{"Id":"new","RepoTags":["torture:new"]},{"Id":"old","RepoTags":["torture:old"]}]`
		case left && strings.Contains(r.URL.Path, "/images/"):
			answer = `{"Comment":"made by torture"}`
		case left && strings.HasSuffix(r.URL.Path, "/containers/json") && !strings.Contains(r.URL.RawQuery, "torture.run%3D"):
			answer = `[{"Id":"1","Names":["/somebodys-n1"]},
				{"Id":"2","Names":["/busy-n1"],"State":"running","Labels":{"torture.run":"busy","torture.role":"node"}},
				{"Id":"3","Names":["/busy-lifeline"],"State":"running","ImageID":"new","Labels":{"torture.run":"busy","torture.role":"lifeline"}},
				{"Id":"4","Names":["/dead-lifeline"],"State":"exited","Labels":{"torture.run":"dead","torture.role":"lifeline"}},
				{"Id":"5","Names":["/former-n1"],"State":"running","Labels":{"torture.run":"former","torture.role":"node"}}]`
		}
		fmt.Fprint(w, answer)
	}))
	defer engine.Close()
	do := func(t *testing.T, args ...string) clitest.Result {
		return clitest.Start(t, clitest.Self(t), []string{"DOCKER_HOST=tcp://" + engine.Listener.Addr().String()}, args...).Wait(t)
	}
	d := do(t, "clean")
	d.Want(t, exitValid, "under way  busy\n", "container  dead-lifeline\ncontainer  former-n1\ncontainer  somebodys-n1\n",
		"former: started by another version of torture", "nothing removed", "torture clean --all")
	if strings.Contains(d.Stdout, "busy-n1") || strings.Contains(d.Stdout, "torture:new") || !strings.Contains(d.Stdout, "image      torture:old\n") {
		t.Errorf("want the leftovers without what a run under way has:\n%s", d)
	}
	if r := clitest.Decode[docker.Report](t, do(t, "clean", "--json")); len(r.Containers) != 3 || len(r.UnderWay) != 1 || len(r.Unclear) != 1 {
		t.Errorf("%+v", r)
	}
	do(t, "clean", "nosuch", "--store", t.TempDir()).Want(t, exitUsage, "there is no run nosuch")
	runs := t.TempDir()
	clitest.Put(t, filepath.Join(runs, "run-0", "run.json"), "{}")
	do(t, "clean", "run-0", "--store", runs).Want(t, exitValid, "removed 0 containers")
	if n := removed.Load(); n > 0 {
		t.Errorf("%d things were removed", n)
	}
	isClean.Store(true)
	do(t, "clean").Want(t, exitValid, "no runs under way, and no leftovers")
}
