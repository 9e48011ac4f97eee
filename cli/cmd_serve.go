package cli

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/site"
	"github.com/torture-harness/torture/histories/store"
)

func newServeCommand(a *app) *cobra.Command {
	var port uint16
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Show your recorded runs and hunts in a browser",
		Long: `Serve shows the runs and the hunts in the folder of --store, until you interrupt it. It has filters,
the finds of each hunt, and each run's report and files.

It listens only on 127.0.0.1, serves nothing outside the store, and changes nothing. On Linux, it
answers only to you and to root. Elsewhere, other users of the machine can read the masked files.` + seeAlso("list", "run-files"),
		Example: examples(a.sample(), "serve", "serve --store nightly --port 8080"),
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if info, err := os.Stat(a.store); err == nil && !info.IsDir() {
				return fmt.Errorf("--store %s: want a folder", a.store)
			}
			l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
			if err != nil && !cmd.Flags().Changed("port") {
				l, err = net.Listen("tcp", "127.0.0.1:0")
			}
			if err != nil {
				return failed(fmt.Errorf("%w. Choose another --port, or 0 for any", err))
			}
			return failed(a.serve(cmd.Context(), l))
		},
	}
	cmd.Flags().Uint16Var(&port, "port", 7420, "port on 127.0.0.1; 0: any. If the default is taken, serve takes a free one")
	a.addLimitFlags(cmd)
	help.Group(cmd, "Flags", "port "+limitFlags)
	return cmd
}

// serve answers requests until the process is interrupted.
func (a *app) serve(ctx context.Context, l net.Listener) error {
	ctx, stop := a.process.NotifyContext(ctx)
	defer stop()
	server := &http.Server{ReadHeaderTimeout: 10 * time.Second, Handler: site.OwnerOnly(&site.Server{
		Store: a.store, Limits: a.limits, Verdicts: strings.Split(verdictWords, ", "), Verdict: verdictText,
		Choose: func(runs []store.Summary, f site.Filter) ([]store.Summary, error) {
			return (&selection{target: f.Target, verdict: f.Verdict, since: f.Since}).choose(runs, time.Now())
		},
	})}
	defer context.AfterFunc(ctx, func() { server.Close() })()
	if address := "http://" + l.Addr().String() + "/"; a.json {
		printJSON(a.stdout, map[string]string{"address": address})
	} else {
		fmt.Fprintln(a.stdout, address)
	}
	a.warn("serving %s until you interrupt it", a.store)
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
