package drill

import (
	"errors"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/base/shell"
)

func TestOmitInCommandLine(t *testing.T) {
	const want = `torture run --client 'a --fault b' --fault '<omitted>' '--heal=<omitted>' --seed 1`
	for _, command := range []string{"one", "two words", `it's "quoted" \`, "two\nlines ' \\", "--heal", "\xff"} {
		line := `torture run --client 'a --fault b' --fault ` + shell.Word(command) + " " + shell.Word("--heal="+command) + " --seed 1"
		if got := OmitInCommandLine(line); got != want || OmitInCommandLine(got) != want {
			t.Errorf("%s: got %s", line, got)
		}
	}
	if got := OmitInCommandLine(`torture run --fault 'a *** --heal 'b c' --seed 1`); got != `torture run --fault '<omitted>'` {
		t.Errorf("a line that has lost a quote: got %s", got)
	}
}

func TestOmitInError(t *testing.T) {
	err := errors.Join(Failure("--fault", errors.New("exit status 3"), []string{"private", " private"}), Refusal("--heal", errors.New("private\nprivate")), errors.New("run: r"))
	got := OmitInError(err.Error())
	if strings.Contains(got, "private") || !strings.Contains(got, "exit status 3") || !strings.HasSuffix(got, "\nrun: r") {
		t.Errorf("got %s", got)
	}
}

func TestOmitInTornValue(t *testing.T) {
	if got := OmitInValue([]byte(`{"params":{"command":"a \"private\" b"},"output":"private\`)); strings.Contains(string(got), "private") {
		t.Errorf("got %s", got)
	}
}
