package conduct

import (
	"os/exec"
	"testing"
)

// What is printed to be run again is for a shell.
func TestQuoted(t *testing.T) {
	for s, want := range map[string]string{
		"7": "7", "": "''", "partition,kill": "partition,kill", "runs/a b": "'runs/a b'",
		"!primaries": "'!primaries'", "n1|n2; kill=one": "'n1|n2; kill=one'", "it's": `'it'\''s'`,
	} {
		if got := Quoted(s); got != want {
			t.Errorf("%q: %s, want %s", s, got, want)
		}
		out, err := exec.Command("sh", "-c", "printf %s "+Quoted(s)).Output()
		if err != nil || string(out) != s {
			t.Errorf("a shell reads %q as %q, %v", s, out, err)
		}
	}
}
