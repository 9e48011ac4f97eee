package layout

import (
	"slices"
	"testing"
)

func TestAbridge(t *testing.T) {
	phrases := []string{"linearizability per key", "panics and crashes", "message storms"}
	whole := slices.Clone(phrases)
	for _, test := range []struct {
		screen Screen
		want   []string
	}{
		{Screen{Width: 30}, []string{"linearizability per key", "and 2 more (--verbose)"}},
		{Screen{Width: 30, Verbose: true}, whole},
		{Screen{Width: 40}, whole},
	} {
		if got := test.screen.Abridge(phrases); !slices.Equal(got, test.want) {
			t.Errorf("%+v: got %q, want %q", test.screen, got, test.want)
		}
	}
}
