package proc

import (
	"errors"
	"strings"
	"testing"
)

func TestFailureIsTheErrorOfTheRun(t *testing.T) {
	got := printedError("store in containers\ntorture failed: n1 is not ready\n                its log is empty\n", errors.New("exit status 255"))
	if got.Error() != "n1 is not ready\nits log is empty" || !strings.Contains(printedError("", errors.New("signal: killed")).Error(), "signal: killed") {
		t.Errorf("got %q", got)
	}
}
