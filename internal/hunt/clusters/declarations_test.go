package clusters

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/compose"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// A user pastes each advice as an override file, and hunts again.
func TestPastedDeclarationsLoadAndLeadOn(t *testing.T) {
	for _, c := range []struct {
		name, file string
		want       []string
	}{
		{"cluster", `
services:
  my_store: {image: store, command: "serve ${SNAPSHOT_EVERY:-10000}", expose: [1], deploy: {replicas: 3}}`,
			[]string{"data", "admin", "leader", "settings", "survives", "members"}},
		{"numbered members", `
services:
  db1: &member {image: store, command: "serve ${SNAPSHOT_EVERY:-10000}", expose: [1], volumes: [/data]}
  db2: *member
  db3: *member`,
			[]string{"admin", "leader", "settings", "survives", "members"}},
		{"application", `
services:
  api: {image: api, expose: [80], deploy: {replicas: 2}, depends_on: [db]}
  db: {image: db, expose: [1], volumes: [/data], x-torture: {treat: internal}}`,
			[]string{"answers-within", "admin", "survives"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir, text := t.TempDir(), c.file
			var files, keys []string
			for len(keys) <= len(c.want) {
				files = append(files, filepath.Join(dir, strings.Repeat("o", len(files))+"compose.yaml"))
				if err := os.WriteFile(files[len(files)-1], []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
				d := declarationFor(t, files)
				if d == nil {
					break
				}
				if i := slices.IndexFunc(strings.Split(d.Lines, "\n"), func(line string) bool { return len(line) > 72 }); i >= 0 {
					t.Errorf("a terminal would fold line %d of\n%s", i+1, d.Lines)
				}
				keys, text = append(keys, d.Key), d.Lines
			}
			if !slices.Equal(keys, c.want) {
				t.Errorf("the hunts advise %v, want %v", keys, c.want)
			}
		})
	}
}

// declarationFor returns the advice of a hunt of the system in these compose files.
func declarationFor(t *testing.T, files []string) *hunts.Declaration {
	project, err := compose.Load(t.Context(), compose.Options{Files: files})
	if err != nil {
		t.Fatal(err)
	}
	s := project.System
	s.Client = &system.Program{Command: "client", Dir: t.TempDir()}
	target, given := targets.OfSystem(s), store.Manifest{}
	hasData := slices.ContainsFunc(s.Nodes, func(n system.Node) bool { return len(n.Data) > 0 })
	for _, k := range target.Faults {
		if hasData || k != "power" {
			given.Nemesis = append(given.Nemesis, string(k))
		}
	}
	variables := Variables{Target: func(map[string]string) (targets.Target, error) { return target, nil }}
	for name, values := range project.Settings {
		variables.Declared = true
		for _, v := range values {
			variables.Combinations = append(variables.Combinations, map[string]string{name: v})
		}
	}
	p, _ := planOfSystem(t, given, s, variables)
	return NewQueue(p, hunts.Share{}).Coverage().Declare
}
