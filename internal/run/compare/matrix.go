package compare

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/targets"
)

// Promises is the question whether the target keeps what it promises. The target's own
// checkers answer it.
const Promises = "promises"

// Question is a question that a matrix answers for each target and fault.
type Question struct {
	Name string `json:"name"`
	Asks string `json:"asks"` // the question, as a sentence
}

// Questions are the questions that a matrix answers with yes or no.
var Questions = []Question{
	{Promises, "Does the target keep its promises?"},
	{Linearizable, "Does each object behave as a single copy that is always up to date?"},
	{Causal, "Does each session see its own writes, and every write after its causes?"},
	{Converging, "Do all nodes return the same data in the end, after the faults?"},
	{Majority, "Do nodes that hear a majority answer during a partition?"},
	{MinorityRead, "Do the other nodes answer reads during a partition?"},
	{Minority, "Do the other nodes answer reads and writes during a partition?"},
}

// CheckNeeds returns an error for each name that is none of the Questions.
func CheckNeeds(needs []string) error {
	var names []string
	for _, q := range Questions {
		names = append(names, q.Name)
	}
	for _, n := range needs {
		if slices.Contains(names, n) {
			continue
		}
		meant := ""
		if best := targets.Closest(n, names); best != "" {
			meant = fmt.Sprintf(": did you mean %s?", best)
		}
		return fmt.Errorf("there is no need %q%s (there are %s)", n, meant, strings.Join(names, ", "))
	}
	return nil
}

// Matrix compares targets under faults.
type Matrix struct {
	Verdict checker.Verdict `json:"verdict"` // invalid if a target broke a promise
	State   store.State     `json:"state"`
	Seed    uint64          `json:"seed"`  // the first seed of each cell
	Seeds   int             `json:"seeds"` // number of seeds for each cell
	Latency string          `json:"latency,omitempty"`
	// Needs are the questions that a target must answer with yes, and Met the names of the rows
	// that do.
	Needs   []string `json:"needs,omitempty"`
	Met     []string `json:"met,omitempty"`
	Missing int      `json:"missing,omitempty"` // number of cells without a result, since the command was interrupted
	Columns []Column `json:"columns"`
	Rows    []Row    `json:"rows"`
}

// Column is a kind of fault, or a shape of partitions. The first column has no fault.
type Column struct {
	Name  string `json:"name"`
	Kind  string `json:"kind,omitempty"`
	Shape string `json:"shape,omitempty"`
}

// Row is a target with certain flags. Cells has an entry for each column.
type Row struct {
	Name     string            `json:"name"` // as on the command line: "chain --reads craq"
	Target   string            `json:"target"`
	Flags    map[string]string `json:"flags,omitempty"` // those that differ from the defaults
	Workload string            `json:"workload"`
	Doc      string            `json:"doc"`
	Cells    []Cell            `json:"cells"`
}

// Cell has the answers about a target under one kind of fault.
type Cell struct {
	Unsupported string `json:"unsupported,omitempty"` // why there are no runs
	Missing     bool   `json:"missing,omitempty"`     // the command was interrupted before
	Error       string `json:"error,omitempty"`       // why a run has no result
	Seeds       int    `json:"seeds"`                 // number of runs
	Ops         int    `json:"ops"`                   // operations that succeeded in all runs

	Answers map[string]Finding `json:"answers,omitempty"`
	Permits []string           `json:"permits,omitempty"` // permitted anomalies that occurred

	Healthy   Phase      `json:"healthy"` // sums of requests, and medians of the runs' latencies
	Faulty    Phase      `json:"faulty"`
	Staleness *Staleness `json:"staleness,omitempty"`
	Majority  Side       `json:"majority"`
	Minority  Side       `json:"minority"`
	// Recovery is the median time from a cure until all nodes answered again, and Slowest the
	// longest. Cures is the number of cures that could be measured.
	Recovery time.Duration `json:"recovery,omitempty"`
	Slowest  time.Duration `json:"slowest-recovery,omitempty"`
	Cures    int           `json:"cures,omitempty"`
}

// Finding is the answer to one question about all runs of a cell.
type Finding struct {
	Holds Holds  `json:"answer"`
	Of    string `json:"of,omitempty"`
	Seeds int    `json:"seeds,omitempty"` // number of runs that answered the question
	Ops   int    `json:"ops,omitempty"`   // operations that were looked at in these runs
	Not   int    `json:"not,omitempty"`   // number of runs with a counterexample
	Why   string `json:"why,omitempty"`   // counterexample, or reason why there is no answer
	Seed  uint64 `json:"seed,omitempty"`  // seed of the run that proves the answer no
	Run   string `json:"run,omitempty"`   // directory of that run
	// Drawing is a file in Run that shows the counterexample.
	Drawing string `json:"drawing,omitempty"`
	// Check has the arguments with which torture check confirms the answer no.
	Check []string `json:"check,omitempty"`
}

// Complete reports whether r has the results of all its runs, so that its answers are final.
func (r Row) Complete() bool {
	return !slices.ContainsFunc(r.Cells, func(c Cell) bool { return c.Missing || c.Error != "" })
}

// Overall is the answer to a question for a whole row.
type Overall struct {
	Holds  Holds
	Except []string // names of the columns with another answer than yes, if some have yes
	First  Finding  // the first counterexample, or the first finding
	Runs   int      // number of runs that answered the question
	Ops    int      // operations that were looked at in these runs
}

// Overall summarizes the answers of r to a question. The answer is no if there is a
// counterexample under any fault. It is yes if there is none, and at least one cell says yes.
func (r Row) Overall(question string, columns []Column) Overall {
	o := Overall{Holds: Absent}
	yes := 0
	for i, c := range r.Cells {
		f, ok := c.Answers[question]
		o.Runs, o.Ops = o.Runs+f.Seeds, o.Ops+f.Ops
		switch {
		case !ok:
			continue
		case f.Holds == No:
			if o.Except = append(o.Except, columns[i].Name); o.Holds != No {
				o.Holds, o.First = No, f
			}
		case f.Holds == Yes:
			if yes++; o.Holds == Absent || o.Holds == Unknown {
				o.Holds, o.First = Yes, f
			}
		case f.Holds == Unknown && o.Holds == Absent, o.First.Holds == "":
			o.Holds, o.First = f.Holds, f
		}
	}
	if yes == 0 {
		o.Except = nil
	}
	return o
}

// Lacks returns those of needs that r does not answer with yes.
func (r Row) Lacks(needs []string, columns []Column) (lacks []string) {
	for _, n := range needs {
		if r.Overall(n, columns).Holds != Yes {
			lacks = append(lacks, n)
		}
	}
	return lacks
}
