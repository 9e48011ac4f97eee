package cli

import (
	"flag"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/filecheck"
)

var waysSeeds = flag.Int("ways.seeds", 1, "seeds of each run in TestOneAnswerOfARun")

// A run has one verdict, also if its directory is checked again. Its history as a file, converted or
// classified, has one answer too, and says that it is not the verdict of the run.
func TestOneAnswerOfARun(t *testing.T) {
	for _, test := range []struct{ run, model string }{
		{"raft --nemesis none", "linearizable"},
		{"raft --workload append --nemesis none", "strict-serializable"},
		{"primary --reads replica --model sequential --nemesis partition", "sequential"},
		{"gossip --model causal --nemesis none", "causal"},
		{"2pc --bug forget-prepared --nemesis kill", ""},
		{"total --nemesis none", ""},
	} {
		for seed := 1; seed <= *waysSeeds; seed++ {
			store, out := t.TempDir(), t.TempDir()
			ran := do(t, append(strings.Fields(fmt.Sprintf("run %s --world sim --time-limit 2s --seed %d --store", test.run, seed)), store)...)
			dir := onlyRun(t, store)
			do(t, "check", dir).want(t, ran.code)
			check := func(args ...string) done {
				if test.model != "" {
					args = append(args, "--model", test.model)
				}
				return do(t, append([]string{"check", "--json", "--store", out}, args...)...)
			}
			asFile := check(filepath.Join(dir, "history.jsonl"))
			t.Logf("%s: the run exits with %d, its history with %d", test.run, ran.code, asFile.code)
			if ran.code == 0 && asFile.code != 0 || asFile.code == 1 && ran.code != 1 {
				t.Errorf("%s, seed %d: the file is worse than the run:\n%s%s", test.run, seed, ran, asFile)
			}
			says := []string{filecheck.RestOfRun}
			if asFile.code != ran.code {
				says = append(says, "the run's own verdict, which is "+strings.Fields(ran.out)[0])
			}
			asFile.want(t, asFile.code, says...)
			if test.model != "" {
				check(dir, "--classify").want(t, asFile.code, says...)
			}
			for _, name := range []string{"h.edn", "h.json", "h.jsonl"} {
				file := filepath.Join(out, name)
				if d := do(t, "convert", dir, file); strings.Contains(d.errors, "may be valid") != (ran.code != 0) {
					t.Errorf("%s, seed %d: the run exits with %d, and convert says %q", test.run, seed, ran.code, d.errors)
				}
				check(file).want(t, asFile.code, filecheck.RestOfRun)
				if test.model != "" {
					check(file, "--classify").want(t, asFile.code, filecheck.RestOfRun)
				}
			}
		}
	}
}
