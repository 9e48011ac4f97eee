package cli

import (
	"cmp"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/targets/registers"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/system/program"
	"github.com/torture-harness/torture/targets"
)

const clientRules = `A client program reads one request a line, and writes and flushes one answer a line.
The first request is {"f":"hello",…}. Answer {}, or {"setup":true} to get one request
{"f":"setup",…} before the run. Requests after the last fault have "final":true.
Call the system once for each request, so that the history has every attempt. The system itself
may retry: to test that, use the workload idempotency. Besides the answers above, any request may get:
  {"type":"fail","error":"…"}           it has not taken effect, and never will
  {"type":"fail","error":"not-leader"}  the same, from a healthy node that does not serve it
  {"type":"fail","error":"object-gone"} the same, since the table or queue exists no more
  {"type":"info","error":"…"}           the outcome is unknown, as after a timeout
With run --at, each run has keys of its own, whose numbers have 14 digits (SQL: BIGINT).
`

// besideAnswer matches an answer in clientRules, and the spaces before its meaning. A narrow terminal has the meaning below.
var besideAnswer = regexp.MustCompile(`(?m)^(  \{.*\}) +`)

// protocolView is a workload as the author of a client sees it.
type protocolView struct {
	Name       string         `json:"name"`
	Doc        string         `json:"doc"`
	Guarantees []string       `json:"guarantees"`
	Model      string         `json:"model,omitempty"`  // the default of --model
	Models     []string       `json:"models,omitempty"` // its values, unless they are those of transactions
	Requests   []exchangeView `json:"requests"`
	Variants   []variantView  `json:"variants,omitempty"`
}

// variantView is a variant of a workload, with the requests that it adds or changes.
type variantView struct {
	Name     string         `json:"name"`
	Doc      string         `json:"doc"`
	Declared bool           `json:"declared"` // only a client that declares it gets it
	Requests []exchangeView `json:"requests,omitempty"`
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
		Short: "List the workloads, and the requests that your client program must handle",
		Long: `Workloads prints the lines that a client program reads, and the answers that it
must write, for one workload of your own system, or for all. With the name of a
shipped system it prints that system's workloads.` + seeAlso("own-system"),
		Example:   examples(a.sample(), "workloads", "workloads register"),
		Args:      cobra.MaximumNArgs(1),
		ValidArgs: append(spec.OwnSystem().WorkloadNames(), a.systems.Names()...),
		RunE: func(cmd *cobra.Command, args []string) error {
			views := viewProtocols(spec.OwnSystem())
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
			printProtocols(fitted(a.stdout), views, a.torture())
			return nil
		},
	}
}

// commonFields begins the part of an example that all requests share.
const commonFields = `"process":`

// printProtocols prints the workloads with their requests. Of several workloads, it prints the
// common fields only once, and an index last, where a terminal still shows it.
func printProtocols(w io.Writer, views []protocolView, program string) {
	var index []help.Row
	several, common := len(views) > 1, ""
	printRequests := func(indent string, requests []exchangeView) {
		for _, r := range requests {
			if i := strings.LastIndex(r.Request, commonFields); several {
				r.Request, common = r.Request[:i]+"…}", r.Request[i:]
			}
			fmt.Fprintf(w, "%s%s %s\n%s  → %s\n", indent, r.F, r.Doc, indent, r.Request)
			for _, answer := range r.Answers {
				fmt.Fprintf(w, "%s  ← %s\n", indent, answer)
			}
		}
	}
	for _, v := range views {
		index = append(index, help.Row{v.Name, v.Doc})
		fmt.Fprintf(w, "%s: %s\n  checked: %s\n", v.Name, v.Doc, join(v.Guarantees))
		if v.Model != "" {
			fmt.Fprintf(w, "  --model: %s\n", v.modelChoices(program))
		}
		printRequests("  ", v.Requests)
		for _, option := range v.Variants {
			fmt.Fprintf(w, "  variant %s: %s\n", option.Name, option.Doc)
			if several {
				continue
			}
			if option.Declared {
				fmt.Fprintf(w, "    only if the answer to hello has \"supports\":[%q]\n", option.Name)
			}
			printRequests("    ", option.Requests)
		}
		fmt.Fprintln(w)
	}
	if common != "" {
		fmt.Fprintf(w, "Every request ends like this:\n  {…,%s\n", common)
	}
	rules := clientRules
	if several {
		rules += "\nworkloads:\n" + help.Table(index...) + "\n"
	}
	if screen, ok := w.(*layout.Screen); ok && screen.Width < help.Width {
		rules = help.Reflow(screen.Width, besideAnswer.ReplaceAllString(rules, "$1\n      ")) + "\n"
	}
	fmt.Fprint(w, rules)
}

// modelChoices returns the values of --model, and marks the default.
func (v protocolView) modelChoices(program string) string {
	others := slices.DeleteFunc(slices.Clone(v.Models), func(m string) bool { return m == v.Model })
	if v.Models == nil {
		others = []string{"or another of " + program + " help models"}
	}
	return strings.Join(append([]string{v.Model + " (default)"}, others...), ", ")
}

func viewProtocols(t targets.Target) (all []protocolView) {
	for _, w := range t.Workloads {
		v := protocolView{Name: w.Name, Doc: w.Doc, Guarantees: t.Guarantees(w.Name, t.Defaults(), nil)}
		if w.Model != nil {
			v.Model, v.Models = w.Model(targets.Params{Options: node.Options{Flags: t.Defaults()}}), w.Models
			if registers.Offered(w.Models) {
				v.Model = cmp.Or(v.Model, registers.Linearizable)
			}
		}
		v.Requests = viewRequests(w.Requests)
		for _, name := range variant.Names(w.Variants) {
			row := variant.Named(name)
			v.Variants = append(v.Variants, variantView{name, row.Doc, row.Declared, viewRequests(w.Variants[name])})
		}
		all = append(all, v)
	}
	return all
}

func viewRequests(requests []system.Request) (all []exchangeView) {
	for _, r := range requests {
		request, answers := program.Example(r)
		all = append(all, exchangeView{r.F, r.Doc, request, answers})
	}
	return all
}
