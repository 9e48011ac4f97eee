package cli

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// An excuse says why TestManualCommands does not run some commands as they stand.
type excuse struct {
	commands string // a pattern for the page's name, a colon, a space and the command
	why      string
	dry      bool // the commands run with --dry-run instead
}

// excuses is the list of the commands in the user docs that TestManualCommands does not run. The first match counts.
var excuses = []excuse{
	{commands: `^(manual/)?(README|programs)\.md: \$ `, why: "TestTutorialOfPrograms runs them"},
	{commands: `^manual/tutorial\.md: \$ `, why: "TestTutorialInContainers runs them"},
	{commands: `^manual/applications\.md: \$ BUG=`, why: "it takes minutes, and examples/check has its case payments/key-outside"},
	{commands: `^manual/applications\.md: \$ `, why: "TestJobsManual and TestUpgradeManual run them"},
	{commands: `^manual/(check|databases|go|results)\.md: \$ `, why: "TestTranscripts runs them"},
	{commands: `^manual/go\.md: |: go mod edit -replace`, why: "TestTutorial runs them"},
	{commands: `: cp -r examples/|go install ./cmd/torture`, why: "the tutorials' tests do the same in a temporary folder"},
	{commands: `^README\.md: make `, why: "CI calls make test, and make run only builds torture and runs raft"},
	{commands: `: examples/check `, why: "the nightly job runs it"},
	{commands: `: docker (load|run) `, why: "they need a release, and packaging/check runs them"},
	{commands: `: (systemctl --user|export DOCKER_HOST)`, why: "they need rootless Podman, which make platforms tests"},
	{commands: `: go doc |go test `, why: "they are commands of Go, and the benchmarks take hours"},
	{commands: `: torture explore total$`, why: "it takes minutes, and make selftest explores this target"},
	{commands: `--on kubernetes`, why: "it needs a cluster and a registry", dry: true},
	{commands: `--at `, why: "they need the reader's servers", dry: true},
	{commands: `--compose |: torture run (etcd|redis) `, why: "they need an engine, and up to hours", dry: true},
}

// shellBlock matches a code block with commands, and manualCommand one of them, whose output may follow.
var (
	shellBlock    = regexp.MustCompile(`^(?:sh|console)?\n`)
	manualCommand = regexp.MustCompile(`(?m)^(?:\$ .*|(?:\w+=\S+ )*(?:torture|make|go|docker|cd|cp|export|systemctl|\S*/\S+) .*)$`)
)

// commandsOf returns the commands in the code blocks of a page.
func commandsOf(page string) (commands []string) {
	for i, block := range strings.Split(page, "```") {
		if i%2 == 0 || !shellBlock.MatchString(block) {
			continue
		}
		found := manualCommand.FindAllString(strings.ReplaceAll(block, "\\\n", ""), -1)
		if strings.Contains(block, "\n$ ") { // the other lines are output
			found = slices.DeleteFunc(found, func(line string) bool { return !strings.HasPrefix(line, "$ ") })
		}
		commands = append(commands, found...)
	}
	return commands
}

// TestManualCommands runs each command of the README, the manual and the reference, or finds its excuse.
func TestManualCommands(t *testing.T) {
	short.Skip(t, "the commands in the documents")
	pages := []string{"../README.md"}
	for _, pattern := range []string{"../docs/manual/*.md", "../docs/reference/*.md"} {
		found, _ := filepath.Glob(pattern) // the pattern is well-formed
		pages = append(pages, found...)
	}
	used := map[int]bool{}
	for _, path := range pages {
		page := strings.TrimPrefix(strings.TrimPrefix(path, "../"), "docs/")
		var script []string
		for _, command := range commandsOf(clitest.Read(t, path)) {
			i := slices.IndexFunc(excuses, func(e excuse) bool { return regexp.MustCompile(e.commands).MatchString(page + ": " + command) })
			used[i] = true
			switch {
			case i < 0, excuses[i].dry && strings.HasSuffix(command, " --dry-run"):
				script = append(script, command)
			case excuses[i].dry:
				script = append(script, command+" --dry-run")
			}
		}
		if script != nil {
			t.Run(page, func(t *testing.T) { runAsReader(t, page, script) })
		}
	}
	for i, e := range excuses {
		if !used[i] {
			t.Errorf("no command needs the excuse that %s", e.why)
		}
	}
}

// runAsReader runs the commands of a page in a folder with the files that they name. Long searches get fewer seeds and shorter runs.
func runAsReader(t *testing.T, page string, script []string) {
	t.Parallel()
	dir, bin := readersFolder(t, page), t.TempDir()
	err := os.Symlink(clitest.Self(t), filepath.Join(bin, "torture"))
	if err != nil {
		t.Fatal(err)
	}
	shorter := strings.NewReplacer("--seeds 2000", "--seeds 2", "--seeds 3000", "--seeds 2", "torture matrix ", "torture matrix --seeds 1 ", "runs/…", "$(ls -d runs/2* | head -1)")
	home := dir
	for _, command := range script {
		if folder, ok := strings.CutPrefix(command, "cd "); ok {
			dir = filepath.Join(home, folder)
			continue
		}
		cmd := exec.Command("bash", "-o", "pipefail", "-c", shorter.Replace(command))
		cmd.Dir, cmd.Env = dir, append(cmd.Environ(), "DOCKER_HOST="+clitest.NoEngine, "PATH="+bin+string(os.PathListSeparator)+os.Getenv("PATH"))
		out, _ := cmd.CombinedOutput() // the exit code is verified below
		code := cmd.ProcessState.ExitCode()
		if code != exitValid && (code != exitInvalid || !strings.Contains(string(out), "INVALID")) {
			t.Errorf("%s: exit code %d:\n%s", command, code, out)
		}
	}
}

// readersFolder returns a folder with the examples, a compose file, a client, a file for --known and an invalid run.
func readersFolder(t *testing.T, page string) string {
	dir, system := t.TempDir(), "../examples/tutorial"
	if page == "manual/databases.md" {
		system = "../examples/patroni"
	}
	examples, err := filepath.Abs("../examples")
	err = errors.Join(err, os.CopyFS(dir, os.DirFS(system)), os.Symlink(examples, filepath.Join(dir, "examples")),
		os.WriteFile(filepath.Join(dir, "client"), []byte("#!/bin/sh\nexec python3 client.py\n"), 0o777),
		os.WriteFile(filepath.Join(dir, "known.txt"), []byte("lost under power\n"), 0o666))
	if err != nil {
		t.Fatal(err)
	}
	if page == "manual/results.md" || page == "reference/secrets.md" {
		const run = "run raft --world sim --seed 7 --bug local-reads --nemesis partition --time-limit 3s --store"
		clitest.Run(t, append(strings.Fields(run), filepath.Join(dir, "runs"))...).Want(t, exitInvalid)
	}
	return dir
}
