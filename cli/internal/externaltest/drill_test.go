//go:build unix

package externaltest

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

// A trace is a file in which harmless commands note that they have run.
type trace string

func newTrace(t *testing.T) trace { return trace(filepath.Join(t.TempDir(), "trace")) }

func (f trace) note(word string) string { return "echo " + word + " >>" + shell.Word(string(f)) }

func (f trace) String() string {
	text, _ := os.ReadFile(string(f))
	return strings.Join(strings.Fields(string(text)), " ")
}

func (f trace) want(t *testing.T, words string) {
	t.Helper()
	if f.String() != words {
		t.Errorf("the commands have noted %q, want %q", f, words)
	}
}

// restartable starts a depot, and returns it with the commands that kill it and start it again.
func restartable(t *testing.T, executable, defect string) (d clitest.Depot, kill, start string) {
	free, dir := loopback(t), shell.Word(t.TempDir())
	free.Close()
	kill = "kill -9 $(cat " + dir + "/pid)"
	start = fmt.Sprintf("%s -listen=%s -defect=%s -log=%s/log & echo $! >%[4]s/pid", executable, free.Addr(), defect, dir)
	if err := exec.Command("sh", "-c", start).Run(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = exec.Command("sh", "-c", kill).Run() })
	return clitest.Depot{Address: free.Addr().String(), Client: executable + " client"}, kill, start
}

// drillFlags returns the flags of a short drill. Later flags replace earlier ones.
func drillFlags(fault, heal string, more ...string) []string {
	flags := []string{"--workload", "set", "--recovery", "200ms", "--fault", fault}
	if heal != "" {
		flags = append(flags, "--heal", heal, "--interval", "100ms")
	}
	return append(flags, more...)
}

// outcomeOf returns the outcome of a run with --json, and its history.
func outcomeOf(t *testing.T, got clitest.Result) (conduct.Outcome, histories.History) {
	o := clitest.Decode[conduct.Outcome](t, got)
	opened, err := store.Limits{}.Open(o.Run)
	if err != nil {
		t.Fatal(err)
	}
	return o, opened.History
}

func TestDrill(t *testing.T) {
	short.Skip(t, "runs in real time")
	depot := strangertest.DepotExecutable(t)
	t.Run("the load outlasts a restart", func(t *testing.T) {
		d, kill, start := restartable(t, depot, "")
		got := d.Run(t, drillFlags(kill+"; echo killed", "echo starting >&2; (sleep 1; "+start+") &", "--interval", "1s", "--json")...)
		got.Want(t, clitest.ExitValid, "torture cannot verify what the command of --fault did", "availability under load")
		_, h := outcomeOf(t, got)
		faults := timeline.Of(h).Faults
		if len(faults) != 1 || faults[0].Verified || !faults[0].CuredWell || faults[0].Targets != nil {
			t.Fatalf("the faults are %+v", faults)
		}
		f := faults[0]
		if calm, lasted := h.Time(f.Inject).Duration(), (h.Time(f.Cure) - h.Time(h.Pair(f.Inject))).Duration(); calm < time.Second/4 || lasted < time.Second {
			t.Errorf("the fault came after %v, and the heal %v after its end", calm, lasted)
		}
		for i, want := range map[int]string{f.Inject: "echo killed", h.Pair(f.Inject): `"output":"killed\n"`, f.Cure: "echo starting", f.Over: `"output":"starting\n"`} {
			if !strings.Contains(string(h.Value(i)), want) {
				t.Errorf("op %d is %s, want %s", i, h.Value(i), want)
			}
		}
		after := map[histories.Type]int{}
		for c := range h.Spans() {
			if c.Begin > f.Over && !h.Final(c.Begin) {
				after[c.Outcome]++
			}
		}
		if after[histories.OK] == 0 || after[histories.Fail]+after[histories.Info] == 0 {
			t.Errorf("the load after the heal has the outcomes %v: want failures, and then successes", after)
		}
	})
	t.Run("the load outlasts a slow heal", func(t *testing.T) {
		d, kill, start := restartable(t, depot, "")
		d.Run(t, drillFlags(kill, "sleep 6; "+start, "--max-outage", "5s")...).Want(t, clitest.ExitInvalid, "long-outage")
	})
	t.Run("the explanation names the commands", func(t *testing.T) {
		d, kill, start := restartable(t, depot, "no-disk")
		d.Run(t, drillFlags(kill, start, "--time-limit", "2s")...).Want(t, clitest.ExitInvalid, "lost", "The only fault of the run: the command “kill -9", "heal")
	})
	t.Run("no heal", func(t *testing.T) {
		clitest.DepotAt(t, depot, "").Run(t, drillFlags("true", "")...).Want(t, clitest.ExitValid, "availability under load")
	})
	for flag, commands := range map[string][2]string{"--fault": {"; echo no such pod; exit 3", ""}, "--heal": {"", "; echo no such pod; exit 3"}} {
		t.Run("a failure of "+flag+" leaves no verdict", func(t *testing.T) {
			f := newTrace(t)
			got := clitest.DepotAt(t, depot, "dropped-adds").Run(t, drillFlags(f.note("fault")+commands[0], f.note("heal")+commands[1], "--time-limit", "4s", "--json")...)
			got.Want(t, clitest.ExitFailed, "the command of "+flag+" did not succeed: exit status 3", "output: no such pod")
			o, _ := outcomeOf(t, got)
			checked := clitest.Decode[conduct.Outcome](t, clitest.Run(t, "check", o.Run, "--json"))
			if o.Verdict != checker.Unknown || checked.Verdict != checker.Unknown {
				t.Errorf("the run is %v, and its check %v", o.Verdict, checked.Verdict)
			}
			f.want(t, "fault heal")
		})
	}
	t.Run("the heal follows a broken client", func(t *testing.T) {
		f, d := newTrace(t), clitest.DepotAt(t, depot, "")
		d.Client = `while read -r l; do if [ -e ` + shell.Word(string(f)) + ` ]; then echo nonsense; else echo '{"type":"ok","value":[]}'; fi; done`
		d.Run(t, drillFlags(f.note("fault"), f.note("heal"), "--interval", "1h")...).Want(t, clitest.ExitFailed, "nonsense")
		f.want(t, "fault heal")
	})
}

