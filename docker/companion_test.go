package docker

import (
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
	"github.com/torture-harness/torture/system"
)

func TestBystanderWithoutImage(t *testing.T) {
	needsEngine(t)
	_, image := strangertest.BuildUsher(t)
	present, absent := system.Image{Ref: image}, system.Image{ID: "sha256:" + strings.Repeat("0", 64)} // an ID is never pulled
	after := func(name string) []system.Dependency { return []system.Dependency{{Node: name}} }
	s := system.System{
		Nodes:      []system.Node{{Name: "n1", Image: present}},
		Bystanders: []system.Node{{Name: "metrics", Image: absent}, {Name: "ui", Image: present, After: after("metrics")}},
	}
	said := ""
	got, err := Resolve(t.Context(), s, func(text string) { said += text })
	if err != nil || len(got.Bystanders) != 1 || len(got.Bystanders[0].After) != 0 || !strings.Contains(said, "goes on without bystander metrics") {
		t.Errorf("bystanders %+v, the note %q, and the error %v: want only ui", got.Bystanders, said, err)
	}
	s.Nodes[0].After = after("ui")
	if _, err := Resolve(t.Context(), s, func(string) {}); !strings.HasPrefix(fmt.Sprint(err), "bystander metrics: ") {
		t.Errorf("a node needs the bystander, and the error is %v", err)
	}
}
