package treat

import (
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/system"
)

func TestPortsWithoutAComposeFile(t *testing.T) {
	for flags, want := range map[string]string{
		"80":       "80 80",
		"80 81":    "81 81",
		"0":        "0 0",
		"80,n2=81": "80 81",
		"*=80":     "80 80",
		"80,81":    "--port 80,81: only a compose file takes a list of ports. Name the nodes, as in n1=80,n2=81",
	} {
		nodes := []system.Node{{Name: "n1"}, {Name: "n2"}}
		err := Flags{Port: strings.Fields(flags)}.Apply(nodes)
		got := fmt.Sprint(nodes[0].Port, nodes[1].Port)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", flags, got, want)
		}
	}
}
