package spec

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/nemesis/drill"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/system/child"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// drillsSuggested is the number of seeds of the hunt that a valid drill suggests.
const drillsSuggested = 5

// checkDrill returns an error unless --fault and --heal fit the other flags. It executes neither command.
func (s Spec) checkDrill() error {
	commands := s.givenFlags(named("fault", "heal"))
	switch hunts := s.Command == Hunt; {
	case len(commands) == 0:
		return nil
	case !s.Given("at"):
		return fmt.Errorf("--%s is a command for a system that already runs, and needs --at. For nodes that torture starts, choose the faults with --nemesis", commands[0].Name)
	case !s.Given("fault"):
		return errors.New("--heal ends the fault of a drill. Pass --fault COMMAND too, or leave it out")
	case s.Given("interval") && !s.Given("heal"):
		return errors.New("--interval is the time from the end of --fault to --heal. Pass --heal COMMAND too, or leave it out")
	case hunts && !s.Given("seeds") && !s.Given("for"):
		return errors.New("a hunt runs the command of --fault once for each seed. Limit that with --seeds N or --for TIME")
	case s.Search.Workers > 1, s.Given("shard"):
		return errors.New("a hunt performs one drill at a time, since all act on one system. Leave out --workers and --shard")
	}
	for _, f := range commands {
		if err := checkDrillCommand(s.Text(f.Name)); err != nil {
			return s.Secrets().Error(drill.Refusal("--"+f.Name, err))
		}
	}
	return nil
}

// checkDrillCommand returns an error if a command cannot start. Otherwise a typo in the heal would show only after the fault.
func checkDrillCommand(command string) error {
	if strings.TrimSpace(command) == "" {
		return errors.New("the value is empty: want a shell command")
	}
	if _, err := nemesis.ParseKind(command); err == nil {
		return fmt.Errorf(`%s is a kind of fault for --nemesis: want a shell command, such as "kubectl delete pod db-0"`, command)
	}
	return child.Verify(system.Program{Command: command})
}

// withDrill returns m with the texts of the commands, if s has any. It fixes the times of a drill, so that no
// seed draws them: the user must know for how long a real system is harmed.
func (s Spec) withDrill(m store.Manifest, place run.Place) store.Manifest {
	if s.Given("fault") {
		secrets := s.Secrets()
		m.Drill = &store.Drill{Fault: secrets.Command(s.Drill.Fault), Heal: secrets.Command(s.Drill.Heal)}
		m.Interval, m.TimeLimit = cmp.Or(m.Interval, place.Interval), cmp.Or(m.TimeLimit, place.TimeLimit(nil))
	}
	return m
}
