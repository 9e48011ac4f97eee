package hunts

import (
	"strings"
	"testing"
)

func TestDefectIsOverlookedOnlyIfEveryShardSaysSo(t *testing.T) {
	var c Coverage
	c.add(Coverage{Lacked: []string{"a", "b", "c"}, Overlooked: []string{"a", "b"}}, true)
	c.add(Coverage{Lacked: []string{"a", "b", "c"}, Overlooked: []string{"b"}}, false)
	want := "defects not tested for:\n  a\n  c\ndefects not tested for, since only another --workload or --model would notice them:\n  b"
	if got := strings.Join(c.lines(), "\n"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
