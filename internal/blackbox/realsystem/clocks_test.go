package realsystem

import (
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

func TestClockScripts(t *testing.T) {
	const second = histories.Duration(time.Second)
	for _, p := range []nemesis.Params{{Shape: "jump", Offset: second}, {Shape: "strobe", Offset: second, Period: second}, {Shape: "drift", Drift: 0.1}} {
		f := nemesis.Fault{ID: "c1", Kind: nemesis.Clock, Targets: []string{"n1"}, Params: p}
		script := []histories.Op{nemesis.InjectOp(f), nemesis.CureOp(f)}
		err := CheckClocks(script)
		if refused := err != nil && strings.Contains(err.Error(), "fault c1: the clock of a real system cannot "+p.Shape); refused != (p.Shape != "jump") {
			t.Errorf("%s: error %v", p.Shape, err)
		}
		if !ShiftsClocks(nil, script) {
			t.Errorf("%s shifts no clock", p.Shape)
		}
	}
	kill := nemesis.InjectOp(nemesis.Fault{ID: "k", Kind: nemesis.Kill, Targets: []string{"n1"}})
	if ShiftsClocks([]string{"kill"}, []histories.Op{kill}) || !ShiftsClocks([]string{"clock"}, nil) {
		t.Error("the kinds of a run do not decide whether it shifts clocks")
	}
}
