package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/system/program"
	"github.com/torture-harness/torture/targets"
)

const clientRules = `A client program reads one request a line, and writes and flushes one answer a line.
The first request is {"f":"hello",…}; any JSON object answers it. Send each operation
once, and never retry. Besides the answers above, every request may get:
  {"type":"fail","error":"…"}           it has not taken effect, and never will
  {"type":"fail","error":"not-leader"}  the same, from a healthy node that does not serve it
  {"type":"info","error":"…"}           the outcome is unknown, as after a timeout
`

// protocolView is a workload as the author of a client sees it.
type protocolView struct {
	Name       string         `json:"name"`
	Doc        string         `json:"doc"`
	Guarantees []string       `json:"guarantees"`
	Requests   []exchangeView `json:"requests"`
}

// exchangeView is a request with its possible answers, as lines of the protocol.
type exchangeView struct {
	F       string   `json:"f"`
	Doc     string   `json:"doc"`
	Request string   `json:"request"`
	Answers []string `json:"answers"`
}

func newWorkloadsCommand(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "workloads [WORKLOAD|SYSTEM]",
		Short: "Show the protocol of a client program for your own system",
		Long: `Workloads prints the lines that a client program reads, and the answers that it
must write, for each workload of run --compose and run --image. With the name of
a shipped system it prints that system's workloads.` + seeAlso("own-system"),
		Example:   examples(a.sample(), "workloads", "workloads register"),
		Args:      cobra.MaximumNArgs(1),
		ValidArgs: append(ownSystem().WorkloadNames(), a.systems.Names()...),
		RunE: func(cmd *cobra.Command, args []string) error {
			views := viewProtocols(ownSystem())
			if len(args) > 0 {
				views = slices.DeleteFunc(views, func(v protocolView) bool { return v.Name != args[0] })
				if t, err := a.systems.Named(args[0]); err == nil {
					views = viewProtocols(t)
				}
			}
			switch {
			case len(views) == 0:
				return fmt.Errorf("there is no workload or system %q: want one of %s", args[0], join(cmd.ValidArgs))
			case a.json:
				printJSON(a.stdout, views)
				return nil
			}
			for _, v := range views {
				fmt.Fprintf(a.stdout, "%s: %s\n  checked: %s\n", v.Name, v.Doc, join(v.Guarantees))
				for _, r := range v.Requests {
					fmt.Fprintf(a.stdout, "  %s %s\n    → %s\n    ← %s\n", r.F, r.Doc, r.Request, strings.Join(r.Answers, "\n    ← "))
				}
				fmt.Fprintln(a.stdout)
			}
			fmt.Fprint(a.stdout, clientRules)
			return nil
		},
	}
}

func viewProtocols(t targets.Target) (all []protocolView) {
	for _, w := range t.Workloads {
		v := protocolView{Name: w.Name, Doc: w.Doc, Guarantees: t.Guarantees(w.Name, t.Defaults(), nil)}
		for _, r := range w.Requests {
			request, answers := program.Example(r)
			v.Requests = append(v.Requests, exchangeView{r.F, r.Doc, request, answers})
		}
		all = append(all, v)
	}
	return all
}
