package report

import (
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/runclock"
)

func TestJumpOfEngineClock(t *testing.T) {
	var b histories.Builder
	jump := histories.Encode(runclock.Jump{By: -time.Minute})
	if err := b.Add(histories.Op{Time: histories.Time(3 * time.Second), Process: histories.World, Type: histories.Info, F: runclock.JumpRecord, Value: jump}); err != nil {
		t.Fatal(err)
	}
	var page strings.Builder
	if err := HTML(&page, Input{History: b.History()}); err != nil || !strings.Contains(page.String(), "clock jumped by -1m0s before 3") {
		t.Errorf("the report lacks the jump: %q, %v", clockJumps(b.History()), err)
	}
}
