package hunts

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/targets/workload"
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

func TestOnlyNewFindsGetTheHintAtKnown(t *testing.T) {
	for _, known := range []bool{false, true} {
		r := Result{Tally: new(hunt.Tally), Groups: []Group{{Entry: "lost", Known: known}}}
		r.Settings = Settings{KeepGoing: true, Known: Known{}}
		if text := r.GroupsText(); strings.Contains(text, "copy its line for --known") == known {
			t.Errorf("the find is known: %t, but the text is:\n%s", known, text)
		}
	}
}

func TestDefectKeepsItsStoredNameOnlyInJSON(t *testing.T) {
	r := Result{Tally: new(hunt.Tally), Coverage: Coverage{Had: []string{workload.NoSync.Name()}, Lacked: []string{workload.LateSync.Name()}}}
	want := "defects tested for (whether found or not):\n  writes acknowledged before fsync\n" +
		"defects not tested for:\n  writes acknowledged while their fsync is still in progress"
	if !strings.Contains(r.String(), want) {
		t.Errorf("the text lacks %q:\n%s", want, r)
	}
	if stored, err := json.Marshal(r.Coverage); err != nil || !strings.Contains(string(stored), `"no-chance":["answers that race with their fsync"]`) {
		t.Errorf("the JSON is %s, %v", stored, err)
	}
}
