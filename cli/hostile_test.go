package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
)

// Numbers that no run can have are rejected before torture allocates anything by
// them, in flags, run.json and schedules.
func TestNumbersOutOfBounds(t *testing.T) {
	for _, c := range []struct{ flag, value, want string }{
		{"--nodes", "1000000000", "want 1 to 99"},
		{"--clients", "2000000000", "want 1 to 10000"},
		{"--rate", "1e300", "want 1e-06 to 1e+06"},
		{"--recovery", "2562047h47m", "want 0s to 10000h0m0s"},
		{"--time-limit", "2562047h47m", "want 0s to 10000h0m0s"},
		{"--timeout", "2562047h47m", "want 0s to 10000h0m0s"},
		{"--interval", "2562047h47m", "want 0s to 10000h0m0s"},
	} {
		for _, command := range []string{"run", "hunt"} {
			args := []string{command, "total", c.flag, c.value, "--store", t.TempDir()}
			if command == "run" {
				args = append(args, "--world", "sim")
			}
			d := do(t, args...)
			d.Want(t, exitUsage, "torture: "+c.flag+" ", c.want)
		}
	}
	do(t, "hunt", "total", "--workers", "1000000", "--store", t.TempDir()).Want(t, exitUsage, "--workers 1000000: want at most 1024")
	store := t.TempDir()
	clitest.Put(t, filepath.Join(store, "r", "run.json"), `{"version":2,"target":"total","world":"sim","nodes":1000000000}`)
	dir := filepath.Join(store, "r")
	for _, command := range []string{"check", "replay", "shrink"} {
		do(t, command, dir).Want(t, exitUsage, "run.json: nodes is 1000000000: want 1 to 99")
	}
	do(t, "list", "--store", store).Want(t, exitValid, "broken: ", "nodes is 1000000000")
	schedule := clitest.Write(t, "s.jsonl", `{"schedule":1,"run":{"version":2,"target":"total","world":"sim","clients":2000000000}}`+"\n")
	do(t, "replay", schedule).Want(t, exitUsage, "s.jsonl:1: first line of the schedule: field run: clients is 2000000000: want 1 to 10000")
	for params, want := range map[string]string{
		`"kind":"delay","params":{"delay":"2562047h"}`:             "params.delay is 2562047h0m0s: want at most 10000h0m0s",
		`"kind":"bandwidth","params":{"rate":1000000000000000000}`: "from 1 to 1000000000000",
		`"kind":"loss","params":{"probability":1.5}`:               "(0, 1], not 1.5",
	} {
		schedule := clitest.Write(t, "s.jsonl", `{"time":"1s","process":"nemesis/`+strings.Split(params, `"`)[3]+`","f":"inject","value":{"id":"x","targets":["n1"],`+params+"}}\n")
		do(t, "run", "total", "--world", "sim", "--schedule", schedule, "--store", t.TempDir()).Want(t, exitUsage, want)
	}
}

// Flags can raise the limits on input files.
func TestLimitFlags(t *testing.T) {
	file := clitest.Write(t, "h.jsonl", `{"process":0,"type":"invoke","f":"write","value":1`+strings.Repeat(" ", 2000)+"}\n"+`{"process":0,"type":"ok","f":"write"}`+"\n")
	check := []string{"check", file, "--checker", "linearizable", "--store", t.TempDir()}
	do(t, append(check, "--max-record", "1kB")...).Want(t, exitUsage, file+":1: the line is longer than 1024 bytes: raise the limit with --max-record")
	do(t, append(check, "--max-record", "1MB")...).Want(t, exitVacuous, "1 operation: 1 ok")
	do(t, append(check, "--max-record", "2GB")...).Want(t, exitUsage, "want a size from 1 to 1GB, such as 64MB")
	do(t, append(check, "--max-ratio", "-1")...).Want(t, exitUsage, "--max-ratio")
	out := filepath.Join(t.TempDir(), "out.edn")
	do(t, "run", "total", "--world", "sim", "--schedule", file, "--max-record", "1kB").Want(t, exitUsage, "raise the limit with --max-record")
	do(t, "convert", file, out, "--max-record", "1kB").Want(t, exitUsage, "--max-record")
	if _, err := os.Stat(out); err == nil {
		t.Error("something was written")
	}
	// What list does not read it names, and the flag with which it does.
	runs := t.TempDir()
	clitest.Put(t, filepath.Join(runs, "r", "run.json"), `{"version":1,"target":"total","workload":"w","world":"sim"}`+strings.Repeat(" ", 2000))
	clitest.Put(t, filepath.Join(runs, "r", "history.jsonl"), "")
	clitest.Put(t, filepath.Join(runs, "r", "result.json"), `{"version":1,"verdict":"valid","state":"complete"}`)
	do(t, "list", "--store", runs, "--max-record", "1kB").Want(t, exitValid, "broken: ", "raise the limit with --max-record")
	do(t, "list", "--store", runs, "--max-record", "1MB").Want(t, exitValid, "total/w")
	do(t, "prune", "--keep", "0", "--store", runs, "--max-record", "1kB").Want(t, exitValid, "removed 0 runs")
}

// Run directories from other people cannot forge rows of a list, or control the
// terminal.
func TestListOfHostileStore(t *testing.T) {
	store := t.TempDir()
	const evil = "x\\n\\u001b]0;title\\u0007run-9  valid\\u009b"
	for i, dir := range []string{"bad\nrun-8  valid\x1b[2J", "r"} {
		clitest.Put(t, filepath.Join(store, dir, "run.json"), fmt.Sprintf(`{"version":2,"target":"%[1]s","workload":"%[1]s","world":"%[1]s","bug":"%[1]s"}`, evil))
		clitest.Put(t, filepath.Join(store, dir, "history.jsonl"), "")
		clitest.Put(t, filepath.Join(store, dir, "result.json"), fmt.Sprintf(`{"version":%d,"verdict":"%s","state":"%s"}`, 1, evil, []string{evil, "complete"}[i]))
	}
	clitest.Put(t, filepath.Join(store, "broken\n\x1b[1m", "run.json"), "{")
	d := do(t, "list", "--store", store)
	d.Want(t, exitValid, `\n`, `\x1b]0;title`)
	if lines := strings.Count(d.Stdout, "\n"); lines != 5 || strings.ContainsAny(d.Stdout, "\x1b\a\r\u009b") {
		t.Errorf("%d lines, want 5: %q", lines, d.Stdout)
	}
	if d := do(t, "list", "--json", "--store", store); strings.ContainsAny(d.Stdout, "\x1b\a\r\u009b") || !strings.Contains(d.Stdout, evil) {
		t.Errorf("as JSON: %q", d.Stdout)
	}
	for _, command := range [][]string{{"check", filepath.Join(store, "r")}, {"check", filepath.Join(store, "none\x1b[2J\nok")}, {"check", filepath.Join(store, "broken\n\x1b[1m")},
		{"check", clitest.Write(t, "h\x1b[2J.jsonl", `{"process":0,"type":"x\u001b"}`), "--checker", "set"}, {"list", "--sort", "\x1b[2J"}, {"targets", "show", "\x1b[2J"}} {
		if d := do(t, command...); d.Code != exitUsage || strings.Contains(d.Stdout+d.Stderr, "\x1b") {
			t.Errorf("torture %q: exit %d, %q", command, d.Code, d.Stdout+d.Stderr)
		}
	}
}
