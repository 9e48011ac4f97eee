package nemesis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
)

// A Place is the point at which a fault crashes a node in the simulator. It lies
// between two effects of an event handler, such as a write and the sync after it. If
// the node does not reach that point in time, it crashes between two events.
type Place struct {
	// Handler names the event handler: "start", "request write", "receive append",
	// "timer tick". If it is empty, the node crashes between two events.
	Handler string `json:"handler,omitempty"`
	// After and Before name the effects between which the node crashes, such as write and
	// sync. The constants Begin and End stand for the limits of the event handler.
	After  string `json:"after,omitempty"`
	Before string `json:"before,omitempty"`
	// Nth is 1 if the node crashes when it first gets between these two effects after the
	// injection, 2 for the second time, and so on.
	Nth int `json:"nth,omitempty"`
	// Within is the maximum time from the injection to the crash. It does not apply to a
	// second crash during the restart. If the node does not reach the point for that
	// crash, there is none. For a crash in Params.Then, the time counts from the restart.
	Within histories.Duration `json:"within,omitempty"`
}

// Begin and End are the limits of an event handler. "After begin" means before its
// first effect, and "before end" means after its last one.
const (
	Begin = "begin"
	End   = "end"
)

// Effects lists the names for what a node can do in an event handler, such as send or
// write. The fields Place.After and Place.Before use them. The order is that of the
// constants of type node.EffectKind.
var Effects = []string{"send", "answer", "timer", "write", "sync", "record", "role"}

func (p Place) validate() error {
	known := func(word, edge string) bool { return word == edge || slices.Contains(Effects, word) }
	switch {
	case p.Within < 0 || p.Within == 0 && p.Handler == "":
		return fmt.Errorf("a crash point needs the field within, the maximum time from the injection to the crash")
	case p.Handler == "" && (p.After != "" || p.Before != "" || p.Nth != 0):
		return fmt.Errorf("a crash point with the field after, before or nth also needs the field handler, which names the event handler")
	case p.Handler == "":
	case !known(p.After, Begin) || !known(p.Before, End):
		return fmt.Errorf("a crash point has after %q and before %q: want begin or an effect for after, and an effect or end for before. Effects: %s", p.After, p.Before, strings.Join(Effects, ", "))
	case p.Nth < 1:
		return fmt.Errorf("a crash point has nth %d: want 1 for the first time that the node reaches the point, 2 for the second, and so on", p.Nth)
	}
	return nil
}
