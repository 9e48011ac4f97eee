package nodename

import (
	"slices"
	"testing"
)

func TestMentioned(t *testing.T) {
	nodes := []string{"n1", "n2", "n3", "n10", "db-1"}
	got := Mentioned(nodes, "n10 does not answer, request n1.2.7 waits at db-1, for n3.")
	if want := []string{"n3", "n10", "db-1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
