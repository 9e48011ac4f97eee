package hunts

import (
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/layout"
	"github.com/torture-harness/torture/run/hunt"
)

func TestTerminalKeepsEntriesWhole(t *testing.T) {
	entry := "lost under power with " + strings.Repeat("stale-read,", 10) + "stalled: some text"
	for _, known := range []Known{nil, {}} {
		r := Result{Tally: new(hunt.Tally), Groups: []Group{{Entry: entry}, {Entry: entry, Known: true}}, Absent: []string{entry}}
		r.Settings = Settings{KeepGoing: true, Known: known}
		var shown strings.Builder
		fmt.Fprintln(&layout.Screen{Out: &shown, Width: 80}, r.GroupsText())
		if strings.Count(shown.String(), entry) != 3 {
			t.Errorf("an entry is broken:\n%s", &shown)
		}
	}
}
