package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/docker"
	"github.com/torture-harness/torture/internal/hunt/kube/pod"
	"github.com/torture-harness/torture/internal/run/containers"
)

func newHuntPodCommand() *cobra.Command {
	return &cobra.Command{
		Use:    pod.Command + " ACTION [RUN...]",
		Short:  "Work in a pod of torture hunt --on kubernetes",
		Hidden: true,
		Args:   cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			p, err := pod.Open()
			if err != nil {
				return err
			}
			return failed(actInPod(cmd.Context(), p, args[0], args[1:]))
		},
	}
}

func actInPod(ctx context.Context, p *pod.Pod, action string, runs []string) error {
	switch action {
	case pod.ActionPrepare:
		if err := awaitEngine(ctx); err != nil {
			return err
		}
		return p.Prepare(pod.CopyDir, func(images io.Reader) error { return docker.LoadImages(ctx, images) })
	case pod.ActionRun:
		return p.Run(ctx, os.Stdout)
	case pod.ActionSend:
		return p.Send(os.Stdout, runs)
	case pod.ActionStop:
		return p.Stop()
	case pod.ActionRelease:
		return p.Release()
	}
	return fmt.Errorf("%s has no action %q: collect with the torture that has started the hunt", pod.Command, action)
}

// awaitEngine waits for the engine of a pod, which starts at the same time.
func awaitEngine(ctx context.Context) error {
	const limit = 2 * time.Minute
	for began := time.Now(); ; time.Sleep(250 * time.Millisecond) {
		if err := containers.AnswersSoon(ctx); err == nil || time.Since(began) > limit {
			return err
		}
	}
}
