package engine

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/image"

	"github.com/torture-harness/torture/system"
)

func TestCheckVolumes(t *testing.T) {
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
		"to root":             {system.Node{Data: data}, data, `{"User":"1000"}`, plain, ""},
		"declared user":       {system.Node{Data: data, User: "app"}, data, plain, `{"User":"1000"}`, ""},
		"user without volume": {system.Node{}, nil, plain, `{"User":"1000"}`, ""},
	} {
		inspected := func(config string) (i image.InspectResponse) {
			if err := json.Unmarshal([]byte(config), &i.Config); err != nil {
				t.Fatal(err)
			}
			return i
		}
		err := checkVolumes(c.node, c.declared, inspected(c.from), inspected(c.to))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
