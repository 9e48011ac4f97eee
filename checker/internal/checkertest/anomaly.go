package checkertest

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

var saidOps = regexp.MustCompile(`\bops? (\d+)`)

// CheckAnomaly fails the test if the description of an anomaly has a mistake. For
// example, its sentence is empty or names an op that is not in a.Ops. Or the anomaly
// refers to an op or a file that does not exist. Or only its sentence names a node.
func CheckAnomaly(t testing.TB, r checker.Result, a checker.Anomaly, h histories.History) {
	t.Helper()
	if a.Why == "" || strings.Contains(a.Why, "%!") || strings.Contains(a.Why, "\n") {
		t.Errorf("%s: bad sentence %q", a.Kind, a.Why)
	}
	for _, said := range saidOps.FindAllStringSubmatch(a.Why, -1) {
		if op, _ := strconv.Atoi(said[1]); r.Checker != "logs" && !slices.Contains(a.Ops, op) {
			t.Errorf("%s: the sentence tells of op %d, which is not one of %v: %s", a.Kind, op, a.Ops, a.Why)
		}
	}
	for _, op := range a.Ops {
		if op < 0 || op >= h.Len() {
			t.Errorf("%s: op %d is not in the history", a.Kind, op)
		}
	}
	for _, name := range unstated(a, h) {
		if r.Checker == "gossip" && strings.Contains(name, ".") {
			continue // its sentences list the versions of a state, which the op has as dots
		}
		t.Errorf("%s: the sentence names %s, but neither the ops nor the facts do: state it in fact.Nodes or fact.IDs: %s", a.Kind, name, a.Why)
	}
	if a.File != "" && len(r.Files[a.File]) == 0 {
		t.Errorf("%s: file %s is not there", a.Kind, a.File)
	}
	if r.Verdict == checker.Invalid && len(a.Ops) == 0 && r.Checker != "logs" {
		t.Errorf("%s names no op: %s", a.Kind, a.Why)
	}
}

// saidNames matches a word, and has a group if that word is a node such as n2, or an id such
// as n2.1.7.
var saidNames = regexp.MustCompile(`(n\d+(?:\.(?:term)?\d+)*)(?:$|[^\w/])|[\w/]+`)

// unstated returns the nodes and ids that a reader of the anomaly can learn only from its
// sentence. Names within quotes are the system's own words, and do not count.
func unstated(a checker.Anomaly, h histories.History) (names []string) {
	stated := slices.Concat(fact.Nodes.In(a.Facts), fact.IDs.In(a.Facts))
	var fields []string // JSON of the ops
	for _, i := range a.Ops {
		if i < 0 || i >= h.Len() {
			continue
		}
		stated = append(stated, h.Process(i).String(), h.Node(i))
		if begin := h.Pair(i); begin >= 0 {
			stated = append(stated, h.Node(begin))
		}
		fields = append(fields, string(histories.Encode(h.At(i))))
	}
	for _, said := range saidNames.FindAllStringSubmatch(quotation.ReplaceAllString(a.Why, ""), -1) {
		name := said[1]
		inField := strings.Contains(name, ".") && slices.ContainsFunc(fields, func(op string) bool { return strings.Contains(op, `"`+name+`"`) })
		if name != "" && !inField && !slices.Contains(stated, name) {
			names = append(names, name)
		}
	}
	return names
}

var quotation = regexp.MustCompile(`"[^"]*"`)

// Kinds returns the kinds of the anomalies in r, sorted and without duplicates.
func Kinds(r checker.Result) []string { return KindsOf(r.Anomalies) }

// KindsOf returns the kinds of the given anomalies, sorted and without duplicates.
func KindsOf(all []checker.Anomaly) []string {
	found := map[string]bool{}
	for _, a := range all {
		found[a.Kind] = true
	}
	return slices.Sorted(maps.Keys(found))
}
