package cli

import (
	"encoding/json"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
	"github.com/torture-harness/torture/internal/testaid/tty"
)

// A session runs commands in one folder, on a terminal of 80 by 24.
type session struct {
	t   *testing.T
	dir string
}

func newSession(t *testing.T) session {
	t.Parallel()
	short.Skip(t, "whole commands on a terminal")
	return session{t, t.TempDir()}
}

// command returns the command of a line without quotes, such as "torture list". It finds no engine.
func (s session) command(line string) *exec.Cmd {
	words := strings.Fields(line)
	cmd := exec.Command(clitest.Self(s.t), words[1:]...)
	cmd.Args[0], cmd.Dir = words[0], s.dir
	cmd.Env = append(cmd.Environ(), "DOCKER_HOST="+clitest.NoEngine)
	return cmd
}

// copied matches a line that the terminal may wrap, since only a command or an address follows its label.
var copied = regexp.MustCompile(`^ *\w* +(torture [a-z]+ |https://\S+$)`)

// text runs a command, verifies its exit code, and returns the text that stays on the terminal, without colours.
func (s session) text(code int, line string) string {
	s.t.Helper()
	cmd := s.command(line)
	text := tty.Run(s.t, cmd, 80)
	if got := cmd.ProcessState.ExitCode(); got != code {
		s.t.Fatalf("%s: exit code %d, want %d:\n%s", line, got, code, text)
	}
	return text
}

// shows returns the lines of text, and verifies that they fit.
func (s session) shows(code int, line string) []string {
	s.t.Helper()
	lines := strings.Split(strings.TrimSuffix(s.text(code, line), "\n"), "\n")
	for _, row := range lines {
		if layout.Width(row) > 80 && !copied.MatchString(row) {
			s.t.Errorf("%s: this line has %d columns: %s", line, layout.Width(row), row)
		}
	}
	return lines
}

// piped runs a command without a terminal, and returns its stdout.
func (s session) piped(line string) string {
	out, _ := s.command(line).Output() // the error is the verdict
	return string(out)
}

// lastRun returns the directory of the newest run, from the session's folder.
func (s session) lastRun() string {
	s.t.Helper()
	runs, err := fs.Glob(os.DirFS(s.dir), "runs/2*")
	if err != nil || len(runs) == 0 {
		s.t.Fatalf("no run in %s: %v", s.dir, err)
	}
	return runs[len(runs)-1]
}

// With --verbose, a terminal shows the words of a pipe in narrower lines, and the common names of anomalies.
func TestTerminalHasTheWordsOfAPipe(t *testing.T) {
	s := newSession(t)
	s.piped("torture gen list-append --anomaly G2-item --out h.edn")
	s.piped("torture run 2pc --bug forget-prepared --time-limit 8s --world sim --swarm --seed 1")
	for _, line := range []string{"torture check h.edn", "torture check " + s.lastRun()} {
		piped := s.piped(line)
		if !slices.ContainsFunc(strings.Split(piped, "\n"), func(row string) bool { return len(row) > 110 }) {
			t.Errorf("%s: a pipe has no long line:\n%s", line, piped)
		}
		shown := strings.Join(s.shows(exitInvalid, line+" --verbose"), "\n")
		dense := strings.NewReplacer(" ", "", "\n", "")
		named := strings.ReplaceAll(piped, "\nG2-item", "\nwrite skew (G2-item)")
		if strings.Contains(piped, "write skew") || !strings.HasPrefix(dense.Replace(shown), dense.Replace(named)) {
			t.Errorf("%s: a terminal shows\n%s\nand a pipe\n%s", line, shown, piped)
		}
	}
}

