package maelstrom

import (
	"strings"
	"testing"
)

func TestTranslate(t *testing.T) {
	for _, c := range []struct{ in, want, note string }{
		{"--bin a", "run maelstrom --bin ./a --workload lin-kv --nodes 5 --clients 5 --rate 5 --time-limit 1m0s --nemesis none --timeout 1s", ""},
		{"-w echo --bin d/a x --nodes n1 --time-limit=10 --log-stderr -- -y it's",
			`run maelstrom --bin d/a x -y 'it'\''s' --workload echo --nodes 1 --clients 1 --rate 5 --time-limit 10s --nemesis none`, "--log-stderr has no effect"},
		{"-w broadcast --bin /a --node-count 25 --time-limit 20 --rate 100 --latency 100 --latency-dist exponential --topology tree4 --seed 7 -v",
			"run maelstrom --bin /a --workload broadcast --nodes 25 --clients 25 --rate 100 --time-limit 20s --nemesis none --link-latency 100ms --topology=tree4 --latency-dist=exponential --verbose=true --seed 7", ""},
		{"-w txn-rw-register --bin /a --node-count 2 --concurrency 2n --time-limit 20 --rate 1000 --consistency-models read-uncommitted,read-committed --availability total --nemesis partition",
			"run maelstrom --bin /a --workload txn-rw-register --nodes 2 --clients 4 --rate 1000 --time-limit 20s --nemesis partition --interval 5s --budget 1 --model read-committed --availability=total", ""},
		{"--bin /a -n a -n b --concurrency 7 --nemesis partition --nemesis-interval 3 --test-count 5 --seed 9 --latency 200 --consistency-models serializable",
			"hunt maelstrom --bin /a --workload lin-kv --nodes 2 --clients 7 --rate 5 --time-limit 1m0s --nemesis partition --interval 3s --budget 1 --link-latency 200ms --timeout 2s --steady --seeds 5 --first 9", "has no transactions"},
		{"-w g-set --bin /a --node-count 1 --nemesis partition --rate 0",
			"run maelstrom --bin /a --workload g-set --nodes 1 --clients 1 --rate 1e-06 --time-limit 1m0s --nemesis none", "no effect on one node"},
	} {
		args, notes, err := Translate(strings.Fields(c.in))
		if got := strings.Join(args, " "); err != nil || got != c.want {
			t.Errorf("Translate(%s)\n got %s, %v\nwant %s", c.in, got, err, c.want)
		}
		if got := strings.Join(notes, "\n"); !strings.Contains(got, c.note) || c.note == "" && got != "" {
			t.Errorf("Translate(%s) notes %q, want %q", c.in, got, c.note)
		}
	}
}

func TestTranslateRejects(t *testing.T) {
	for _, flag := range []string{
		"--bin=", "--workload=set", "--concurrency=n", "--concurrency=0", "--node-count=0", "--time-limit=10s", "--time-limit=NaN", "--rate=-1",
		"--availability=2", "--consistency-models=strong", "--consistency-models=repeatable-read,snapshot-isolation", "--world=sim",
	} {
		name, _, _ := strings.Cut(flag, "=")
		if _, _, err := Translate([]string{"--bin", "a", flag}); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("Translate(%s): got the error %v, want one that names the flag", flag, err)
		}
	}
}
