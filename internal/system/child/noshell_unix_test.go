//go:build unix

package child

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/system"
)

func TestWithoutShell(t *testing.T) {
	before := shellPath
	t.Cleanup(func() { shellPath = before })
	shellPath = "/absent/sh"
	t.Setenv("GIVEN", "outer")
	for command, want := range map[string]string{
		`echo "a  b" c=d $GIVEN`: "a  b c=d outer",
		`NEW=1 printenv NEW`:     "1",
		`echo a | cat`:           "there is no /absent/sh: want one program",
		`NEW=1`:                  "there is no /absent/sh: want one program",
		`echo "a`:                "there is no /absent/sh: invalid",
	} {
		var got string
		if p, err := Start(system.Program{Command: command}, new(Log)); err != nil {
			got = err.Error()
		} else {
			got = string(<-p.Lines)
			p.Stop()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
}
