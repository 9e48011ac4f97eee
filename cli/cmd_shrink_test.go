package cli

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/hunt/reduce"
)

func TestUnrepeatedFailureIsUnknown(t *testing.T) {
	var stderr strings.Builder
	a := &app{stderr: &stderr}
	if code := exitCode(a.console().unshrunk(reduce.Unrepeated("too rare")), &stderr); code != exitUnknown || stderr.String() != "torture: too rare\n" {
		t.Errorf("exit code %d, with %q", code, stderr.String())
	}
}
