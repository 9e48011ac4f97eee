package docker

import (
	"context"
	"io"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/host"
	"github.com/torture-harness/torture/docker/internal/images"
	"github.com/torture-harness/torture/system"
)

// NodeConfig says which node written in Go a process runs.
type NodeConfig = host.Config

// BuiltImage is an image that torture has built.
type BuiltImage = images.Built

// ServeNode runs a node inside its container, until ctx ends.
func ServeNode(ctx context.Context, c NodeConfig) error { return host.Run(ctx, c) }

// NodeExitCode returns the exit code for a result of ServeNode.
func NodeExitCode(err error) int { return host.ExitCode(err) }

// ServeAgent runs the agent that injects faults beside a node.
func ServeAgent(ctx context.Context, in io.Reader, out io.Writer) error {
	return agent.Main(ctx, in, out)
}

// ValidateImage returns an error if the declaration of an image is wrong.
func ValidateImage(i system.Image) error { return images.Validate(i) }
