package program

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/histories/variant"
)

func TestSupportedVariants(t *testing.T) {
	for _, c := range []struct {
		declared string
		hasSetup bool
		want     string
	}{
		{``, false, variant.NoSetup},
		{``, true, ""},
		{`["write-once"]`, true, "write-once"},
		{`["deletes",1]`, true, ""},
		{`{"deletes":true}`, true, ""},
	} {
		if got := supportedVariants([]byte(c.declared), c.hasSetup); strings.Join(got, " ") != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
