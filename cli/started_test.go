package cli

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/targets/all"
)

// envStarted makes the test program print commands as it was started itself.
const envStarted = "TORTURE_TEST_STARTED"

// Each printed command works if it is pasted into the shell in which torture was
// started.
func TestPastedCommands(t *testing.T) {
	t.Parallel()
	short.Skip(t, "repeated checks of whole runs")
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "my tools"), 0o777); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(clitest.Self(t), filepath.Join(dir, "my tools", "torture")); err != nil {
		t.Fatal(err)
	}
	const program = "'./my tools/torture'"
	shell := func(command string) clitest.Result {
		t.Helper()
		cmd := exec.Command("sh", "-c", command)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), envStarted+"=1", "DOCKER_HOST="+clitest.NoEngine)
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState == nil {
			t.Fatal(err)
		}
		return clitest.Result{Args: []string{command}, Code: cmd.ProcessState.ExitCode(), Stdout: string(out)}
	}
	printed := func(d clitest.Result) (commands []string) {
		commands = regexp.MustCompile(regexp.QuoteMeta(program)+` [^\n]*`).FindAllString(d.Stdout, -1)
		if strings.Contains(strings.ReplaceAll(d.Stdout, program, ""), " torture ") {
			t.Errorf("%s names a command that starts otherwise:\n%s", d.Args, d)
		}
		return commands
	}

	found := shell(program + " hunt total --bug local-first --time-limit 5s --seeds 20 --workers 1 --no-shrink --store 'my runs'")
	found.Want(t, exitInvalid, "  invalid: seed ")
	commands := printed(found)
	if len(commands) != 2 || !strings.Contains(commands[0], " run total ") || !strings.Contains(commands[1], " replay 'my runs/") {
		t.Fatalf("%q\n%s", commands, found)
	}
	for _, command := range commands {
		shell(command).Want(t, exitInvalid, "total-order")
	}

	vacuous := shell(program + " hunt total --time-limit 100ms --nemesis none --seeds 2 --workers 1 --aim '!primaries'")
	vacuous.Want(t, exitVacuous, "vacuous: seed 0", "vacuous: seed 1")
	if commands = printed(vacuous); len(commands) != 2 {
		t.Fatalf("%q\n%s", commands, vacuous)
	}
	shell(commands[1]).Want(t, exitVacuous, "seed 1", "few-operations")

	failed := shell(program + " hunt raft --time-limit 10h --seeds 1 --seed-limit 100ms --workers 1")
	failed.Want(t, exitFailed, "failed: seed 0: not finished after 100ms of real time: raise --seed-limit")
	if commands = printed(failed); len(commands) != 1 || !strings.HasSuffix(commands[0], " run raft --time-limit 10h0m0s --world sim --swarm --seed 0") {
		t.Errorf("%q\n%s", commands, failed)
	}
	shell(program+" list --store none").Want(t, exitValid, program+" run breaker --store none makes one")
	shell(program+" run raft --nope").Want(t, exitUsage, "(see "+program+" run raft --help)")
}

// Printed commands begin as the user started torture, not with the word torture.
// Only the texts of the help and stored files use that word.
func TestNoCommandIsNamedOtherwise(t *testing.T) {
	var names []string
	for _, c := range newRootCommand(&app{targets: all.Targets()}).Commands() {
		names = append(names, c.Name())
	}
	command := regexp.MustCompile(`\btorture (` + strings.Join(names, "|") + `)\b`)
	stored := map[string]bool{
		"internal/results/conduct/judge.go": true, "internal/results/conduct/advice.go": true, // see pasteable
		"report/measured.go": true,                                                                   // a page for the repository
		"cli/topics.go":      true, "cli/topics_checkers.go": true, "cli/topics_kubernetes.go": true, // help, whose pages replace the word
	}
	texts := []string{"Long", "Example", "Short"}
	err := filepath.WalkDir("..", func(path string, d fs.DirEntry, err error) error {
		if path = filepath.ToSlash(path); path == "../cli/internal/clitest" { // code of tests
			return fs.SkipDir
		}
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || stored[strings.TrimPrefix(path, "../")] {
			return err
		}
		set := token.NewFileSet()
		file, err := parser.ParseFile(set, path, nil, 0)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.KeyValueExpr:
				key, ok := n.Key.(*ast.Ident)
				return !ok || !slices.Contains(texts, key.Name)
			case *ast.FuncDecl:
				return n.Name.Name != "targetHelp" && n.Name.Name != "seeAlso"
			case *ast.BasicLit:
				if text, err := strconv.Unquote(n.Value); err == nil && command.MatchString(text) {
					t.Errorf("%s: a command for the user begins with what started torture (app.torture, Conductor.Program): %q", set.Position(n.Pos()), text)
				}
			}
			return true
		})
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// Commands in the files begin as torture was started, like those on the terminal.
func TestJobFilesNameTheCommand(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	for _, command := range []string{"hunt total --seeds 1 --first 3", "run total --world sim --seed 3"} {
		dir := t.TempDir()
		file, summary := filepath.Join(dir, "junit.xml"), filepath.Join(dir, "summary.md")
		args := append(strings.Fields(command), "--bug", "local-first", "--time-limit", "5s", "--store", dir, "--junit", file, "--summary", summary)
		a := &app{stdout: io.Discard, stderr: io.Discard, args: args, targets: all.Targets(), program: "./counter"}
		if code := a.execute(); code != exitInvalid {
			t.Fatalf("%s: exit code %d", command, code)
		}
		for _, path := range []string{file, summary} {
			text := clitest.Read(t, path)
			other := regexp.MustCompile(`torture (replay|run total -).*`).FindString(text)
			if other != "" || !strings.Contains(text, "./counter run total -") || !strings.Contains(text, "./counter replay ") {
				t.Errorf("%s: found %q in\n%s", command, other, text)
			}
		}
	}
}
