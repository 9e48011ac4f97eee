package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker"
	"github.com/torture-harness/torture/internal/blackbox/relay"
	"github.com/torture-harness/torture/node"
)

// newNodeCommand returns the command that runs one node in its container.
func newNodeCommand(a *app) *cobra.Command {
	var target, id, peers, options string
	cfg := docker.NodeConfig{}
	cmd := &cobra.Command{
		Use:    "node",
		Short:  "Run one node (inside its container)",
		Hidden: true,
		Args:   cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			t, err := a.targets.Named(target)
			if err != nil {
				return err
			}
			var o node.Options
			if err := json.Unmarshal([]byte(options), &o); err != nil {
				return fmt.Errorf("--options: %w", err)
			}
			o.Flags = t.FlagsOf("", o.Flags)
			if err := t.CheckFlags(o.Flags); err != nil {
				return err
			}
			t = t.With(o.Flags)
			cfg.ID, cfg.Addrs = node.ID(id), map[node.ID]string{}
			for _, p := range strings.Split(peers, ",") {
				name, addr, ok := strings.Cut(p, "=")
				if !ok {
					return fmt.Errorf("--peers: %q is not id=host:port", p)
				}
				cfg.Peers = append(cfg.Peers, node.ID(name))
				cfg.Addrs[node.ID(name)] = addr
			}
			cast, err := t.Cast(len(cfg.Peers))
			if err != nil {
				return err
			}
			cfg.Roles = cast.Roles()
			i := slices.Index(cfg.Peers, cfg.ID)
			if i < 0 {
				return fmt.Errorf("--id %s: this node is missing in --peers %s", id, peers)
			}
			role, _ := t.Role(cast[i].Role)
			cfg.New = func() node.Node { return role.New(o) }
			cfg.Messages = t.Messages
			log, err := zap.NewProduction()
			if err != nil {
				return failed(err)
			}
			cfg.Log = log
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGTERM, os.Interrupt)
			defer stop()
			err = docker.ServeNode(ctx, cfg)
			if err != nil {
				log.Error("the node ends", zap.Error(err))
			}
			os.Exit(docker.NodeExitCode(err)) // tells the world how the node ended
			return nil
		},
	}
	fs := cmd.Flags()
	fs.StringVar(&target, "target", "", "which target's node")
	fs.StringVar(&id, "id", "", "the node's name")
	fs.StringVar(&peers, "peers", "", "all nodes: id=host:port, by comma")
	fs.StringVar(&options, "options", "{}", "the node's options, as JSON")
	fs.StringVar(&cfg.Dir, "data", "/data", "folder for the disk and the records")
	fs.StringVar(&cfg.HTTPAddr, "http", ":8000", "address for clients and control")
	fs.StringVar(&cfg.PeerAddr, "peer", ":7000", "address for the other nodes")
	return cmd
}

// newAgentCommand returns the command that injects faults into a node's network. It
// runs in the container that owns this network.
func newAgentCommand(*app) *cobra.Command {
	return &cobra.Command{
		Use:    "agent",
		Short:  "Enact faults on a node's network (inside the container that owns it)",
		Hidden: true,
		Args:   cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			return failed(docker.ServeAgent(context.Background(), os.Stdin, os.Stdout))
		},
	}
}

// newRelayCommand returns the command that runs client programs in the container of --client-in.
func newRelayCommand() *cobra.Command {
	return &cobra.Command{
		Use:    relay.Command,
		Short:  "Run client programs (inside their container)",
		Hidden: true,
		Args:   cobra.NoArgs,
		RunE:   func(*cobra.Command, []string) error { return failed(relay.Serve(os.Stdin, os.Stdout, os.Stderr)) },
	}
}