func TestDrillHealsAfterASignal(t *testing.T) {
	short.Skip(t, "runs in real time")
	d := clitest.DepotAt(t, strangertest.DepotExecutable(t), "")
	for name, c := range map[string]struct {
		command []string
		signal  syscall.Signal
		rest    string // of the fault's command
	}{
		"Ctrl-C during the command": {[]string{"run"}, syscall.SIGINT, "; sleep 600"},
		"SIGTERM after the command": {[]string{"run"}, syscall.SIGTERM, ""},
		"SIGTERM to a hunt":         {[]string{"hunt", "--seeds", "3"}, syscall.SIGTERM, ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := newTrace(t)
			flags := drillFlags(f.note("fault")+c.rest, "sleep 0.2; "+f.note("heal"), "--interval", "1h", "--at", d.Address, "--client", d.Client, "--store", t.TempDir(), "--time-limit", "1s")
			p := clitest.Start(t, clitest.Self(t), nil, slices.Concat(c.command, flags)...)
			clitest.Eventually(t, "the fault has begun", func() bool { return f.String() != "" })
			if err := p.Process.Signal(c.signal); err != nil {
				t.Fatal(err)
			}
			p.Wait(t).Want(t, clitest.ExitUnknown)
			f.want(t, "fault heal")
		})
	}
}

func TestStoredDrillRunsNoCommand(t *testing.T) {
	short.Skip(t, "runs in real time")
	f, d, runs := newTrace(t), clitest.DepotAt(t, strangertest.DepotExecutable(t), "dropped-adds"), t.TempDir()
	got := d.Run(t, drillFlags(f.note("fault"), f.note("heal"), "--json")...)
	got.Want(t, clitest.ExitInvalid)
	o, h := outcomeOf(t, got)
	const refusal = "never executes the commands of a stored one. Read its command line"

	clitest.Run(t, "replay", o.Run, "--store", runs).Want(t, clitest.ExitUsage, refusal)
	clitest.Run(t, "shrink", o.Run).Want(t, clitest.ExitUsage, refusal)
	clitest.Run(t, "check", o.Run).Want(t, clitest.ExitInvalid, " run --at "+d.Address)
	clitest.Run(t, "check", filepath.Join(o.Run, store.HistoryName)).Want(t, clitest.ExitInvalid, "the command “echo fault")
	shared := filepath.Join(t.TempDir(), "shared")
	clitest.Run(t, "share", filepath.Dir(o.Run), shared).Want(t, clitest.ExitValid)
	clitest.Run(t, "replay", clitest.OnlyRun(t, shared), "--store", runs).Want(t, clitest.ExitUsage, refusal)

	manifest, _ := json.Marshal(o.Manifest)
	injection, _ := json.Marshal(h.At(timeline.Of(h).Faults[0].Inject))
	clitest.Run(t, "replay", clitest.Write(t, "head.jsonl", `{"schedule":1,"run":`+string(manifest)+"}\n"), "--store", runs).Want(t, clitest.ExitUsage, refusal)
	clitest.Run(t, "run", "raft", "--world", "sim", "--store", runs, "--schedule", clitest.Write(t, "ops.jsonl", string(injection)+"\n")).
		Want(t, clitest.ExitUsage, "only the command line may name: pass --at with --fault COMMAND")
	f.want(t, "fault heal")
}

