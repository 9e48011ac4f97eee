package nemesis

import (
	"strings"
	"testing"
)

func TestPointString(t *testing.T) {
	for want, p := range map[string]Point{
		"just before a sync of wal/*.log":         {Call: "sync", File: "wal/*.log", Side: "before"},
		"just after a rename to snap":             {Call: "rename", File: "snap", Side: "after"},
		"just after an unlink of the directory *": {Call: "unlink", File: "*/", Side: "after"},
		"just after a sync of the data directory": {Call: "sync", File: "./", Side: "after"},
		"just before a change of any file":        {Side: "before"},
	} {
		if p.String() != want {
			t.Errorf("%q, want %q", p, want)
		}
	}
}

func TestPointRefusesPatternThatMatchesNothing(t *testing.T) {
	for _, file := range []string{"wal/[0-9.log", "/data/wal/*.log"} {
		f := Fault{ID: "k", Kind: Kill, Targets: []string{"n1"}, Params: Params{Trigger: &Trigger{On: OnDisk, File: file}}}
		if err := f.Validate(); err == nil || !strings.Contains(err.Error(), "relative to the data directory") {
			t.Errorf("%s: %v", file, err)
		}
	}
}
