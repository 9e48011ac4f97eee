package verdict

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
)

// halting returns the history of words such as +pause:n1,n2 and -pause:n1,n2. A fault with ? in
// place of + is hidden by another one. ( begins a read, ) is its success, and ! its failure.
func halting(t *testing.T, words string) histories.History {
	var b histories.Builder
	n := 0
	add := func(op histories.Op) {
		op.Index, n = n, n+1
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	for _, word := range strings.Fields(words) {
		if typ, ok := map[string]histories.Type{"(": histories.Invoke, ")": histories.OK, "!": histories.Fail}[word]; ok {
			add(histories.Op{Type: typ, F: "read", Node: "n1"})
			continue
		}
		kind, targets, _ := strings.Cut(word[1:], ":")
		f := nemesis.Fault{ID: word[1:], Kind: nemesis.Kind(kind), Targets: strings.Split(targets, ",")}
		op, e := nemesis.InjectOp(f), nemesis.Evidence{Verified: true}
		for _, node := range f.Targets {
			e.Checks = append(e.Checks, nemesis.Check{Node: node, OK: true})
		}
		switch word[0] {
		case '-':
			op = nemesis.CureOp(f)
		case '?':
			e.Checks = nil
		}
		add(op)
		op.Type, op.Value = histories.OK, histories.Encode(e)
		add(op)
	}
	return b.History()
}

func TestSuccessWhileAllNodesAreHalted(t *testing.T) {
	for words, want := range map[string]bool{
		"+pause:n1,n2 ( ) -pause:n1,n2":                  true,
		"+pause:n1 +kill:n2 ( )":                         true,
		"+power:n2 +pause:n1 ( ) -power:n2":              true,
		"+pause:n1,n2 ( +kill:n2 -pause:n1,n2 )":         false,
		"+pause:n1 +pause:n2 ( +kill:n2 -pause:n2 )":     true,
		"+kill:n1 -kill:n1 +pause:n1,n2 ( )":             true,
		"+pause:n1,n2 ( !":                               false,
		"( +pause:n1,n2 )":                               false,
		"+pause:n1,n2 ( -pause:n1,n2 )":                  false,
		"+pause:n1 ( )":                                  false,
		"+pause:n1 +client:n2 ( )":                       false,
		"+pause:n1 ?pause:n2 ( )":                        false,
		"+pause:n1,n2 +kill:n1 -kill:n1 ( )":             false,
		"+pause:n1,n2 ( +stop:n1 )":                      false,
		"+pause:n1 +kill:n2 ( -kill:n2 +power:n2 )":      false,
		"+pause:n1 +kill:n2 -kill:n2 ( ) +pause:n2 ( ! ": false,
	} {
		c := Circumstances{Manifest: store.Manifest{System: true}, Nodes: []string{"n1", "n2"}}
		if r := Decide(checker.Result{Verdict: checker.Valid}, halting(t, words), c); (r.Verdict == checker.Unknown) != want {
			t.Errorf("%s: %q, want a proof: %v", words, r.Why, want)
		}
	}
}