// Only a user's terminal gets the short result.
func TestWhoGetsTheDetail(t *testing.T) {
	s := newSession(t)
	const run, late = "torture run raft --world sim --seed 2 --nemesis kill --aim one --time-limit 3s", "a final read of every written key"
	if shown := s.text(exitValid, run); strings.Contains(shown, late) ||
		!regexp.MustCompile(`\n  checked +register: linearizability per key; and \d+ more \(--verbose\)\n`).MatchString(shown) {
		t.Errorf("the result is not short:\n%s", shown)
	}
	check := "torture check " + s.lastRun()
	inCI := exec.Command("env", "CI=true", clitest.Self(t), "check", filepath.Join(s.dir, s.lastRun()))
	for _, whole := range []string{s.piped(run), s.text(exitValid, check+" --verbose"), tty.Run(t, inCI, 80)} {
		if !strings.Contains(whole, late) || strings.Count(whole, "VALID") != 1 {
			t.Errorf("want one verdict, and %q:\n%s", late, whole)
		}
	}
}

// The whole output of these commands fits a screen, and has its verdict and its anomaly once.
func TestResultsFitOneScreen(t *testing.T) {
	s := newSession(t)
	s.piped("torture gen list-append --anomaly G2-item --out h.edn")
	for line, once := range map[string][]string{
		"run raft --world sim --seed 7 --time-limit 40s --nemesis kill,partition":           {"VALID", "runs/2"},
		"run raft --world sim --seed 7 --bug local-reads --nemesis partition":               {"INVALID", "stale-read", "answered “read k4” with 44", "n2 (follower) was cut off"},
		"run 2pc --bug forget-prepared --time-limit 8s --world sim --swarm --seed 1":        {"INVALID", "early-release", "write-locked key 3", "voted yes on T2", "read-locked key 3"},
		"hunt raft --bug local-reads --nemesis partition --time-limit 5s --workers 1":       {"INVALID", "stale-read", "1 invalid"},
		"hunt chain --bug ack-at-head --nemesis none --time-limit 1s --workers 1 --seeds 1": {"INVALID", "1 invalid"},
		"check h.edn": {"INVALID", "G2-item)", "read key 10 without 1"},
	} {
		text := tty.Run(t, s.command("torture "+line), 100)
		rows := 0
		for row := range strings.Lines(text) {
			rows += max(1, (layout.Width(row)+99)/100)
		}
		if rows > 24 {
			t.Errorf("%s has %d rows:\n%s", line, rows, text)
		}
		for _, phrase := range once {
			if strings.Count(text, phrase) != 1 {
				t.Errorf("%s must have %q once:\n%s", line, phrase, text)
			}
		}
	}
}

// Package layout has a list of the commands, by which it finds them in a line.
func TestNoCommandIsFolded(t *testing.T) {
	for _, cmd := range visibleCommands(testApp(nil))[1:] {
		if line := cmd.CommandPath() + " with some long arguments"; layout.Fold(line, 20) != line {
			t.Errorf("%s is folded", cmd.CommandPath())
		}
	}
}

// concludes runs a command, and verifies that it ends with a verdict, a sentence and a next command, in that order.
// The patterns must match the beginnings of these. It returns the next command.
func (s session) concludes(code int, line, verdict, sentence, next string) string {
	s.t.Helper()
	text := strings.Join(s.shows(code, line), "\n")
	found := regexp.MustCompile(`(?m)^` + verdict + `.*\n(?:.*\n)*  ` + sentence + `.*\n(?:.*\n)*  next +(` + next + `.*)\z`).FindStringSubmatch(text)
	if found == nil {
		s.t.Fatalf("%s does not end with %q, %q and %q:\n%s", line, verdict, sentence, next, text)
	}
	return found[1]
}

func TestNextCommandsLeadFromAVacuousRunToAHunt(t *testing.T) {
	s := newSession(t)
	const run = "torture run raft --world sim --seed 2 --nemesis kill --aim all --budget all --time-limit 3s"
	next := s.concludes(exitVacuous, run, "VACUOUS  raft/register", "Too little happened: none of", "torture run raft --aim one ")
	next = s.concludes(exitValid, next, "VALID  raft/register", `load +\d+ operations`, "torture hunt raft --aim one ")
	if strings.Contains(next, "--seed") {
		t.Errorf("a hunt has no seed: %s", next)
	}
	s.text(exitValid, next+" --dry-run")
	if piped := s.piped(run); strings.Count(piped, "VACUOUS") != 1 || strings.Contains(piped, " next ") {
		t.Errorf("a pipe has a conclusion:\n%s", piped)
	}
	next = s.concludes(exitVacuous, "torture run total --world sim --seed 1 --nemesis kill --time-limit 500ms", "VACUOUS", "Too little", "torture run total .*--time-limit 30s")
	s.concludes(exitValid, next, "VALID", "checked", "torture hunt total")
}