func TestDrillMasksSecrets(t *testing.T) {
	short.Skip(t, "runs in real time")
	t.Setenv("CLOUD_TOKEN", "MadeUp-environment")
	file, runs, shared := clitest.Write(t, "key", "MadeUp-file\n"), t.TempDir(), filepath.Join(t.TempDir(), "shared")
	d := clitest.DepotAt(t, strangertest.DepotExecutable(t), "dropped-adds")
	fault := "export DB_PASSWORD=MadeUp-fault; echo $DB_PASSWORD $CLOUD_TOKEN; true --password-file " + file + "; cat " + file
	heal := `sh -c 'echo "$2"; exit $3' - --password MadeUp-heal `
	for code, got := range map[int]clitest.Result{
		clitest.ExitValid:   d.Run(t, drillFlags(fault, heal+"0", "--dry-run")...),
		clitest.ExitInvalid: d.Run(t, drillFlags(fault, heal+"0", "--store", runs, "--verbose")...),
		clitest.ExitFailed:  d.Soak(t, runs, drillFlags(fault, heal+"1", "--seeds", "1")...),
		clitest.ExitUsage:   d.Run(t, drillFlags(fault, "true --password MadeUp-typo )")...),
	} {
		if got.Want(t, code); clitest.MadeUp.MatchString(got.String()) {
			t.Errorf("the output has a password:\n%s", got)
		}
	}
	for _, found := range clitest.PasswordsIn(t, runs) {
		if !strings.HasSuffix(found, "/system.json") || strings.Contains(found, "environment") { // only the owner can read that file
			t.Errorf("the store has %s", found)
		}
	}
	clitest.Run(t, "share", runs, shared).Want(t, clitest.ExitValid)
	if found := clitest.PasswordsIn(t, shared); found != nil {
		t.Errorf("the shared copy has %v", found)
	}
}

func TestHuntOfDrills(t *testing.T) {
	short.Skip(t, "runs in real time")
	t.Parallel()
	depot := strangertest.DepotExecutable(t)
	for name, c := range map[string]struct {
		defect, fails, trace string
		code                 int
	}{
		"valid drills":     {"", "", "fault heal fault heal", clitest.ExitValid},
		"invalid drills":   {"dropped-adds", "", "fault heal fault heal", clitest.ExitInvalid},
		"a failed command": {"", "; false", "fault heal", clitest.ExitFailed},
	} {
		t.Run(name, func(t *testing.T) {
			f := newTrace(t)
			clitest.DepotAt(t, depot, c.defect).Soak(t, t.TempDir(), drillFlags(f.note("fault")+c.fails, f.note("heal"), "--seeds", "2", "--keep-going")...).
				Want(t, c.code, "note: torture cannot verify what the command of --fault did")
			f.want(t, c.trace)
		})
	}
	t.Run("a system that stays down", func(t *testing.T) {
		d, kill, _ := restartable(t, depot, "")
		got := d.Soak(t, t.TempDir(), drillFlags(kill, "", "--seeds", "2", "--keep-going", "--timeout", "200ms")...)
		got.Want(t, clitest.ExitUnknown, "no further drill, since the system was not seen to serve again in seed 0")
		if strings.Contains(got.Stdout, "time was up") {
			t.Errorf("the hunt blames a time limit:\n%s", got)
		}
	})
}

func TestDrillFlags(t *testing.T) {
	f := newTrace(t)
	fault, heal := f.note("fault"), f.note("heal")
	at := func(command string, flags ...string) []string {
		return append([]string{command, "--at", "127.0.0.1:1", "--client", "true", "--store", t.TempDir()}, flags...)
	}
	for want, args := range map[string][]string{
		"needs --at":                      {"run", "--image", "x", "--client", "true", "--fault", fault},
		"Pass --fault COMMAND too":        at("run", "--heal", heal),
		"Pass --heal COMMAND too":         at("run", "--fault", fault, "--interval", "1s"),
		"--heal: the value is empty":      at("run", "--fault", fault, "--heal="),
		"no-such-program is not found":    at("run", "--fault", fault, "--heal", "no-such-program"),
		"kill is a kind of fault":         at("run", "--fault", "kill"),
		"--schedule: torture cannot":      at("run", "--fault", fault, "--schedule", "x"),
		"with --seeds N or --for TIME":    at("hunt", "--fault", fault),
		"one drill at a time":             at("hunt", "--fault", fault, "--seeds", "2", "--workers", "2"),
		"Leave out --workers and --shard": at("hunt", "--fault", fault, "--seeds", "2", "--shard", "1/2"),
	} {
		clitest.Run(t, args...).Want(t, clitest.ExitUsage, want)
	}
	for _, args := range [][]string{at("run"), at("hunt", "--for", "1m")} {
		clitest.Run(t, append(args, "--fault", fault, "--heal", heal, "--dry-run")...).
			Want(t, clitest.ExitValid, "after 15s of load, a run would execute: echo fault", "3s after the end of that command", "faults     drill")
	}
	f.want(t, "")
}
