package maelstrom

import (
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/internal/base/shell"
)

// A command has the flags of maelstrom test.
type command struct {
	*pflag.FlagSet
	bin, workload, concurrency string
	node, nodes, nemesis       []string
	models                     []string
	nodeCount, testCount       int
	rate, timeLimit, interval  float64
	latency                    float64
}

// Flags that torture gets under the same name: those of the target, and its own.
var (
	sharedFlags = []string{topologyFlag, availabilityFlag, latencyDistFlag, keyCountFlag, txnLengthFlag, writesPerKeyFlag}
	ownFlags    = []string{"store", "junit", "json", "real-time", "verbose"}
)

// idleFlags have no effect here.
var idleFlags = []struct {
	names    []string
	hasValue bool
	why      string
}{
	{[]string{"log-stderr"}, false, "torture always keeps each node's stderr in the directory of the run"},
	{[]string{"log-net-send", "log-net-recv"}, false, "the report of a shrunk run draws its messages"},
	{[]string{"logging-json", "leave-db-running", "no-ssh", "strict-host-key-checking"}, false, "it is a flag of Jepsen"},
	{[]string{"username", "password", "ssh-private-key"}, true, "it is a flag of Jepsen"},
}

func newCommand() *command {
	t := Target()
	c := &command{FlagSet: pflag.NewFlagSet("maelstrom test", pflag.ContinueOnError)}
	c.SetOutput(io.Discard)
	c.SortFlags = false
	c.StringVar(&c.bin, "bin", "", "the executable `FILE` of a node, which gets the arguments that are no flags")
	c.StringVarP(&c.workload, "workload", "w", linKV, "the workload's `NAME`: "+strings.Join(t.WorkloadNames(), ", "))
	c.IntVar(&c.nodeCount, "node-count", 5, "start `N` nodes; overrides --nodes")
	c.StringSliceVar(&c.nodes, "nodes", nil, "comma-separated `NAMES` of nodes; only their number counts")
	c.StringArrayVarP(&c.node, "node", "n", nil, "add a node with this `NAME`")
	c.StringVar(&c.concurrency, "concurrency", "1n", "use `N` clients; 2n means two for each node")
	c.Float64Var(&c.rate, "rate", 5, "send `X` operations per second, from all clients together")
	c.Float64Var(&c.timeLimit, "time-limit", 60, "duration of the load, in `SECONDS`")
	c.Float64Var(&c.latency, "latency", 0, "mean delay of a message between nodes, in `MILLISECONDS`")
	c.StringSliceVar(&c.nemesis, "nemesis", nil, "comma-separated `FAULTS`: partition; also loss, delay, duplicate, reorder, pause, clock and kill")
	c.Float64Var(&c.interval, "nemesis-interval", 10, "typical duration of a fault, in `SECONDS`; at most a quarter of --time-limit")
	c.StringSliceVar(&c.models, "consistency-models", []string{"strict-serializable"}, "comma-separated `MODELS` that transactions must satisfy")
	c.IntVar(&c.testCount, "test-count", 1, "do `N` runs; more than one make a hunt")
	for _, f := range t.Flags {
		if f.Type == "enum" {
			f.Doc += "; " + f.Takes()
		}
		if slices.Contains(sharedFlags, f.Name) {
			c.String(f.Name, f.Default, f.Doc)
		}
	}
	c.Uint64("seed", 0, "use the seed `N`, or begin a hunt with it (default: random for a run)")
	c.String("store", "", "record the runs in `DIR`")
	c.String("junit", "", "write the result as JUnit XML to `FILE`")
	c.Bool("json", false, "print results as JSON")
	c.Bool("real-time", false, "run the program in real time, instead of virtual time")
	c.BoolP("verbose", "v", false, "show long lists in full, and write a log to stderr")
	for _, idle := range idleFlags {
		for _, name := range idle.names {
			if idle.hasValue {
				c.String(name, "", "")
			} else {
				c.Bool(name, false, "")
			}
			c.Lookup(name).Hidden = true
		}
	}
	return c
}

// Usage returns the help text of the flags of Translate.
func Usage() string { return newCommand().FlagUsagesWrapped(100) }

