package health

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/diskfault"
	"github.com/torture-harness/torture/internal/histories/rollout"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/node"
)

// Panics returns a checker for nodes that panicked or crashed without a fault. It reads
// two kinds of records: panic {"error", "stack"}, with the innermost function first, and
// crash {"kind"}. The kind of a crash is one of
//
//	kill, power, stop  a fault ended the node
//	failed-disk        the node gave up on a disk that a fault made fail or stall
//	repaired-disk      the cure of such a fault restarted the node
//	supervised         the node may end by itself, and is restarted; it must not
//	                   keep ending in the final phase, or after a step of an upgrade
//	removed            the node was out of its group
//	panic              the node panicked
//	external, oom      something outside the run ended the node: the verdict is Unknown
//	other kinds        the node crashed for an unknown reason
//
// A node with a file that a fault has corrupted may end by itself.
func Panics() checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		f := checker.Find(declarePanics())
		f.Looked("panics and unplanned crashes")
		line := timeline.Of(h)
		panicked := map[string]int{} // by node: 1 + the index of its latest panic record
		crashes, foreign, damaged := line.Crashes, "", line.Damage
		gaveUp, removed := map[string]bool{}, map[string]bool{}
		for i := range h.Len() {
			switch p := h.Process(i); {
			case !p.Client() && h.F(i) == histories.PanicRecord:
				panicked[p.String()] = i + 1
				text := panicText(h.At(i))
				f.With(fact.Panic.Is(text)).Addf("node-panic", []int{i}, "op %d: %s panicked: %s", i, p, text)
			case len(crashes) > 0 && crashes[0].From == i:
				node, kind := crashes[0].Node, crashes[0].Kind
				crashes = crashes[1:]
				switch kind {
				case "", "kill", "power", "stop", histories.CrashSupervised, diskfault.Repair:
				case histories.CrashRemoved:
					removed[node] = true
				case diskfault.Exit:
					gaveUp[node] = true
				case histories.CrashPanic:
					if panicked[node] <= line.Started(node, i) {
						f.Addf("node-panic", []int{i}, "op %d: %s panicked", i, node)
					}
				case histories.CrashExternal, histories.CrashOOM:
					if foreign == "" {
						foreign = fmt.Sprintf("op %d: %s was killed by neither a fault nor itself: %s", i, node, kind)
					}
				default:
					if damaged.Damaged(node, i) {
						break
					}
					fate := "crashed without a fault"
					if _, starting := line.Starting(node, i); starting {
						fate = "failed to start"
					}
					f.Addf("unplanned-crash", []int{i}, "op %d: %s %s: %s", i, node, fate, kind)
				}
			}
		}
		if len(line.Crashes) > 0 {
			crashLoops(f, h, line)
			upgradeLoop(f, h, line)
		}
		if len(removed) > 0 {
			f.Skipped("exits and fatal log lines of " + strings.Join(slices.Sorted(maps.Keys(removed)), ", ") + " while out of the group: a removed member may end")
		}
		if len(gaveUp) > 0 {
			f.Skipped("exits of " + strings.Join(slices.Sorted(maps.Keys(gaveUp)), ", ") + " under a failing disk: a node may give up on it")
		}
		f.Stats["crashes"] = len(line.Crashes)
		f.Undecided(foreign)
		return f.Result()
	})
}

// loopMin is the number of ends in a row that make a crash loop.
const loopMin = 3

// crashLoops reports the supervised nodes that keep ending in the final phase, and serve no
// operation afterwards.
func crashLoops(f *checker.Findings, h histories.History, line *timeline.Timeline) {
	final, served := checker.EndingOf(h).From, map[string]int{} // by node: its last success
	for i := final; i < h.Len(); i++ {
		if h.Process(i).Client() && h.Type(i) == histories.OK && !catchup.IsCanary(h, i) {
			served[h.Node(i)] = i
		}
	}
	ends := map[string][]int{}
	for _, c := range line.Crashes {
		if c.Kind == histories.CrashSupervised && c.From >= max(final, served[c.Node]) && !line.Damage.Damaged(c.Node, c.From) {
			ends[c.Node] = append(ends[c.Node], c.From)
		}
	}
	for _, node := range slices.Sorted(maps.Keys(ends)) {
		if ops := ends[node]; len(ops) >= loopMin {
			f.Addf("unplanned-crash", ops[:loopMin], "op %d: %s crashed without a fault: %d times in a row in the final phase", ops[0], node, len(ops))
		}
	}
}

// upgradeLoop reports the node at which an upgrade has stopped because it kept exiting.
func upgradeLoop(f *checker.Findings, h histories.History, line *timeline.Timeline) {
	stop, at, stopped := rollout.StopIn(h)
	if !stopped || !stop.Loops() {
		return
	}
	var ops []int
	for _, c := range line.Crashes {
		if c.Node == stop.Node && c.Kind == histories.CrashSupervised && c.From < at {
			ops = append(ops, c.From)
		}
	}
	if ops = ops[max(0, len(ops)-stop.Exits):]; len(ops) > 0 {
		f.Addf("unplanned-crash", ops[:min(len(ops), loopMin)], "op %d: %s crashed without a fault: %d times after its step of the upgrade, which stopped there", ops[0], stop.Node, stop.Exits)
	}
}

func declarePanics() checker.Declaration {
	return checker.Declaration{
		Name:    "panics",
		Doc:     "no node panicked or crashed without a fault",
		Kinds:   kinds.Names("panics"),
		Records: true,
		New:     checker.Plain(Panics),
	}
}

// panicText returns the error of a panic and the three innermost functions of its stack.
func panicText(panic histories.Op) string {
	var v struct {
		node.Panic
		Stack json.RawMessage `json:"stack"`
	}
	if json.Unmarshal(panic.Value, &v) != nil {
		return firstLine(string(panic.Value))
	}
	words := firstLine(v.Error)
	var stack []string
	if json.Unmarshal(v.Stack, &stack) == nil && len(stack) > 0 {
		words += ", in " + strings.Join(stack[:min(len(stack), 3)], " < ")
	}
	return words
}

// firstLine returns the first line of s, at most 200 bytes of it.
func firstLine(s string) string {
	line, _, _ := strings.Cut(s, "\n")
	return line[:min(len(line), 200)]
}
