package cli

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/targets"
)

// checkersTopic returns the list of the checkers that users can select, with a topic for each.
func checkersTopic(known checker.Registry) *cobra.Command {
	names := known.Names()
	var rows []help.Row
	var each []*cobra.Command
	for _, name := range names {
		d := known[slices.IndexFunc(known, func(d checker.Declaration) bool { return d.Name == name })]
		property, _, _ := strings.Cut(d.Doc, ": ") // the checker's own topic has the operations too
		rows, each = append(rows, help.Row{name, property}), append(each, checkerTopic(d))
	}
	cmd := topic("checkers", "List of all checkers; help checkers NAME shows one's options and anomalies", `torture check FILE --checker NAME judges a history with one of these checkers.
torture help checkers NAME shows its operations, options and anomalies.

The result of a run may name further checkers, which --checker cannot select. read-back makes the run
vacuous unless a final read succeeded for every written key. logs searches the logs of the nodes.
service requires that the system serves requests again after the faults. judge is the program of --judge.

`+help.Table(rows...), "checker")
	cmd.AddCommand(each...)
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}
		return fmt.Errorf("there is no checker %q%s (see %s)", args[0], didYouMean(targets.Closest(args[0], names)), cmd.CommandPath())
	}
	return cmd
}

// rulesMax is the largest number of anomalies whose rules fit into the topic of a checker.
const rulesMax = 24

func checkerTopic(d checker.Declaration) *cobra.Command {
	text := d.Name + ": " + d.Doc + "\n\n  " + strings.TrimSpace("torture check FILE --checker "+d.Name+" "+d.Example) + "\n\n"
	var options []help.Row
	for _, name := range slices.Sorted(maps.Keys(d.Options)) {
		options = append(options, help.Row{name, d.Options[name]})
	}
	if len(options) == 0 {
		text += "It has no options."
	} else {
		text += "Options, each given as --option NAME=VALUE:\n" + help.Table(options...)
	}
	if len(d.Kinds) > rulesMax {
		text += "\n\nAnomalies (torture help anomalies NAME has the rule of each):\n" + help.List(d.Kinds)
	} else if len(d.Kinds) > 0 {
		var rules []help.Row
		for _, kind := range d.Kinds {
			rules = append(rules, help.Row{kind, kinds.Rule(d.Name, kind)})
		}
		text += "\n\nAnomalies, with the rule that each breaks:\n" + help.Table(rules...)
	}
	if d.Options["model"] != "" {
		text += "\n\nSee also: torture help models."
	}
	return topic(d.Name, d.Doc, text)
}

// keyValueModels describes the models of the checker key-value, stronger ones first.
var keyValueModels = []help.Row{
	{"sequential", "one order of all calls explains every read, and keeps the order of each session"},
	{"causal", "a read sees its causal past, and all sessions order concurrent writes alike (CCv)"},
	{"causal-memory", "a read sees its causal past, and each session keeps to one order of writes (CM)"},
	{"weak-causal", "a read sees its causal past (CC)"},
	{"pram", "each session sees the writes of every session in their order (FIFO)"},
	{"read-your-writes", "a read sees the earlier writes of its session"},
	{"monotonic-reads", "a read sees all that the earlier reads of its session saw"},
	{"monotonic-writes", "a write follows the earlier writes of its session"},
	{"writes-follow-reads", "a write follows the writes that its session has read"},
}

func modelsTopic() *cobra.Command {
	var objects []help.Row
	for _, m := range linear.Models() {
		objects = append(objects, help.Row{m.Name, m.Doc}, help.Row{"", "e.g. " + strings.TrimSpace("--model "+m.Name+" "+m.Example)})
	}
	return topic("models", "Consistency models, isolation levels and data types that --model accepts", `torture check FILE --model NAME judges a history by a model. It is short for --option model=NAME.
torture run takes the same consistency models for registers, and for transactions of a real system.

Consistency models of transactions, for the checkers list-append and rw-register. Stronger ones come
first, and the first is the default. --lattice elle selects Elle's names and rules.

`+help.List(txn.Models())+`

Models of single reads and writes, for the checker key-value. All keys are judged together, and real
time does not count. For transactions, sequential and causal stand for strong-session-serializable
and strong-session-causal.

`+help.Table(keyValueModels...)+`

Models of the checker linearizable, with their operations. The default is register.

`+help.Table(objects...), "model", "isolation", "consistency")
}

// anomaliesTopic returns the topic that takes a kind of anomaly, and prints its rule.
func (con console) anomaliesTopic(known checker.Registry) *cobra.Command {
	var common []help.Row
	for _, kind := range kinds.WithCommonNames() {
		common = append(common, help.Row{kind, kinds.CommonName("", kind)})
	}
	cmd := topic("anomalies [NAME]", "The meaning of each anomaly, as in help anomalies stale-read", `An anomaly is a violation of a checker's rule. With the name of an anomaly, this topic prints that
rule, and the checkers that report it:

  torture help anomalies stale-read
  torture help anomalies G2-item

torture help checkers NAME lists the anomalies of one checker. torture targets show TARGET lists
those that a target permits.

These anomalies have a common name too. With hyphens, as in write-skew, it may stand for NAME:

`+help.Table(common...), "anomaly")
	cmd.Args = cobra.MaximumNArgs(1)
	cmd.ValidArgsFunction = func(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
		return anomalyNames(known), cobra.ShellCompDirectiveNoFileComp
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return cmd.Help()
		}
		kind, _, _ := strings.Cut(strings.ReplaceAll(args[0], " ", "-"), ":") // never-ok:cas
		if !slices.Contains(anomalyNames(known), kind) {
			kind = cmp.Or(kinds.ByCommonName(kind), kind)
		}
		var rules []string
		reporters := map[string][]string{} // by rule
		for _, d := range known {
			if rule := kinds.Rule(d.Name, kind); slices.Contains(d.Kinds, kind) {
				if reporters[rule] = append(reporters[rule], d.Name); len(reporters[rule]) == 1 {
					rules = append(rules, rule)
				}
			}
		}
		if len(rules) == 0 {
			return fmt.Errorf("no checker reports the anomaly %q%s (see %s help checkers)", kind, didYouMean(targets.Closest(kind, anomalyNames(known))), con.program)
		}
		cmd.Long = kinds.Title("", kind)
		for _, rule := range rules {
			rows := []help.Row{{"broken rule", rule}, {"reported by", join(reporters[rule])}}
			cmd.Long += "\n\n" + help.Table(slices.DeleteFunc(rows, func(r help.Row) bool { return r[1] == "" })...) // a checker of another module has no rules
		}
		return cmd.Help()
	}
	return cmd
}

// anomalyNames returns the kinds of anomalies that the checkers report, sorted.
func anomalyNames(known checker.Registry) []string {
	var names []string
	for _, d := range known {
		names = append(names, d.Kinds...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
