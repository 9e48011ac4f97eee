package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/docker"
	"github.com/torture-harness/torture/run"
)

// containerFlags holds the flags of runs in containers.
type containerFlags struct {
	binary   string          // path of the program for the containers; "": this program, or a build of its source
	publish  string          // address at which clients reach the nodes; "": the engine's address
	sabotage docker.Sabotage // makes faults fail silently, to test that torture notices; "" outside of tests
	inform   func(string)    // prints why the image takes long; nil: nothing is printed
}

func (c *containerFlags) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&c.publish, "publish", "", "address of the engine's machine at which clients reach the nodes; 0.0.0.0: all addresses (default: the engine's address)")
	cmd.Flags().StringVar(&c.binary, "binary", "", "torture for linux, to run in the containers (default: this program, or a build of its source)")
}

// place returns the world that runs nodes in containers on a Docker Engine.
func (c containerFlags) place() run.Place {
	return run.Place{
		Name: "docker", Title: "containers", Kinds: docker.Kinds(),
		Timeout: 5 * time.Second, Interval: 3 * time.Second, TimeLimit: func([]string) time.Duration { return time.Minute },
		Ready: func(ctx context.Context) (string, error) {
			info, err := docker.Prepare(ctx, c.binary, c.inform)
			return fmt.Sprintf("Docker Engine %s answers", info.Version), err
		},
		Resolve: resolveSystem,
		Launch: func(ctx context.Context, tr *run.Trial, s run.Setting) (run.World, error) {
			patterns, _ := tr.Target.LogPatterns() // NewTrial has compiled them before
			return docker.New(ctx, docker.Config{
				RunID: tr.Manifest.ID, Dir: s.Dir, Nodes: tr.Nodes, Roles: tr.Cast.Roles(), Target: tr.Target.Name, Options: tr.Options(), Timeout: tr.Manifest.Timeout,
				Primary: tr.Target.Primary, Members: tr.Target.Members, CPUs: tr.Manifest.CPUs, Far: tr.Far(), Foreign: foreignOf(tr, s.Dir),
				Binary: c.binary, Publish: c.publish, Sabotage: c.sabotage, Log: s.Log, Say: s.Say, Program: s.Program, LogPatterns: patterns,
			})
		},
	}
}

// worlds returns the names of the worlds, as --world takes them.
func (a *app) worlds() []string { return []string{run.Simulator().Name, a.containers.place().Name} }

// choosePlace returns the world that --world names. For auto it returns containers if an
// engine answers and has the image, else the simulator, and the reason in one line. For
// docker it fails if the engine cannot run containers.
func (a *app) choosePlace(ctx context.Context, asked string) (place run.Place, why string, err error) {
	containers := a.containers
	containers.inform = a.inform
	engine := containers.place()
	switch asked {
	case run.Simulator().Name:
		return run.Simulator(), "", nil
	case engine.Name, auto:
	default:
		return place, "", fmt.Errorf("--world %s: want %s, %s or %s", asked, auto, run.Simulator().Name, engine.Name)
	}
	ctx, stop := a.process.NotifyContext(ctx)
	defer stop()
	if asked == auto {
		err = answersSoon(ctx)
	}
	if err == nil {
		why, err = engine.Ready(ctx)
	}
	switch {
	case ctx.Err() != nil:
		return place, "", verdictError(checker.Unknown)
	case err == nil && asked == auto:
		return engine, why, nil
	case asked == auto:
		return run.Simulator(), strings.Join(strings.Fields(err.Error()), " "), nil
	}
	return engine, "", failed(err)
}

// answersSoon fails unless an engine answers within 3 s. The time is short, since with
// --world auto an engine that hangs must not delay the run.
func answersSoon(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	_, err := docker.Available(ctx)
	return err
}

// auto is the value of --world that leaves the choice to choosePlace.
const auto = "auto"
