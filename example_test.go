package torture_test

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/torture-harness/torture"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets/total"
)

// This hunt simulates a totally ordered broadcast under partitions. Without Options, it
// would try 100 seeds and every fault that the target promises to survive.
func ExampleHunt() {
	t := printingT("ExampleHunt") // in a test, pass its *testing.T
	torture.Hunt(t, total.Target, torture.Options{
		Seeds:   2,
		Nemesis: []nemesis.Kind{nemesis.Partition},
	})
	// Output: 2 seeds: 2 valid, 0 invalid, 0 vacuous, 0 unknown, 0 failed with an error
}

// This search tries every execution of three nodes with one broadcast and no crash.
func ExampleExplore() {
	t := printingT("ExampleExplore") // in a test, pass its *testing.T
	torture.Explore(t, total.Target, torture.ExploreOptions{
		Nodes:      3,
		Ops:        1,
		Faults:     torture.None,
		Exhaustive: true,
	})
	// Output: total is VALID: no violation in 19 states, up to 4 events. No others exist with 3 nodes, 1 operation, 0 crashes
}

// printingT returns a testing.TB for the example of that name. It prints each logged
// message up to its first semicolon or line break, since the rest has rates that vary.
func printingT(example string) testing.TB { return printer{name: example} }

// A printer has the methods of testing.TB that Hunt and Explore call.
type printer struct {
	testing.TB
	name string
}

func (p printer) Name() string                      { return p.name }
func (printer) Context() context.Context            { return context.Background() }
func (printer) Helper()                             {}
func (printer) Cleanup(func())                      {}
func (printer) SkipNow()                            { os.Exit(0) } // only a worker of Hunt skips
func (printer) Fatal(args ...any)                   { panic(fmt.Sprint(args...)) }
func (printer) Error(args ...any)                   { fmt.Println("FAIL:", fmt.Sprint(args...)) }
func (p printer) Errorf(format string, args ...any) { p.Error(fmt.Sprintf(format, args...)) }

func (printer) Log(args ...any) {
	line, _, _ := strings.Cut(fmt.Sprint(args...), "\n")
	clause, _, _ := strings.Cut(line, "; ")
	fmt.Println(clause)
}
