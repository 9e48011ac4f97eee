//go:build unix

package cli

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
	"github.com/torture-harness/torture/run/conduct"
)

// seatPrograms returns the commands of the generator and the judge of examples/own-workload.
func seatPrograms(t *testing.T) (generator, judge string) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("the example needs python3")
	}
	const dir = "python3 ../examples/own-workload/"
	return dir + "generator.py", dir + "judge.py"
}

func TestContainerOwnWorkload(t *testing.T) {
	generator, judge := seatPrograms(t)
	flags := []string{"--generator", generator, "--judge", judge}
	testDepot(t,
		depotCase{faults: []string{killOne}, flags: flags},
		depotCase{defect: "no-disk", anomaly: "lost-booking", faults: []string{killOne}, flags: flags},
	)
}

func TestOwnWorkload(t *testing.T) {
	generator, judge := seatPrograms(t)
	depot := strangertest.DepotExecutable(t)
	own := []string{"--generator", generator, "--judge", judge, "--recovery", "100ms", "--clients", "8"}
	t.Run("valid", func(t *testing.T) {
		d, runs := depotAt(t, depot, ""), t.TempDir()
		d.run(t, append(own, "--store", runs)...).want(t, exitValid, "no seat is sold twice")
		dir := onlyRun(t, runs)
		before := read(t, dir, store.ResultName)
		do(t, "check", dir).want(t, exitUsage, "executes no stored command", "judge.py")
		if read(t, dir, store.ResultName) != before {
			t.Error("a refused check has changed the result")
		}
		do(t, "check", dir, "--judge", "echo oops >&2; exit 3").want(t, exitFailed, "UNKNOWN", "exit status 3", "stderr:  oops")
		do(t, "check", dir, "--judge", judge).want(t, exitValid, "no booking is lost")
		do(t, "replay", dir, "--store", t.TempDir()).want(t, exitValid, "judge program: "+judge, "no booking is lost")
	})
	t.Run("invalid", func(t *testing.T) {
		junit, runs := filepath.Join(t.TempDir(), "junit.xml"), t.TempDir()
		depotAt(t, depot, "double-booking").run(t, append(own, "--junit", junit, "--store", runs)...).want(t, exitInvalid, "The judge reports double-booking: seat")
		dir := onlyRun(t, runs)
		for _, file := range []string{junit, filepath.Join(dir, store.ReportName)} {
			if !strings.Contains(read(t, file), "was sold twice") {
				t.Errorf("%s lacks the anomaly", file)
			}
		}
		do(t, "check", dir, "--judge", approves).want(t, exitInvalid, "was sold twice")
		history := filepath.Join(dir, store.HistoryName)
		do(t, "check", history, "--judge", judge).want(t, exitInvalid, "double-booking", "was sold twice")
		do(t, "check", history, "--judge", "echo nonsense").want(t, exitFailed, "not JSON")
		do(t, "check", history, "--judge", judge, "--checker", "set").want(t, exitUsage, "one checker")
	})
	t.Run("without a judge", func(t *testing.T) {
		runs := t.TempDir()
		depotAt(t, depot, "double-booking").run(t, "--generator", generator, "--recovery", "100ms", "--clients", "8", "--store", runs).want(t, exitUnknown, "pass --judge")
		do(t, "check", onlyRun(t, runs)).want(t, exitUnknown, "pass --judge")
		do(t, "check", onlyRun(t, runs), "--judge", judge).want(t, exitInvalid, "double-booking")
	})
}

// Judges in the shell.
const (
	approves = `cat >/dev/null; echo '{"verdict":"valid","checked":["my rule"]}'`
	objects  = `cat >/dev/null; echo '{"kind":"stale-read","why":"my rule is broken","ops":[0]}'; echo '{"verdict":"invalid"}'`
)

func TestMistypedProgramFailsBeforeTheLoad(t *testing.T) {
	d := runningDepot{loopback(t).Addr().String(), "exit 1"}
	d.run(t, "--judge", "./nosuch").want(t, exitFailed, `the judge "./nosuch" cannot start`)
	d.run(t, "--generator", "./nosuch").want(t, exitFailed, `the generator "./nosuch"`)
}

func TestNoCheckUndoesTheFindOfAJudge(t *testing.T) {
	runs := releasedRuns(t, "d8e3c38")
	dir := filepath.Join(runs, "counter")
	do(t, "check", dir, "--judge", approves).want(t, exitValid)
	do(t, "check", dir, "--judge", objects).want(t, exitInvalid)
	do(t, "check", dir, "--judge", "exit 3").want(t, exitFailed)
	for _, flags := range [][]string{{"--judge", approves}, nil, {"--order", "time", "--compact"}} {
		do(t, append([]string{"check", dir}, flags...)...).want(t, exitInvalid, "my rule is broken", "verdict of an earlier judge")
	}
	do(t, "prune", "--keep", "0", "--store", runs).want(t, exitValid)
	if !exists(dir) {
		t.Error("prune has removed the run")
	}
}

func TestAnotherJudgeDoesNotDecideForTheRunsOwn(t *testing.T) {
	for verdict, code := range map[string]int{"vacuous": exitVacuous, "unknown": exitUnknown} {
		dir, own := filepath.Join(releasedRuns(t, "d8e3c38"), "counter"), `eval "$OWN_JUDGE"`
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
			{own, "exit 3", exitFailed}, {doubts, "", code}, {approves, "", exitValid},
			{own, doubts, code}, {approves, "", code}, {"exit 3", "", exitFailed}, {approves, "", code},
			{own, approves, exitValid},
		} {
			t.Setenv("OWN_JUDGE", step.script)
			do(t, "check", dir, "--judge", step.command).want(t, step.code)
		}
	}
}

func TestJudgeBesideAWorkload(t *testing.T) {
	depot := strangertest.DepotExecutable(t)
	depotAt(t, depot, "dropped-adds").run(t, "--workload", "set", "--judge", approves).want(t, exitInvalid, "lost", "my rule")
	got := depotAt(t, depot, "").run(t, "--workload", "set", "--judge", objects)
	if got.want(t, exitInvalid, "my rule is broken"); strings.Contains(got.out, "The broken rule") {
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
	got := depotAt(t, strangertest.DepotExecutable(t), "").run(t, "--generator", generator, "--time-limit", "1h", "--recovery", "100ms", "--json")
	got.want(t, exitUnknown, "pass --judge")
	dir := decode[conduct.Outcome](t, got).Run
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
	if told := strings.Count(read(t, dir, "generator.log"), `"type":"ok"`); booked != 25 || told != 25 || !slices.Equal(finalKeys, []string{"1", "2", "3"}) {
		t.Errorf("%d bookings, of which the generator learned %d, and the final keys %v", booked, told, finalKeys)
	}
}

func TestBrokenGenerator(t *testing.T) {
	d := depotAt(t, strangertest.DepotExecutable(t), "")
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
		d.run(t, "--generator", generator, "--recovery", "100ms").want(t, exitFailed, "the generator", want)
	}
	alias := strings.Replace(d.address, "127.0.0.1", "[::ffff:127.0.0.1]", 1)
	d.run(t, "--at", alias, "--treat", "n2=read-only", "--generator", scripted(`*) echo '{"f":"bookings"}';;`)).want(t, exitFailed, "for the read-only node n2")
}