// Translate turns the arguments of maelstrom test into those of torture run, or of torture hunt. notes tell of
// flags that have no effect here. The error is pflag.ErrHelp if args ask for help.
func Translate(args []string) (torture, notes []string, err error) {
	c := newCommand()
	if err := c.Parse(args); err != nil {
		return nil, nil, err
	}
	if named := len(c.node) + len(c.nodes); named > 0 && !c.Changed("node-count") {
		c.nodeCount = named
		notes = append(notes, "only the number of --nodes counts: their names are n0, n1, …")
	}
	clients, errClients := c.clients()
	model, errModel := c.model()
	if err := errors.Join(c.validate(), errClients, errModel); err != nil {
		return nil, nil, err
	}
	torture = []string{"run", "maelstrom", "--bin", c.program()}
	add := func(name string, value any) { torture = append(torture, "--"+name, fmt.Sprint(value)) }
	add("workload", c.workload)
	add("nodes", c.nodeCount)
	add("clients", clients)
	if c.rate == 0 {
		c.rate = idleRate
		notes = append(notes, "--rate 0 leaves the nodes almost without requests, so the run may be vacuous")
	}
	add("rate", c.rate)
	add("time-limit", duration(c.timeLimit, time.Second))
	if c.nodeCount == 1 && slices.Contains(c.nemesis, "partition") {
		c.nemesis = slices.DeleteFunc(c.nemesis, func(kind string) bool { return kind == "partition" })
		notes = append(notes, "--nemesis partition has no effect on one node")
	}
	if len(c.nemesis) == 0 {
		add("nemesis", "none")
	} else {
		add("nemesis", strings.Join(c.nemesis, ","))
		add("interval", duration(min(c.interval, c.timeLimit/4), time.Second)) // a run without a whole fault would be vacuous
		if c.nodeCount <= 2 {                                                  // the default, a minority, would be no node
			add("budget", 1)
		}
	}
	if c.latency > 0 {
		add(latencyFlag, duration(c.latency, time.Millisecond))
	}
	switch c.workload {
	case listAppend, rwRegister:
		add("model", model)
	case linKV: // Maelstrom's clients of this workload give up sooner
		add("timeout", max(time.Second, duration(10*c.latency, time.Millisecond)))
		fallthrough
	default:
		if c.Changed("consistency-models") {
			notes = append(notes, "--consistency-models has no effect: the workload "+c.workload+" has no transactions")
		}
	}
	for _, name := range slices.Concat(sharedFlags, ownFlags) {
		if f := c.Lookup(name); f.Changed {
			torture = append(torture, "--"+name+"="+f.Value.String())
		}
	}
	seed := "seed"
	if c.testCount > 1 {
		torture[0], seed = "hunt", "first"
		torture = append(torture, "--steady") // the flags that are left out keep Maelstrom's defaults
		add("seeds", c.testCount)
	}
	if c.Changed("seed") {
		add(seed, c.Lookup("seed").Value)
	}
	for _, idle := range idleFlags {
		for _, name := range idle.names {
			if c.Changed(name) {
				notes = append(notes, "--"+name+" has no effect: "+idle.why)
			}
		}
	}
	return torture, notes, nil
}

// idleRate stands for the rate 0. It is the least one that torture accepts.
const idleRate = 1e-6

func duration(n float64, unit time.Duration) time.Duration {
	return time.Duration(math.Round(n * float64(unit)))
}

func (c *command) validate() error {
	var errs []error
	if c.bin == "" {
		errs = append(errs, errors.New("--bin is missing: want the file of the program that runs a node"))
	}
	t := Target()
	if !slices.Contains(t.WorkloadNames(), c.workload) {
		errs = append(errs, fmt.Errorf("--workload %s: want one of %s", c.workload, strings.Join(t.WorkloadNames(), ", ")))
	}
	const most = 1e9 // more seconds would overflow a duration
	for _, name := range []string{"node-count", "test-count", "time-limit", "nemesis-interval", "rate", "latency"} {
		value, mayBeZero := c.Lookup(name).Value.String(), name == "rate" || name == "latency"
		if n, _ := strconv.ParseFloat(value, 64); !(0 < n && n <= most || mayBeZero && n == 0) {
			errs = append(errs, fmt.Errorf("--%s %s: want a positive number, up to a billion", name, value))
		}
	}
	_, err := parseShare(c.Lookup(availabilityFlag).Value.String())
	return errors.Join(append(errs, err)...)
}

// program returns the value of torture's --bin. Maelstrom takes a bare name for a file in the working directory.
func (c *command) program() string {
	words := append([]string{c.bin}, c.Args()...)
	if !strings.ContainsAny(c.bin, `/\`) {
		words[0] = "./" + c.bin
	}
	for i, word := range words {
		words[i] = shell.Word(word)
	}
	return strings.Join(words, " ")
}

func (c *command) clients() (int, error) {
	number, perNode := strings.CutSuffix(c.concurrency, "n")
	n, err := strconv.ParseInt(number, 10, 32)
	if err != nil || n < 1 {
		return 0, fmt.Errorf("--concurrency %s: want a positive number such as 4, or 2n for two clients for each node", c.concurrency)
	}
	if perNode {
		return int(n) * c.nodeCount, nil
	}
	return int(n), nil
}

// model returns the one of --consistency-models that includes the others.
func (c *command) model() (string, error) {
	for i, model := range c.models {
		c.models[i] = strings.TrimSpace(model)
		if _, err := txn.Prohibited(c.models[i]); err != nil {
			return "", fmt.Errorf("--consistency-models: %w", err)
		}
	}
	for _, model := range c.models {
		if !slices.ContainsFunc(c.models, func(other string) bool { return !txn.Includes(model, other) }) {
			return model, nil
		}
	}
	return "", fmt.Errorf("--consistency-models %s: want one model that includes the others, since a run checks one", strings.Join(c.models, ","))
}
