package interimcheck

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/run"
)

// listening returns a setting in an empty directory, which adds its messages to said.
func listening(t *testing.T, said *[]string) run.Setting {
	return run.Setting{Dir: t.TempDir(), Log: zap.NewNop(), Say: func(line string) { *said = append(*said, line) }}
}

// No machine has the memory for these checks, so each is skipped.
func TestInterimChecksEndWithTheLoad(t *testing.T) {
	t.Setenv("GOGC", "") // a value from outside would take precedence
	for final, messages := range map[bool]int{false: 1, true: 0} {
		synctest.Test(t, func(t *testing.T) {
			var said []string
			k := &interimChecks{}
			k.operations.Store(1e15)
			note, stop := k.begin(t.Context(), &run.Trial{}, listening(t, &said))
			note(histories.Op{Type: histories.Invoke, Final: final})
			time.Sleep(time.Hour)
			stop()
			k.restoreGC()
			if len(said) != messages || messages > 0 && !strings.Contains(said[0], "skipped, since memory is scarce") {
				t.Errorf("final %t: the run says %q", final, said)
			}
		})
	}
}

func TestInterimCheckWithoutAResultSaysSo(t *testing.T) {
	late, cancelLate := context.WithTimeout(t.Context(), 0)
	defer cancelLate()
	ended, end := context.WithCancel(t.Context())
	end()
	for ctx, want := range map[context.Context]string{t.Context(): "has failed (", late: "took too long", ended: ""} {
		var said []string
		k := &interimChecks{recordLimit: 1 << 20, trial: &run.Trial{}, setting: listening(t, &said)}
		k.check(ctx)
		if got := strings.Join(said, "\n"); !strings.Contains(got, want) || strings.Contains(got, "check at the end") != (want != "") {
			t.Errorf("the run says %q, want %q", got, want)
		}
	}
}
