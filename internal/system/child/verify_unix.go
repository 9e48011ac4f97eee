//go:build unix

package child

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"

	"github.com/torture-harness/torture/system"
)

// interpreter matches the words of a command before the path of a script.
var interpreter = regexp.MustCompile(`^(?:\S*/)?(?:python[\d.]*(?: -[uBO]+)*|(?:ba|da|z)?sh(?: -[eux]+)*|node|ruby|perl|php|lua|java -jar|(?:awk|jq)(?: -[a-z]+)* -f|go run)$`)

// Verify returns an error if the command of program has a syntax error, or begins with a program or a
// script that is missing. It executes no part of the command. In doubt it returns nil, such as for a program
// that an earlier part of the command may build.
func Verify(program system.Program) error {
	if hasShell() {
		if said, err := exec.Command(shellPath, "-n", "-c", program.Command).CombinedOutput(); err != nil && len(said) > 0 {
			return errors.New(excerpt(bytes.TrimSpace(said)))
		}
	}
	script, err := syntax.NewParser().Parse(strings.NewReader(program.Command), "")
	if err != nil || len(script.Stmts) != 1 {
		return nil
	}
	dir, err := filepath.Abs(program.Dir)
	if err != nil {
		return err
	}
	_, err = verifyStatement(dir, script.Stmts[0])
	return err
}

// verifyStatement is Verify for a statement that runs in dir. If s does nothing but change the directory, next is the new one.
func verifyStatement(dir string, s *syntax.Stmt) (next string, err error) {
	if s.Negated || s.Background {
		return "", nil
	}
	switch cmd := s.Cmd.(type) {
	case *syntax.CallExpr:
		if slices.ContainsFunc(cmd.Assigns, func(a *syntax.Assign) bool { return a.Name.Value == "PATH" }) {
			return "", nil
		}
		words := literalWords(cmd.Args)
		if len(words) != 2 || words[0] != "cd" || os.Getenv("CDPATH") != "" {
			return "", verifySimple(dir, words)
		}
		next = filepath.Clean(within(dir, words[1]))
		_, err = os.Stat(next)
		return next, err
	case *syntax.BinaryCmd:
		if cmd.Op == syntax.OrStmt {
			return "", nil
		}
		next, err = verifyStatement(dir, cmd.X)
		if cmd.Op != syntax.AndStmt { // all commands of a pipeline start at once
			next = dir
		}
		if err == nil && next != "" {
			return verifyStatement(next, cmd.Y)
		}
	}
	return "", err
}

// literalWords returns the values of the leading words in which the shell expands nothing.
func literalWords(words []*syntax.Word) []string {
	end := slices.IndexFunc(words, func(w *syntax.Word) bool { return slices.ContainsFunc(w.Parts, expands) })
	if end >= 0 {
		words = words[:end]
	}
	values, _ := expand.Fields(nil, words...) // only an expansion can fail
	return values
}

func expands(part syntax.WordPart) bool {
	switch part := part.(type) {
	case *syntax.Lit:
		return strings.ContainsAny(part.Value, "*?[{~")
	case *syntax.SglQuoted:
		return part.Dollar
	case *syntax.DblQuoted:
		return slices.ContainsFunc(part.Parts, expands)
	}
	return true
}

// verifySimple is Verify for the leading words of a simple command that runs in dir.
func verifySimple(dir string, words []string) error {
	if len(words) == 0 {
		return nil
	}
	switch name := words[0]; {
	case strings.HasPrefix(name, "PATH="), strings.HasPrefix(name, "-"):
		return nil
	case strings.Contains(name, "="), name == "exec", name == "env":
		return verifySimple(dir, words[1:])
	case strings.Contains(name, "/"):
		if _, err := exec.LookPath(within(dir, name)); err != nil {
			return fmt.Errorf("%s is missing or not executable", name)
		}
	case !isCommand(dir, name):
		return fmt.Errorf("the program %s is not found in PATH", name)
	case name == "timeout" && len(words) > 2 && !strings.HasPrefix(words[1], "-"):
		return verifySimple(dir, words[2:])
	}
	for i, word := range words {
		if interpreter.MatchString(strings.Join(words[:i], " ")) && isPath(word, words[0]) && lacksScript(dir, word) {
			return fmt.Errorf("the file %s does not exist", word)
		}
	}
	return nil
}

// isCommand reports whether the shell knows a program or a builtin of that name.
func isCommand(dir, name string) bool {
	if _, err := exec.LookPath(name); err == nil || !hasShell() {
		return err == nil
	}
	cmd := exec.Command(shellPath, "-c", `command -v "$1"`, "sh", name)
	cmd.Dir = dir
	return cmd.Run() == nil
}

// isPath reports whether the argument of an interpreter names a file, and not an option or a Go package.
func isPath(argument, program string) bool {
	if filepath.Base(program) == "go" {
		return strings.HasPrefix(argument, ".") && !strings.Contains(argument, "...") || strings.HasSuffix(argument, ".go")
	}
	return strings.IndexAny(argument, "-+") != 0
}

// lacksScript reports whether no interpreter can find a script. Node adds an extension, and Bash searches PATH.
func lacksScript(dir, script string) bool {
	paths := []string{script, script + ".js"}
	for _, folder := range filepath.SplitList(os.Getenv("PATH")) {
		paths = append(paths, filepath.Join(folder, script))
	}
	return !slices.ContainsFunc(paths, func(path string) bool {
		_, err := os.Stat(within(dir, path))
		return err == nil
	})
}

// within returns the absolute path for a path in dir. It keeps "..", since dir may be a link.
func within(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return dir + "/" + path
}
