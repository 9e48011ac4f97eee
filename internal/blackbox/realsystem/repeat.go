package realsystem

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/nemesis/drill"
	"github.com/torture-harness/torture/nemesis"
)

// CheckRepeatable returns an error if the run in dir is a drill, or lacks the files with which its system starts.
func CheckRepeatable(dir string) error {
	if manifestIn(dir).Drill != nil {
		return fmt.Errorf("%s: %w", dir, drill.ErrStored)
	}
	if isOutlined(store.Dir(dir)) {
		return fmt.Errorf("%s is a shared copy, without the variables and files of its system. Use the original run, or the command line in the copy's run.json", dir)
	}
	return nil
}

// WithOnly returns m for a replay that has only the faults of script, which may be none. Its verdict asks for no other
// kinds of faults, and for no other triggers.
func WithOnly(m store.Manifest, script []histories.Op) store.Manifest {
	m.Nemesis, m.Schedule, m.Triggers = nil, len(script) > 0, nil // the faults name their triggers
	for _, op := range script {
		if f, err := nemesis.Decode(op); err == nil && op.F == histories.Inject {
			m.Nemesis = append(m.Nemesis, string(f.Kind))
		}
	}
	m.Nemesis = slices.Compact(slices.Sorted(slices.Values(m.Nemesis)))
	if !slices.ContainsFunc(m.Nemesis, faultkind.DropsUnsynced) {
		m.Writeback = ""
	}
	if !m.Schedule {
		m.Aim, m.Sequence = "", ""
	}
	return m
}

// RepeatCommand returns the command that repeats the run in dir. A drill or a shared copy cannot be replayed, so it gets the
// run's own command line with its seed. If another command than run has made it, such as shrink, only its check can be repeated.
func RepeatCommand(program, dir string) string {
	if CheckRepeatable(dir) == nil {
		return program + " replay " + shell.Path(dir)
	}
	return cmp.Or(runCommand(program, manifestIn(dir)), program+" check "+shell.Path(dir))
}

// manifestIn returns as much of the manifest in dir as can be read. The command that opens the run says what is wrong.
func manifestIn(dir string) (m store.Manifest) {
	_ = store.Dir(dir).Load(store.ManifestName, &m)
	return m
}

// RunCommand returns the command line that has started the run m of a real system, with its seed, and without the paths
// of its output. It returns "" for other runs, and if another command than run has made the run.
func RunCommand(program string, m store.Manifest) string {
	if !m.System {
		return ""
	}
	var args []string
	for i := 0; i < len(m.Args); i++ {
		switch name, _, joined := strings.Cut(m.Args[i], "="); {
		case m.Args[i] == "--": // an image's command follows
			args, i = append(args, m.Args[i:]...), len(m.Args)
		case !slices.Contains([]string{"--store", "--junit", "--summary"}, name):
			args = append(args, m.Args[i])
		case !joined:
			i++ // skip the path
		}
	}
	m.Args = args
	return runCommand(program, m)
}

// runCommand returns the command line of m with its seed, or "" unless its command is run.
func runCommand(program string, m store.Manifest) string {
	verb := slices.IndexFunc(m.Args, func(arg string) bool { return slices.Contains([]string{"run", "replay", "shrink", "reproduce"}, arg) })
	if verb < 0 || m.Args[verb] != "run" {
		return ""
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
