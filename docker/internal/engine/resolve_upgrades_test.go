package engine

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/image"

	"github.com/torture-harness/torture/system"
)

func TestVolumeWarnings(t *testing.T) {
	const plain, volume = `{}`, `{"Volumes":{"/data/":{}}}`
	data := []string{"/data"}
	for name, c := range map[string]struct {
		node           system.Node
		declared       []string
		from, to, want string
	}{
		"dropped volume":      {system.Node{Data: data}, nil, volume, plain, "drops a volume"},
		"declared volume":     {system.Node{Data: data}, data, volume, plain, ""},
		"kept volume":         {system.Node{Data: data}, nil, volume, volume, ""},
		"changed user":        {system.Node{Data: data}, data, plain, `{"User":"1000:1000"}`, "from root to 1000."},
		"root by number":      {system.Node{Data: data}, data, plain, `{"User":"0"}`, ""},
		"declared user":       {system.Node{Data: data, User: "app"}, data, plain, `{"User":"1000"}`, ""},
		"user without volume": {system.Node{}, nil, plain, `{"User":"1000"}`, ""},
	} {
		inspected := func(config string) (i image.InspectResponse) {
			if err := json.Unmarshal([]byte(config), &i.Config); err != nil {
				t.Fatal(err)
			}
			return i
		}
		got := strings.Join(volumeWarnings(c.node, c.declared, inspected(c.from), inspected(c.to)), "\n")
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
