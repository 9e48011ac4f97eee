package trust

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

const imageID = "sha256:0123456789abcdef"

// builtin returns a built-in system whose command has the value of its flag size.
func builtin() targets.Catalogue {
	declare := func(size string) system.System {
		return system.System{Name: "db", Client: &system.Program{Command: "client", Dir: "/"}, Nodes: []system.Node{{
			Name: "n1", Role: "db", Port: 1, Image: system.Image{Ref: "db:1"}, Command: []string{"db", size},
			Files: []system.File{{Path: "/conf", Content: "mine"}}, Events: map[string]string{"snapshot": "saved"},
		}}}
	}
	t := targets.OfSystem(declare(""))
	t.Flags = []targets.Flag{targets.Enum("size", "size", "1", "2")}
	t.System = func(p targets.Params) system.System { return declare(p.Options.Flag("size")) }
	return targets.Catalogue{t}
}

// trial returns a trial of the built-in system with a recorded image, after a change.
func trial(t *testing.T, size string, change func(*system.Node)) *run.Trial {
	t.Helper()
	target := builtin()[0].Amended(func(s *system.System) {
		s.Nodes[0].Image.ID = imageID
		change(&s.Nodes[0])
	})
	place := run.Simulator()
	place.Name, place.Exact = "docker", false
	tr, err := run.NewTrial(target, store.Manifest{World: place.Name, Flags: map[string]string{"size": size}}, nil, place)
	if err != nil {
		t.Fatal(err)
	}
	return tr
}

func stored(t *testing.T, tr *run.Trial) Request {
	t.Helper()
	r, err := Stored(builtin(), tr)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func unchanged(*system.Node) {}

func TestBuiltInSystemNeedsNoTrust(t *testing.T) {
	t.Setenv(EnvState, t.TempDir())
	older := func(n *system.Node) { n.Events = nil }
	for _, tr := range []*run.Trial{trial(t, "1", unchanged), trial(t, "2", older)} {
		if r := stored(t, tr); !r.Trusted() {
			t.Errorf("it asks for %q", r.Lines())
		}
		if tr.System.Nodes[0].Image.ID != "" || tr.Target.System(tr.Params()).Nodes[0].Image.ID != "" {
			t.Error("a stranger's run chooses the ID of the image")
		}
	}
}

func TestChangedBuiltInSystemNeedsTrust(t *testing.T) {
	t.Setenv(EnvState, t.TempDir())
	for shown, change := range map[string]func(*system.Node){
		`"ref":"other"`:        func(n *system.Node) { n.Image.Ref = "other" },
		"command: sh -c 'a&b'": func(n *system.Node) { n.Command = []string{"sh", "-c", "a&b"} },
		`"path":"/conf"`:       func(n *system.Node) { n.Files[0].Content = "theirs" },
		"DB_PASSWORD=***":      func(n *system.Node) { n.Env = []string{"DB_PASSWORD=Zq81vKp02x"} },
		`"exec":["probe"]`:     func(n *system.Node) { n.Ready = &system.Probe{Exec: []string{"probe"}} },
	} {
		r := stored(t, trial(t, "1", change))
		if text := strings.Join(r.Lines(), "\n"); r.Trusted() || !strings.Contains(text, shown) {
			t.Errorf("trusted: %v, want a question with %s:\n%s", r.Trusted(), shown, text)
		}
	}
}

func TestDrawnSettingsShareADigest(t *testing.T) {
	t.Setenv(EnvState, t.TempDir())
	for _, size := range []string{"1", "2"} {
		r, err := Given(builtin(), trial(t, size, unchanged))
		if err == nil {
			err = r.Remember()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	folder, _ := Folder()
	if entries, err := os.ReadDir(folder); len(entries) != 1 {
		t.Errorf("got %v, %v: want one digest", entries, err)
	}
	own := trial(t, "2", unchanged)
	if !stored(t, own).Trusted() || own.System.Nodes[0].Image.ID != imageID {
		t.Error("the user's own run has lost its recorded image")
	}
}

// Saving and loading a declaration must not change its digest.
func TestOwnRunIsTrustedAfterSaving(t *testing.T) {
	t.Setenv(EnvState, t.TempDir())
	given, dir := trial(t, "1", func(n *system.Node) {
		n.Engine, n.Entrypoint, n.Ports = []byte(`{"Sysctls": {"a": "<&>"}}`), []string{}, []uint16{}
		n.Env, n.Files = []string{"DB_PASSWORD=Zq81vKp02x"}, append(n.Files, system.File{Path: "/binary", Content: "\xff"}, system.File{Path: "/empty/"})
	}), t.TempDir()
	r, err := Given(builtin(), given)
	err = errors.Join(err, r.Remember(), realsystem.Save(store.Dir(dir), given.System))
	target, unread := realsystem.Target(builtin(), dir, given.Manifest)
	if err != nil || unread != nil {
		t.Fatal(err, unread)
	}
	loaded, err := run.NewTrial(target, given.Manifest, nil, given.Place)
	if err != nil {
		t.Fatal(err)
	}
	if r := stored(t, loaded); !r.Trusted() {
		t.Errorf("it asks for %q", r.Lines())
	}
}
