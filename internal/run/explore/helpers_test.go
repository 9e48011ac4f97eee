package explore

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/all"
)

// setting returns a target and its default options, for a text such as "raft reads=lease bug=local-reads".
func setting(t testing.TB, text string) (targets.Target, Options) {
	t.Helper()
	words, flags := strings.Fields(text), map[string]string{}
	target, err := all.Targets().Named(words[0])
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range words[1:] {
		name, value, _ := strings.Cut(w, "=")
		flags[name] = value
	}
	bug, workload := flags["bug"], flags["workload"]
	delete(flags, "bug")
	delete(flags, "workload")
	o := Defaults(target, bug, flags)
	if o.For = 0; workload != "" {
		o.Workload = workload
	}
	return target, o
}

func mustRun(t testing.TB, target targets.Target, o Options) *Result {
	t.Helper()
	r, err := Run(t.Context(), target, o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// A set holds histories as text.
type set map[string]bool

// judged returns the forms of all histories that a search judges. It goes on after violations. A
// history whose form is "" is left out.
func judged(t testing.TB, target targets.Target, o Options, form func(job, histories.History, checker.Result) string) (set, *Result) {
	t.Helper()
	var mu sync.Mutex
	forms := set{}
	o.observe = func(j job, h histories.History, r checker.Result) bool {
		mu.Lock()
		defer mu.Unlock()
		forms[form(j, h, r)] = true
		return true
	}
	r := mustRun(t, target, o)
	delete(forms, "")
	return forms, r
}

// sameSets fails the test with an example of each difference.
func sameSets(t *testing.T, got, want set) {
	t.Helper()
	for _, side := range []struct {
		what string
		a, b set
	}{{"missing", want, got}, {"superfluous", got, want}} {
		if only := slices.DeleteFunc(slices.Sorted(maps.Keys(side.a)), func(h string) bool { return side.b[h] }); len(only) > 0 {
			t.Errorf("%d of %d histories are %s, such as\n%s", len(only), len(side.a), side.what, slices.MinFunc(only, func(a, b string) int { return len(a) - len(b) }))
		}
	}
}

// nodeOf returns the node of an op, or "" for those of the fault.
func nodeOf(op histories.Op) string {
	if op.Process.Client() || op.Process.Nemesis() || op.Process == histories.World {
		return op.Node
	}
	return op.Process.String()
}

// line returns an op without its index, time and client, which all depend on the order.
func line(op histories.Op) string {
	words := []string{nodeOf(op), op.Type.String(), op.F, string(op.Key), string(op.Value), op.Error}
	if len(op.Ext) > 0 {
		words = append(words, fmt.Sprintf("%s", op.Ext))
	}
	return strings.Join(words, " ")
}

// exactly returns the ops of h in their order.
func exactly(h histories.History) string {
	var b strings.Builder
	for _, op := range h.All() {
		b.WriteString(line(op) + "\n")
	}
	return b.String()
}

// upToCommuting returns a text that is equal for histories that differ only in the order of ops
// that commute. It shares no code with trace: it lists each op with all that must precede it.
func upToCommuting(h histories.History, unordered []string) string {
	ops := slices.Collect(func(yield func(histories.Op) bool) {
		for _, op := range h.All() {
			if nodeOf(op) != "" {
				yield(op)
			}
		}
	})
	free := func(op histories.Op) bool {
		return op.Process.Client() && op.Type == histories.Info || !op.Process.Client() && slices.Contains(unordered, op.F)
	}
	var names, lines []string
	counts := map[string]int{}
	for i, op := range ops {
		if op.Error == "timeout" { // open calls end in the order of their clients
			names = append(names, "")
			continue
		}
		counts[nodeOf(op)]++
		names = append(names, fmt.Sprintf("%s/%02d", nodeOf(op), counts[nodeOf(op)]))
		var before []string
		for k, earlier := range ops[:i] {
			sameKind := op.Process.Client() && earlier.Process.Client() && (op.Type == histories.Invoke) == (earlier.Type == histories.Invoke)
			if nodeOf(op) != nodeOf(earlier) && !free(op) && !free(earlier) && !sameKind {
				before = append(before, names[k])
			}
		}
		slices.Sort(before)
		lines = append(lines, fmt.Sprintln(names[i], line(op), "after", before))
	}
	slices.Sort(lines)
	return "history\n" + strings.Join(lines, "")
}