func TestNextCommandLowersTheBudget(t *testing.T) {
	s := newSession(t)
	const run = "torture run raft --world sim --seed 1 --nemesis kill --budget all --interval 200ms --time-limit 3s"
	next := s.concludes(exitVacuous, run, "VACUOUS", "Too little happened", "torture run raft .*--budget minority ")
	s.text(exitValid, next+" --dry-run")
}

func TestNextCommandsLeadFromAFindToItsReport(t *testing.T) {
	s := newSession(t)
	const hunt = "torture hunt raft --bug local-reads --nemesis partition --time-limit 5s --workers 1"
	next := s.concludes(exitInvalid, hunt+" --no-shrink", "INVALID  raft/", `stale-read(?s:.*)hunt +\d+ seeds?: .*1 invalid`, "torture shrink runs/")
	next = s.concludes(exitInvalid, next, "INVALID  raft/", "stale-read", `torture replay runs/\S+-shrunk`)
	s.concludes(exitInvalid, next+" --times 2", "INVALID  raft/", "stale-read(?s:.*)replays +2 of 2 were invalid", "torture serve")
}

func TestHuntsWithoutAFindConclude(t *testing.T) {
	s := newSession(t)
	const hunt = "torture hunt total --nemesis none --steady --seeds 2 --workers 1 --time-limit "
	next := s.concludes(exitValid, hunt+"3s", "VALID  hunt  2 seeds: 2 valid", "No run broke a guarantee", "torture hunt total .*--first 2 --seeds 2")
	s.concludes(exitValid, next, "VALID", "No run broke", "torture hunt total .*--first 4 ")
	_, detail, _ := strings.Cut(s.text(exitValid, hunt+"3s"), "\n  detail ")
	detail, _, _ = strings.Cut(detail, "\n")
	if text := s.text(exitValid, detail); !strings.Contains(text, "2 seeds: 2 valid, 0 invalid") {
		t.Errorf("%s does not print the detail of the hunt:\n%s", detail, text)
	}
	s.concludes(exitVacuous, hunt+"100ms", "VACUOUS  hunt  2 seeds: 2 vacuous", "Too little happened", "torture run total .*--seed 0")

	merge := s.concludes(exitValid, hunt+"3s --store shards --shard 1/2", "VALID  hunt  1 seed", "No run broke", "torture merge shards")
	s.concludes(exitUnknown, merge, "UNKNOWN  hunt  1 seed", "The hunt is incomplete: ", "torture help merge")
	s.piped(hunt + "3s --store shards --shard 2/2")
	next = s.concludes(exitValid, merge, "VALID  hunt  2 seeds", "No run broke", "torture hunt total --first 2 --seeds 2 ")
	s.text(exitValid, next+" --dry-run")
}

func TestCheckOfAFileConcludes(t *testing.T) {
	s := newSession(t)
	s.piped("torture gen list-append --anomaly G2-item --out h.edn")
	next := s.concludes(exitInvalid, "torture check h.edn", "INVALID  list-append", `write skew \(G2-item\): `, "torture check h.edn --report h-report")
	s.concludes(exitInvalid, next, "INVALID", `write skew \(G2-item\): `, "torture help anomalies")
	classified := s.text(exitValid, "torture check h.edn --classify --model snapshot-isolation")
	if strings.Count(classified, "the history satisfies ") != 1 || !strings.Contains(classified, "\n  next     torture check ") {
		t.Errorf("want the answer once, and a next command:\n%s", classified)
	}
	if text := s.text(exitInvalid, "torture check h.edn --json"); !json.Valid([]byte(text)) {
		t.Errorf("--json on a terminal: %s", text)
	}
}

func TestHelpFitsTheTerminal(t *testing.T) {
	s := newSession(t)
	s.shows(exitValid, "torture run raft --help")
	s.shows(exitValid, "torture help faults")
}

