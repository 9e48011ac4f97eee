package external

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets"
)

func TestHeldLockIsNoSilentNode(t *testing.T) {
	w := &world{tr: &run.Trial{Workload: targets.SystemWorkload("lock")}}
	for _, c := range []struct {
		outcome histories.Type
		f, err  string
		want    bool
	}{
		{histories.OK, "acquire", "", true},
		{histories.Fail, "acquire", "held", true},
		{histories.Fail, "acquire", "not-leader", true},
		{histories.Fail, "acquire", "connection refused", false},
		{histories.Fail, "locked", "held", false},
		{histories.Info, "acquire", "held", false},
	} {
		if got := w.answers(histories.Op{Type: c.outcome, F: c.f, Error: c.err}); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestMistakenAddressesShowNoPassword(t *testing.T) {
	for _, list := range []string{"cache:6380,password=Sesame,ssl=True", "cache:6380,password=Se,Sesame", "app:Sesame,Sesame@db:5432", "app:Sesame=x@db:5432", "cache:6380;password=Sesame"} {
		_, err := System(strings.Split(list, ","))
		if err == nil || strings.Contains(err.Error(), "Sesame") {
			t.Errorf("%s: got %v", list, err)
		}
	}
}
