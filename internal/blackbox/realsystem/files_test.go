package realsystem

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/runfile"
	"github.com/torture-harness/torture/system"
)

func TestMountedFilesAreStoredOnce(t *testing.T) {
	binary := system.Bytes(strings.Repeat("\xff\x00", 50_000))
	s := system.System{Name: "db"}
	for _, name := range []string{"n1", "n2", "n3"} {
		s.Nodes = append(s.Nodes, system.Node{Name: name, Files: []system.File{
			{Path: "/bin/db", Mode: 0o755, Content: binary}, {Path: "/etc/"}, {Path: "/etc/name", Content: system.Bytes(name)},
		}})
	}
	s.Jobs, s.Bystanders = []system.Node{{Name: "keys", Files: s.Nodes[0].Files}}, []system.Node{{Name: "ui", Files: s.Nodes[1].Files}}
	s.Client = &system.Program{Command: "client", In: &system.Node{Files: s.Nodes[2].Files}}
	dir, earlier := store.Dir(t.TempDir()), store.Dir(t.TempDir())
	if err := saveDeclaration(dir, s); err != nil {
		t.Fatal(err)
	}
	files, _ := os.ReadDir(dir.Path(runfile.Mounted))
	if declared, _ := os.ReadFile(dir.Path(store.SystemName)); len(files) != 4 || len(declared) > 6000 {
		t.Errorf("%d files, and %d bytes of declaration: want 4, and no content", len(files), len(declared))
	}
	if err := earlier.Save(store.SystemName, s); err != nil { // as earlier revisions did
		t.Fatal(err)
	}
	for _, d := range []store.Dir{dir, earlier} {
		if got, err := loadDeclaration(d); err != nil || !reflect.DeepEqual(got, s) {
			t.Errorf("%s has another system: %v", d, err)
		}
	}

	outside := storedSystem{Nodes: []storedNode{{system.Node{Name: "n1"}, []storedFile{{system.File{Path: "/etc/name"}, "../secret"}}}}}
	if err := dir.Save(store.SystemName, outside); err != nil {
		t.Fatal(err)
	}
	if _, err := loadDeclaration(dir); err == nil || !strings.Contains(err.Error(), `file /etc/name of node n1: file "../secret": want a path within`) {
		t.Errorf("a file outside the run: %v", err)
	}
}
