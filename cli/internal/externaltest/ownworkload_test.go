//go:build unix

package externaltest

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

func TestOwnWorkload(t *testing.T) {
	short.Skip(t, "runs in real time")
	generator, judge := clitest.SeatPrograms(t)
	depot := strangertest.DepotExecutable(t)
	own := []string{"--generator", generator, "--judge", judge, "--recovery", "100ms", "--clients", "8"}
	t.Run("valid", func(t *testing.T) {
		d, runs := clitest.DepotAt(t, depot, ""), t.TempDir()
		d.Run(t, append(own, "--store", runs)...).Want(t, clitest.ExitValid, "no seat is sold twice")
		dir := clitest.OnlyRun(t, runs)
		before := clitest.Read(t, dir, store.ResultName)
		clitest.Run(t, "check", dir).Want(t, clitest.ExitUsage, "executes no stored command", "judge.py")
		if clitest.Read(t, dir, store.ResultName) != before {
			t.Error("a refused check has changed the result")
		}
		clitest.Run(t, "check", dir, "--judge", "echo oops >&2; exit 3").Want(t, clitest.ExitFailed, "UNKNOWN", "exit status 3", "stderr:  oops")
		clitest.Run(t, "check", dir, "--judge", judge).Want(t, clitest.ExitValid, "no booking is lost")
		clitest.Run(t, "replay", dir, "--store", t.TempDir()).Want(t, clitest.ExitValid, "judge program: "+judge, "no booking is lost")
	})
	t.Run("invalid", func(t *testing.T) {
		junit, runs := filepath.Join(t.TempDir(), "junit.xml"), t.TempDir()
		clitest.DepotAt(t, depot, "double-booking").Run(t, append(own, "--junit", junit, "--store", runs)...).Want(t, clitest.ExitInvalid, "The judge reports double-booking: seat")
		dir := clitest.OnlyRun(t, runs)
		for _, file := range []string{junit, filepath.Join(dir, store.ReportName)} {
			if !strings.Contains(clitest.Read(t, file), "was sold twice") {
				t.Errorf("%s lacks the anomaly", file)
			}
		}
		clitest.Run(t, "check", dir, "--judge", approves).Want(t, clitest.ExitInvalid, "was sold twice")
		history := filepath.Join(dir, store.HistoryName)
		clitest.Run(t, "check", history, "--judge", judge).Want(t, clitest.ExitInvalid, "double-booking", "was sold twice")
		clitest.Run(t, "check", history, "--judge", "echo nonsense").Want(t, clitest.ExitFailed, "not JSON")
		clitest.Run(t, "check", history, "--judge", judge, "--checker", "set").Want(t, clitest.ExitUsage, "one checker")
	})
	t.Run("without a judge", func(t *testing.T) {
		runs := t.TempDir()
		clitest.DepotAt(t, depot, "double-booking").Run(t, "--generator", generator, "--recovery", "100ms", "--clients", "8", "--store", runs).Want(t, clitest.ExitUnknown, "pass --judge")
		clitest.Run(t, "check", clitest.OnlyRun(t, runs)).Want(t, clitest.ExitUnknown, "pass --judge")
		clitest.Run(t, "check", clitest.OnlyRun(t, runs), "--judge", judge).Want(t, clitest.ExitInvalid, "double-booking")
	})
}

// Judges in the shell.
const (
	approves = `cat >/dev/null; echo '{"verdict":"valid","checked":["my rule"]}'`
	objects  = `cat >/dev/null; echo '{"kind":"stale-read","why":"my rule is broken","ops":[0]}'; echo '{"verdict":"invalid"}'`
)

func TestMistypedProgramFailsBeforeTheLoad(t *testing.T) {
	d := clitest.Depot{Address: loopback(t).Addr().String(), Client: "exit 1"}
	d.Run(t, "--judge", "./nosuch").Want(t, clitest.ExitFailed, `the judge "./nosuch" cannot start`)
	d.Run(t, "--generator", "./nosuch").Want(t, clitest.ExitFailed, `the generator "./nosuch"`)
}

func TestNoCheckUndoesTheFindOfAJudge(t *testing.T) {
	short.Skip(t, "repeated checks of whole runs")
	runs := clitest.ReleasedRuns(t, "d8e3c38")
	dir := filepath.Join(runs, "counter")
	clitest.Run(t, "check", dir, "--judge", approves).Want(t, clitest.ExitValid)
	clitest.Run(t, "check", dir, "--judge", objects).Want(t, clitest.ExitInvalid)
	clitest.Run(t, "check", dir, "--judge", "exit 3").Want(t, clitest.ExitFailed)
	for _, flags := range [][]string{{"--judge", approves}, nil} {
		clitest.Run(t, append([]string{"check", dir}, flags...)...).Want(t, clitest.ExitInvalid, "my rule is broken", "verdict of an earlier judge")
	}
	clitest.Run(t, "check", dir, "--order", "time", "--compact").Want(t, clitest.ExitUsage, "history.jsonl")
	clitest.Run(t, "prune", "--keep", "0", "--store", runs).Want(t, clitest.ExitValid)
	if !clitest.Exists(dir) {
		t.Error("prune has removed the run")
	}
}

