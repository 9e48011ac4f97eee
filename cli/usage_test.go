package cli

import (
	"os"
	"strings"
	"testing"

	"github.com/torture-harness/torture/targets/all"
)

// Wrong usage is rejected before any work, with the possible values.
func TestBadUse(t *testing.T) {
	store := t.TempDir()
	for _, test := range []struct {
		args string
		want []string
	}{
		{"rnu", []string{`unknown command "rnu"`, "run"}},
		{"run", append(all.Targets().Names(), "needs a target")},
		{"hunt", append(all.Targets().Names(), "needs a target")},
		{"run raftt", []string{`no target "raftt"`, "did you mean raft?"}},
		{"hunt rafft", []string{"did you mean raft?"}},
		{"run raft --nope", []string{"unknown flag: --nope", "torture run raft --help"}},
		{"run raft extra", []string{`"extra"`}},
		{"hunt raft --schedule x", []string{"unknown flag: --schedule"}},
		{"run raft --seed minus", []string{"--seed", `"minus"`}},
		{"run raft --world moon", []string{"--world moon", "auto, sim or docker"}},
		{"run raft --world sim --workload nope", []string{`no workload "nope"`, "register, cas, set, append"}},
		{"run raft --world sim --bug nope", []string{`no bug "nope"`, "ack-before-sync"}},
		{"run raft --world sim --reads nope", []string{`"nope" for "--reads" flag: want one of log, index, lease`, "log, index, lease"}},
		{"run raft --world sim --nemesis nope", []string{"--nemesis", `"nope"`, "partition"}},
		{"run total --world sim --nemesis membership", []string{"--nemesis", `"membership"`}},
		{"run raft --world sim --nodes 0", []string{"--nodes 0", "more than 0"}},
		{"run raft --world sim --nodes 100", []string{"--nodes 100", "1 to 99"}},
		{"run raft --world sim --rate -1 --clients 0", []string{"--rate -1", "--clients 0"}},
		{"run raft --world sim --rate NaN", []string{"--rate NaN"}},
		{"run raft --world sim --time-limit 0 --recovery -1s", []string{"--time-limit 0s", "--recovery -1s"}},
		{"run raft --world sim --recovery 2562047h47m --timeout 20000h", []string{"--recovery 2562047h47m0s: want 0s to 10000h0m0s", "--timeout 20000h0m0s"}},
		{"run raft --world sim --budget lots", []string{`budget "lots"`, "minority"}},
		{"run raft --world sim --aim n99", []string{`aim "n99"`, "n1, n2, n3, n4, n5"}},
		{"run raft --world sim --aim halves --nemesis kill", []string{"halves", "kill"}},
		{"run raft --world sim --bug nope --workload nope", []string{"torture: target raft has no workload", "\n         target raft has no bug"}},
		{"run raft --world sim --schedule missing", []string{"missing", "no such file"}},
		{"run raft --world sim --schedule x --nemesis kill", []string{"--schedule and --nemesis"}},
		{"run raft --world sim --swarm --schedule x", []string{"--swarm", "without a schedule"}},
		{"hunt raft --seeds 0", []string{"--seeds 0"}},
		{"hunt raft --for -1s --workers -2", []string{"--for -1s", "--workers -2"}},
		{"hunt raft --twice -1", []string{"--twice -1"}},
		{"check", []string{"check needs one FILE or DIR"}},
		{"check a b", []string{"check needs one FILE or DIR", "2 arguments"}},
		{"check missing", []string{"missing", "no such file"}},
		{"replay", []string{"replay needs one DIR or SCHEDULE"}},
		{"replay missing", []string{"missing", "no such file"}},
		{"replay missing --times 0", []string{"--times"}},
		{"replay missing --world auto", []string{"--world auto", "sim or docker"}},
		{"shrink", []string{"shrink needs one DIR"}},
		{"shrink missing", []string{"missing"}},
		{"list extra", []string{`"extra"`}},
		{"help nosuch", []string{`unknown command or topic "nosuch"`}},
		{"help run nosuch", []string{`no target "nosuch"`}},
		{"help list nosuch", []string{`torture list has no command "nosuch"`}},
		{"run raft --nemsis kill", []string{"unknown flag: --nemsis: did you mean --nemesis?"}},
		{"list --stor x", []string{"unknown flag: --stor: did you mean --store?"}},
		{"list --verdict good", []string{"--verdict good", "valid, invalid, unknown, vacuous, interrupted"}},
		{"list --since tomorrow", []string{"--since tomorrow", "24h"}},
		{"list --sort colour", []string{"--sort colour", "time, size"}},
	} {
		t.Run(test.args, func(t *testing.T) {
			d := do(t, append(strings.Fields(test.args), "--store", store)...)
			d.Want(t, exitUsage, test.want...)
			if d.Stdout != "" {
				t.Errorf("stdout: %s", d.Stdout)
			}
		})
	}
	if left, err := os.ReadDir(store); err != nil || len(left) > 0 {
		t.Errorf("the store holds %v, %v", left, err)
	}
}
