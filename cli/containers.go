package cli

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/planner"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/containers"
	"github.com/torture-harness/torture/internal/run/external"
)

// containerFlagNames are the flags of addContainerFlags, as help.Group takes them.
const containerFlagNames = "publish=ADDRESS binary=FILE"

// addContainerFlags adds the flags of runs in containers to cmd.
func (a *app) addContainerFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&a.containers.Publish, "publish", "", "publish the nodes' ports on this IP address of the Docker host, or on all with 0.0.0.0 (default: only the address that torture uses to connect to that host)")
	cmd.Flags().StringVar(&a.containers.Binary, "binary", "", "Linux build of torture, which runs built-in targets and injects faults inside containers (default: this executable; if it cannot run there, torture uses a bundled Linux build or compiles one)")
}

// places returns the worlds of the commands besides the simulator.
func places(options containers.Options) []run.Place {
	return []run.Place{options.Place(), external.Place()}
}

// choosePlace returns the world that --world names, and fails if that world is not ready. For auto it
// returns containers if an engine answers and has the image, else the simulator, and the reason in one line.
func (a *app) choosePlace(ctx context.Context, asked string) (place run.Place, why string, err error) {
	options := a.containers
	options.Say = a.inform
	if asked == spec.Auto {
		place = options.Place()
	} else if place, err = planner.Select(asked, places(options)); err != nil || place.Ready == nil {
		return place, "", err
	}
	ctx, stop := a.process.NotifyContext(ctx)
	defer stop()
	if asked == spec.Auto {
		err = containers.AnswersSoon(ctx)
	}
	if err == nil {
		why, err = place.Ready(ctx)
	}
	switch {
	case ctx.Err() != nil:
		return run.Place{}, "", verdictError(checker.Unknown)
	case err == nil && asked == spec.Auto:
		return place, why, nil
	case asked == spec.Auto:
		return run.Simulator(), strings.Join(strings.Fields(err.Error()), " "), nil
	}
	return place, "", failed(err)
}
