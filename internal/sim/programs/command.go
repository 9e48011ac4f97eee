package programs

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/mattn/go-shellwords"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/node"
)

// A command starts the process of a node, in any directory.
type command struct {
	args  []string // the first is the absolute path of the executable
	env   []string
	files []string // the executable, and the arguments that are files
	named []string // these arguments, as the user has written them
}

// commandOf returns the command of the flag bin. An argument that looks like a path and exists becomes absolute,
// since each node has a working directory of its own. So does the script of an interpreter, even without a dot or a slash,
// unless a later argument is a file.
func commandOf(o node.Options) (c command, err error) {
	text := o.Flag(Flag)
	variables, words, err := split(text)
	// A later file shows that the first argument is a subcommand, as in uv run node.py.
	interprets := len(words) > 1 && !strings.ContainsAny(words[0], `/\`) && isFile(words[1]) && !slices.ContainsFunc(words[2:], isFile)
	if err == nil {
		words[0], err = executable(words[0])
	}
	if err != nil {
		return c, fmt.Errorf("--%s %s: %w", Flag, text, err)
	}
	c = command{args: words, env: append(inherited(), variables...), files: []string{words[0]}}
	for i, word := range words[1:] {
		info, err := os.Stat(word)
		if script := i == 0 && interprets; err != nil || !script && !strings.ContainsAny(word, `./\`) {
			continue
		}
		if words[1+i], err = filepath.Abs(word); err != nil {
			return c, err
		}
		if info.Mode().IsRegular() {
			c.files, c.named = append(c.files, words[1+i]), append(c.named, word)
		}
	}
	return c, nil
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// split returns the assignments at the start of a command, and its other words.
func split(text string) (variables, words []string, err error) {
	if isFile(text) { // the path may have spaces
		return nil, []string{text}, nil
	}
	if runtime.GOOS == "windows" {
		text = filepath.ToSlash(text)
	}
	parser := shellwords.NewParser()
	variables, words, err = parser.ParseWithEnvs(text)
	switch {
	case err != nil:
		return nil, nil, errors.New("a quotation mark or a parenthesis has no partner")
	case parser.Position >= 0:
		return nil, nil, errors.New("torture runs the command without a shell. Put pipes and redirections into a script")
	case len(words) == 0:
		return nil, nil, errors.New("it names no program")
	}
	return variables, words, nil
}

// executable returns the absolute path of a program. As in Maelstrom, a file in the current directory needs no "./".
func executable(name string) (string, error) {
	path, err := exec.LookPath(name)
	info, missing := os.Stat(name)
	if err != nil && missing == nil && filepath.Base(name) == name {
		path, err = exec.LookPath("." + string(filepath.Separator) + name)
	}
	switch {
	case err == nil:
		return filepath.Abs(path)
	case missing == nil && info.IsDir():
		return "", fmt.Errorf("%s is a directory. Name the executable in it", name)
	case missing == nil:
		return "", fmt.Errorf("%s is not executable. Run chmod +x on it, or put its interpreter first", name)
	}
	dir, _ := os.Getwd() // it only adds to the message
	return "", fmt.Errorf("there is no program %s, neither from %s nor on the PATH", name, dir)
}

// locating are the endings of the variables by which interpreters find themselves and their libraries, as in JAVA_HOME.
var locating = []string{"PATH", "HOME", "ROOT", "VERSION", "LANG"}

// inherited returns the environment of a program. It has few of torture's variables, since the size of the
// environment moves the program's stack, and can thereby change a run.
func inherited() (env []string) {
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(strings.ToUpper(variable), "=")
		if slices.ContainsFunc(locating, func(ending string) bool { return strings.HasSuffix(name, ending) }) {
			env = append(env, variable)
		}
	}
	slices.Sort(env)
	return append(env, "PYTHONDONTWRITEBYTECODE=1") // the first run would differ from those that find its cache
}

// Describe returns the present files of the program that the flag bin names, and their hash. before describes the
// program of an earlier run, and may be empty. The error says why the program cannot start.
func Describe(o node.Options, before store.Program) (store.Program, error) {
	for _, name := range before.Files {
		if _, err := os.Stat(name); err != nil {
			return before, fmt.Errorf("--%s %s: the file %s is missing. Change to the directory in which the run was made", Flag, o.Flag(Flag), name)
		}
	}
	c, err := commandOf(o)
	if err != nil {
		return before, err
	}
	sum := sha256.New()
	for _, path := range c.files {
		if f, err := os.Open(path); err == nil { // a user may execute a file without the right to read it
			_, _ = io.Copy(sum, f)
			f.Close()
		}
	}
	return store.Program{Files: c.named, Digest: fmt.Sprintf("%x", sum.Sum(nil)[:8]), RealTime: before.RealTime}, nil
}

// CheckSecrets returns an error if the flag bin has a password. Runs and reports show that flag, and cannot be replayed without it.
func CheckSecrets(o node.Options) error {
	text := o.Flag(Flag)
	if masked := secret.New(secret.Sources{Commands: []string{text}}).Command(text); masked != text {
		return fmt.Errorf("--%s %s: the command has a secret, which runs and reports would show. Put the command into a script, and pass that", Flag, masked)
	}
	return nil
}
