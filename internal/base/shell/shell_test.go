package shell

import (
	"os/exec"
	"strings"
	"testing"
)

// A shell reads each word as the original text, and a terminal can show it.
func TestWord(t *testing.T) {
	for s, want := range map[string]string{
		"runs/7": "runs/7", "": "''", "a b#$(id)": "'a b#$(id)'", "é": "'é'",
		"a\t1": `$'a\0111'`, "it's\n\\n": `$'it\'s\012\\n'`, "\x1b[31m": `$'\033[31m'`, "caf\xe9 é": `$'caf\351 é'`, "\u202e": `$'\342\200\256'`,
	} {
		got := Word(s)
		if got != want || strings.ContainsFunc(got, unprintable) {
			t.Errorf("%q: got %s, want %s", s, got, want)
		}
		if _, err := exec.LookPath("bash"); err != nil {
			continue
		}
		if out, err := exec.Command("bash", "-c", "printf %s "+got).Output(); err != nil || string(out) != s {
			t.Errorf("bash reads %s as %q, %v", got, out, err)
		}
	}
}

func TestPath(t *testing.T) {
	for path, want := range map[string]string{"-": "-", "-x y": "'./-x y'", "--json": "./--json", "a/-b": "a/-b"} {
		if got := Path(path); got != want {
			t.Errorf("%q: got %s, want %s", path, got, want)
		}
	}
}

func TestSimple(t *testing.T) {
	own := "A=" + Word("it's $x") + " ./torture run --client " + Word("a | b") + " " + Word("new\nline's")
	for line, want := range map[string]string{
		own:                        own,
		"torture run; touch x":     "torture 'run;' touch x",
		"torture run $(touch x)":   "torture run '$(touch' 'x)'",
		"torture run\ntouch x":     "torture run touch x",
		`torture '\' ; touch x \'`: `torture ''\''\'\''' ';' touch x '\'\'''`,
	} {
		if got := Simple(line); got != want {
			t.Errorf("Simple(%q) = %s, want %s", line, got, want)
		}
	}
}
