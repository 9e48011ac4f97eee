//go:build unix

package external

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/clients"
	"github.com/torture-harness/torture/internal/nemesis/drill"
	"github.com/torture-harness/torture/internal/run"
)

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == GuardianCommand {
		Guard()
		return
	}
	m.Run()
}

// drilledIn returns a world without nodes, whose commands run in a temporary directory.
func drilledIn(t *testing.T, c Commands, limit time.Duration) *drilled {
	t.Chdir(t.TempDir())
	w := &world{tr: &run.Trial{}, clients: clients.New(clients.Config{})}
	d, err := newDrilled(w, c, limit, run.Setting{Log: zap.NewNop(), Say: func(string) {}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = d.Close() })
	return d
}

// invoke begins an injection or a cure, whose op names a command that must never run.
func (d *drilled) invoke(f string) {
	d.Invoke(histories.Op{Process: drill.Kind.Process(), F: f, Value: []byte(`{"id":"drill-1","kind":"drill","params":{"command":"echo op >>log"}}`)})
}

func (d *drilled) complete(f string) (histories.Op, error) {
	d.invoke(f)
	op, _, err := d.Wait(context.Background(), histories.Time(time.Hour))
	return op, err
}

// logged returns the words that the commands have appended to the file log.
func logged() string {
	text, _ := os.ReadFile("log")
	return strings.Join(strings.Fields(string(text)), " ")
}

func TestCloseHealsOnceIfTheFaultHasBegun(t *testing.T) {
	for name, c := range map[string]struct {
		ops  []string
		want string
	}{
		"before the fault": {nil, ""},
		"after the fault":  {[]string{histories.Inject}, "fault heal"},
		"after the heal":   {[]string{histories.Inject, histories.Cure}, "fault heal"},
	} {
		t.Run(name, func(t *testing.T) {
			d := drilledIn(t, Commands{"echo fault >>log", "echo heal >>log"}, time.Hour)
			for _, f := range c.ops {
				if op, err := d.complete(f); err != nil || op.Type != histories.OK {
					t.Fatalf("%s: %v, %v", f, op, err)
				}
			}
			if err := errors.Join(d.Close(), d.Close()); err != nil || logged() != c.want {
				t.Errorf("the commands have written %q, want %q; error: %v", logged(), c.want, err)
			}
		})
	}
}

func TestCloseEndsTheFaultAndReportsAFailedHeal(t *testing.T) {
	d := drilledIn(t, Commands{"echo $$ >pid; echo fault >>log; sleep 600", `kill -0 $(cat pid) || echo heal >>log; exit 4`}, time.Hour)
	d.invoke(histories.Inject)
	for logged() == "" {
		time.Sleep(time.Millisecond)
	}
	err := d.Close()
	if err == nil || !strings.HasPrefix(err.Error(), "the command of --heal did not succeed: exit status 4") || logged() != "fault heal" {
		t.Errorf("the commands have written %q; error: %v", logged(), err)
	}
}

func TestHangingCommandsAreKilled(t *testing.T) {
	d := drilledIn(t, Commands{"sleep 600", "sleep 600"}, 20*time.Millisecond)
	if op, err := d.complete(histories.Inject); err != nil || op.Type != histories.Info {
		t.Errorf("the injection ends with %v, %v: want info, and a run that goes on to the cure", op, err)
	}
	op, err := d.complete(histories.Cure)
	for _, flag := range []string{"--fault", "--heal"} {
		if want := flag + " did not succeed: it was killed after 20ms"; op.Type != histories.Info || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the cure ends with %v, %v: want %q", op, err, want)
		}
	}
	if op, ok, _ := d.Wait(context.Background(), 0); ok {
		t.Errorf("%v follows a failed heal", op)
	}
}

func TestAManifestAloneStartsNoDrill(t *testing.T) {
	tr := &run.Trial{Manifest: store.Manifest{Drill: &store.Drill{Fault: "true"}}}
	if _, err := Place().Launch(context.Background(), tr, run.Setting{}); !errors.Is(err, drill.ErrStored) {
		t.Errorf("got %v", err)
	}
}
