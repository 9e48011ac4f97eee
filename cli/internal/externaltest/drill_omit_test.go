//go:build unix

package externaltest

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

// No name or position shows that the marker is a secret. It is short, so that no cut or line break hides it from the search.
var marker = regexp.MustCompile(`Z\.9q`)

func TestPassedOnFilesOmitTheCommandsOfADrill(t *testing.T) {
	short.Skip(t, "runs in real time")
	t.Parallel()
	depot := strangertest.DepotExecutable(t)
	const tell = `echo Z.9q "it's Z.9q" >&2; echo 'Z.9q \ "Z.9q"'`
	run, hunt := []string{"run"}, []string{"hunt", "--seeds", "1", "--keep-going", "--clients", "4"}
	for name, c := range map[string]struct {
		command      []string
		defect, rest string
		code         int
	}{
		"valid":        {run, "", "", clitest.ExitValid},
		"invalid":      {run, "dropped-adds", "\n: Z.9q", clitest.ExitInvalid},
		"failed":       {run, "", "; exit 3", clitest.ExitFailed},
		"invalid hunt": {hunt, "dropped-adds", "", clitest.ExitInvalid},
		"failed hunt":  {hunt, "", "; exit 3", clitest.ExitFailed},
	} {
		t.Run(name, func(t *testing.T) {
			d, runs, public := clitest.DepotAt(t, depot, c.defect), t.TempDir(), t.TempDir()
			copied := filepath.Join(public, "copy")
			reporting := func(name string, args ...string) clitest.Result {
				return clitest.Run(t, append(args, "--junit", filepath.Join(public, name+".xml"), "--summary", filepath.Join(public, name+".md"))...)
			}
			flags := drillFlags(tell+c.rest, "", "--heal="+tell+c.rest, "--interval", "100ms", "--at", d.Address, "--client", d.Client, "--store", runs, "--time-limit", "1s", "--rate", "300")
			reporting("drill", slices.Concat(c.command, flags)...).Want(t, c.code, "Z.9q")
			clitest.Run(t, "share", runs, copied).Want(t, clitest.ExitValid)
			if c.command[0] == "hunt" {
				reporting("merge", "merge", huntIn(t, runs), "--html", filepath.Join(public, "merge.html")).Want(t, c.code)
				clitest.Run(t, "merge", huntIn(t, copied)).Want(t, c.code)
			}
			manifests, _ := filepath.Glob(filepath.Join(runs, "*", store.ManifestName))
			if len(manifests) != 1 {
				t.Fatalf("the store has the runs %v", manifests)
			}
			original := filepath.Dir(manifests[0])
			checked := reporting("check", "check", original)
			reporting("file", "check", filepath.Join(original, store.HistoryName), "--store", runs)
			clitest.Run(t, "share", runs, filepath.Join(public, "checked")).Want(t, clitest.ExitValid)
			if found := clitest.MatchesIn(t, public, marker); found != nil {
				t.Errorf("found %q", found)
			}
			clitest.Run(t, "check", filepath.Join(copied, filepath.Base(original))).Want(t, checked.Code, "--fault '<omitted>'")
			page := clitest.Read(t, original, store.ReportName)
			if _, bugReport, _ := strings.Cut(page, "Found with torture"); marker.MatchString(strings.Split(bugReport, "</")[0]) {
				t.Error("the bug report in the user's own page has a command")
			}
			if !marker.MatchString(clitest.Read(t, original, store.HistoryName)) {
				t.Error("the user's own history lacks the commands")
			}
		})
	}
}

// huntIn returns the folder of the only hunt in a store.
func huntIn(t *testing.T, runs string) string {
	folders, _ := filepath.Glob(filepath.Join(runs, store.HuntsName, "*"))
	if len(folders) != 1 {
		t.Fatalf("the store has the hunts %v", folders)
	}
	return folders[0]
}

func TestRefusedCommandIsOmitted(t *testing.T) {
	public := t.TempDir()
	clitest.Run(t, "run", "--at", "127.0.0.1:1", "--client", "true", "--fault", "'Z.9q' now", "--junit", public+"/j.xml", "--summary", public+"/s.md").Want(t, clitest.ExitUsage, "Z.9q is not found")
	if found := clitest.MatchesIn(t, public, marker); found != nil {
		t.Errorf("found %q", found)
	}
}