func TestAnotherJudgeDoesNotDecideForTheRunsOwn(t *testing.T) {
	short.Skip(t, "repeated checks of whole runs")
	for verdict, code := range map[string]int{"vacuous": clitest.ExitVacuous, "unknown": clitest.ExitUnknown} {
		dir, own := filepath.Join(clitest.ReleasedRuns(t, "d8e3c38"), "counter"), `eval "$OWN_JUDGE"`
		var declared map[string]any
		if err := store.Dir(dir).Load("system.json", &declared); err != nil {
			t.Fatal(err)
		}
		declared["judge"] = map[string]string{"command": own}
		if err := store.Dir(dir).Save("system.json", declared); err != nil {
			t.Fatal(err)
		}
		doubts := `echo '{"verdict":"` + verdict + `","why":"too few"}'`
		for _, step := range []struct {
			command, script string
			code            int
		}{
			{own, "exit 3", clitest.ExitFailed}, {doubts, "", code}, {approves, "", clitest.ExitValid},
			{own, doubts, code}, {approves, "", code}, {"exit 3", "", clitest.ExitFailed}, {approves, "", code},
			{own, approves, clitest.ExitValid},
		} {
			t.Setenv("OWN_JUDGE", step.script)
			clitest.Run(t, "check", dir, "--judge", step.command).Want(t, step.code)
		}
	}
}

func TestJudgeBesideAWorkload(t *testing.T) {
	short.Skip(t, "runs in real time")
	depot := strangertest.DepotExecutable(t)
	clitest.DepotAt(t, depot, "dropped-adds").Run(t, "--workload", "set", "--judge", approves).Want(t, clitest.ExitInvalid, "lost", "my rule")
	got := clitest.DepotAt(t, depot, "").Run(t, "--workload", "set", "--judge", objects)
	if got.Want(t, clitest.ExitInvalid, "my rule is broken"); strings.Contains(got.Stdout, "The broken rule") {
		t.Errorf("the judge's kind is explained as torture's: %s", got)
	}
}

// scripted returns a generator in the shell that answers hello, and each further request by the cases.
func scripted(cases string) string {
	return `read -r hello; echo '{"f":"bookings","key":1}'; while read -r line; do case $line in ` + cases + ` esac; done`
}

func TestFiniteGenerator(t *testing.T) {
	// Only process 0 has operations. The generator logs its requests.
	generator := scripted(`*'"f":"final"'*) echo "$line" >&2; echo '[{"f":"bookings","key":2},{"f":"bookings","key":3}]';;
		*'"f":"next","process":0'*) echo "$line" >&2; n=$((n+1)); if [ $n -le 25 ]; then echo '{"f":"book","key":2,"value":{"seat":'$n',"customer":1}}'; else echo null; fi;;
		*) echo "$line" >&2; echo null;;`)
	got := clitest.DepotAt(t, strangertest.DepotExecutable(t), "").Run(t, "--generator", generator, "--time-limit", "1h", "--recovery", "100ms", "--json")
	got.Want(t, clitest.ExitUnknown, "pass --judge")
	dir := clitest.Decode[conduct.Outcome](t, got).Run
	opened, err := store.Limits{}.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	booked, finalKeys := 0, []string{}
	for _, op := range opened.History.All() {
		switch {
		case op.Type != histories.OK:
		case op.Final:
			finalKeys = append(finalKeys, string(op.Key))
		case op.Process == 0:
			booked++
		}
	}
	if told := strings.Count(clitest.Read(t, dir, "generator.log"), `"type":"ok"`); booked != 25 || told != 25 || !slices.Equal(finalKeys, []string{"1", "2", "3"}) {
		t.Errorf("%d bookings, of which the generator learned %d, and the final keys %v", booked, told, finalKeys)
	}
}

func TestBrokenGenerator(t *testing.T) {
	short.Skip(t, "runs in real time")
	d := clitest.DepotAt(t, strangertest.DepotExecutable(t), "")
	for generator, want := range map[string]string{
		`exit 7`:                 "exit status 7",
		`read -r l; echo null`:   `without "f"`,
		scripted(`*) echo hi;;`): "not JSON",
		scripted(`*) exit;;`):    "ended without an answer",
		scripted(`*) echo '{"f":"book","vaule":1}';;`):     `unknown field "vaule"`,
		scripted(`*) echo '{"f":"setup"}';;`):              "meaning for clients",
		scripted(`*) echo '{"f":"bookings"}';;`):           "a list of operations",
		scripted(`*) printf '{"f":"bookings"}\nnull\n';;`): "surplus line",
	} {
		d.Run(t, "--generator", generator, "--recovery", "100ms").Want(t, clitest.ExitFailed, "the generator", want)
	}
	alias := strings.Replace(d.Address, "127.0.0.1", "[::ffff:127.0.0.1]", 1)
	d.Run(t, "--at", alias, "--treat", "n2=read-only", "--generator", scripted(`*) echo '{"f":"bookings"}';;`)).Want(t, clitest.ExitFailed, "for the read-only node n2")
}
