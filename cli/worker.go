package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/internal/base/proc"
	"github.com/torture-harness/torture/internal/hunt"
)

// huntWorkers returns n workers for a hunt. Each is a process of this program that runs
// the command hunt-worker.
func huntWorkers(n int) hunt.Workers { return hunt.Workers{Count: n, Start: startWorker} }

func startWorker() (hunt.Worker, error) {
	cmd, err := proc.Self(context.Background(), "hunt-worker")
	if err != nil {
		return nil, err
	}
	// There is a worker for each core, so its garbage collector should use only one.
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=400")
	cmd.Stderr = os.Stderr
	return hunt.Process(cmd)
}

func newHuntWorkerCommand(a *app) *cobra.Command {
	return &cobra.Command{
		Use:    "hunt-worker",
		Short:  "Simulate the seeds that torture hunt gives",
		Hidden: true,
		Args:   cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			// A terminal or a job scheduler signals the whole process group. The hunt
			// ends its workers itself.
			signal.Ignore(os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
			w, err := hunt.Here(a.conductor())
			if err != nil {
				return failed(err)
			}
			return failed(hunt.Serve(cmd.Context(), os.Stdin, a.stdout, w))
		},
	}
}
