package realsystem

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/shell"
)

// CheckRepeatable returns an error if the run in dir lacks the files with which its system starts.
func CheckRepeatable(dir string) error {
	if isOutlined(store.Dir(dir)) {
		return fmt.Errorf("%s is a shared copy, without the variables and files of its system. Use the original run, or the command line in the copy's run.json", dir)
	}
	return nil
}

// RepeatCommand returns the command that repeats the run in dir. A shared copy cannot be replayed, so it gets the
// run's own command line with its seed. If another command than run has made it, such as shrink, only its check can be repeated.
func RepeatCommand(program, dir string) string {
	if !isOutlined(store.Dir(dir)) {
		return program + " replay " + shell.Path(dir)
	}
	var m struct {
		Args []string
		Seed uint64
	}
	_ = store.Dir(dir).Load(store.ManifestName, &m) // without Args, the check says what is wrong
	verb := slices.IndexFunc(m.Args, func(arg string) bool { return slices.Contains([]string{"run", "replay", "shrink", "reproduce"}, arg) })
	if verb < 0 || m.Args[verb] != "run" {
		return program + " check " + shell.Path(dir)
	}
	args := slices.DeleteFunc(m.Args, func(arg string) bool { return arg == "--json" }) // a hunt adds it
	if !slices.ContainsFunc(args, func(arg string) bool { return arg == "--seed" || strings.HasPrefix(arg, "--seed=") }) {
		args = shell.WithFlags(args, "--seed", fmt.Sprint(m.Seed))
	}
	for _, arg := range args {
		program += " " + shell.Word(arg)
	}
	return program
}