// A new command needs a line here. The commands that need an engine only print their error.
func TestEveryCommandFitsTheTerminal(t *testing.T) {
	s := newSession(t)
	s.piped("torture run chain --world sim --seed 3 --bug ack-at-head --time-limit 1s")
	run := s.lastRun()
	s.piped("torture hunt total --nemesis none --steady --seeds 1 --workers 1 --time-limit 3s --store shards --shard 1/1")
	unfitted := map[string]string{"serve": "prints only an address", "completion": "prints a script", "reproduce": "prints its runs as run does"}
	covered := map[string]bool{}
	for _, c := range []struct {
		code int
		line string
	}{
		{exitValid, "run raft --world sim --dry-run"},
		{exitValid, "hunt etcd --dry-run"},
		{exitInvalid, "check " + run},
		{exitInvalid, "replay " + run},
		{exitInvalid, "shrink " + run},
		{exitValid, "merge shards"},
		{exitInvalid, "explore chain --bug ack-at-head --workers 1"},
		{exitUnknown, "explore total --depth 3 --workers 1"},
		{exitValid, "selftest total --within 5 --workers 1"},
		{exitValid, "bench primary lag --workers 1"},
		{exitValid, "matrix total --nemesis none --seeds 1 --workers 1"},
		{exitValid, "targets"},
		{exitValid, "list"},
		{exitValid, "share shards copy"},
		{exitValid, "prune --keep 1 --dry-run"},
		{exitValid, "gen list-append --out h.edn"},
		{exitValid, "convert h.edn h.jsonl"},
		{exitValid, "doctor"},
		{exitFailed, "clean"},
		{exitValid, "workloads"},
		{exitValid, "workloads watch"},
		{exitValid, "findings"},
		{exitInvalid, "maelstrom test -w echo --node-count 1 --bin /bin/cat"},
		{exitValid, "help timing"},
	} {
		covered[strings.Fields(c.line)[0]] = true
		s.shows(c.code, "torture "+c.line)
	}
	for _, cmd := range visibleCommands(testApp(nil))[0].Commands() {
		if name := cmd.Name(); !cmd.Hidden && !covered[name] && unfitted[name] == "" {
			t.Errorf("the command %s is not tried", name)
		}
	}
}

func TestTablesFitTheTerminal(t *testing.T) {
	s := newSession(t)
	s.piped("torture run raft --world sim --seed 1 --bug read-index-skips-quorum --time-limit 1s")
	for line, want := range map[string]string{"torture list": "RUN VERDICT BUG", "torture list --sort size": "RUN VERDICT BUG SIZE"} {
		if shown := s.shows(exitValid, line); len(shown) != 3 || strings.Join(strings.Fields(shown[0]), " ") != want {
			t.Errorf("%s: want a row for the run, and the columns %s:\n%s", line, want, strings.Join(shown, "\n"))
		}
	}
	for _, line := range []string{"torture targets", "torture targets show raft", "torture targets show etcd", "torture findings", "torture run raft --world sim --dry-run"} {
		if shown := strings.Join(s.shows(exitValid, line), "\n"); !slices.Equal(strings.Fields(shown), strings.Fields(s.piped(line))) {
			t.Errorf("%s: a terminal shows other words than a pipe:\n%s", line, shown)
		}
	}
}

// The time is up within the first round, which still counts.
func TestSoakGoesOnAfterItsLastRound(t *testing.T) {
	s := newSession(t)
	d := clitest.DepotAt(t, strangertest.DepotExecutable(t), "")
	if err := os.WriteFile(filepath.Join(s.dir, "client"), []byte("#!/bin/sh\nexec "+d.Client+"\n"), 0o777); err != nil {
		t.Fatal(err)
	}
	text := s.text(exitValid, "torture hunt --at "+d.Address+" --client ./client --workload set --time-limit 1s --rate 300 --recovery 200ms --first 7 --for 1ms")
	if _, next, _ := strings.Cut(text, "\n  next"); !strings.Contains(strings.Join(strings.Fields(next), " ")+" ", "--first 8 ") {
		t.Errorf("the next soak does not begin with seed 8:\n%s", text)
	}
}
