package maelstrom_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/targets/maelstrom"
	"github.com/torture-harness/torture/node"
)

// manifest returns the run that a command of Maelstrom stands for.
func manifest(t *testing.T, command string) store.Manifest {
	t.Helper()
	args, _, err := maelstrom.Translate(strings.Fields("--bin node " + command))
	if err != nil {
		t.Fatal(err)
	}
	m := store.Manifest{World: "sim", Flags: map[string]string{}}
	words := strings.Fields(strings.NewReplacer("=", " ", "--steady", "").Replace(strings.Join(args[4:], " ")))
	for flag := range slices.Chunk(words, 2) {
		value := flag[1]
		d, _ := time.ParseDuration(value)
		n, _ := strconv.ParseFloat(value, 64)
		switch name := flag[0][2:]; name {
		case "workload":
			m.Workload = value
		case "budget":
			m.Budget = value
		case "model":
			m.Model = value
		case "nodes":
			m.Nodes = int(n)
		case "clients":
			m.Clients = int(n)
		case "rate":
			m.Rate = n
		case "time-limit":
			m.TimeLimit = d
		case "interval":
			m.Interval = d
		case "timeout":
			m.Timeout = d
		case "nemesis":
			m.Nemesis = slices.DeleteFunc(strings.Split(value, ","), func(kind string) bool { return kind == "none" })
		case "seeds":
		default:
			m.Flags[name] = value
		}
	}
	return m
}

func simulate(t *testing.T, m store.Manifest, mode string, seed uint64, script ...histories.Op) (histories.History, checker.Result) {
	t.Helper()
	target, c := maelstrom.Target(), &cluster{workload: m.Workload, mode: mode, services: maelstrom.NewServices()}
	target.Messages = node.Messages(gossip{})
	target.Nodes[0].New = func(node.Options) node.Node { return &program{cluster: c} }
	m.Seed = seed
	trial, err := run.NewTrial(target, m, script)
	if err != nil {
		t.Fatal(err)
	}
	h, r, err := trial.Simulate(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return h, r
}

func describe(r checker.Result) string {
	text := r.Verdict.String() + " " + r.Why
	for _, a := range r.Anomalies[:min(3, len(r.Anomalies))] {
		text += "\n" + a.Kind + ": " + a.Why
	}
	return text
}

const (
	short = " --node-count 3 --time-limit 10 --rate 20"
	cut   = short + " --nemesis partition"
)

func TestCorrectProgramsAreValid(t *testing.T) {
	cases := [][2]string{
		{"", "-w echo --node-count 1 --time-limit 10"},
		{"", "-w unique-ids --node-count 3 --time-limit 30 --availability total --nemesis partition"},
		{"", "-w broadcast --node-count 1 --time-limit 20 --rate 10"},
		{"", "-w broadcast --time-limit 5"},
		{"", "-w broadcast --time-limit 10 --nemesis partition"},
		{"", "-w kafka --node-count 1 --concurrency 2n --time-limit 2 --rate 300"},
		{"", "-w lin-kv --time-limit 30 --node-count 3 --concurrency 2n --rate 1 --nemesis partition --nemesis-interval 10"},
		{"", "-w lin-kv --time-limit 10 --node-count 3 --concurrency 2n"},
		{"", "-w txn-list-append --time-limit 10 --node-count 2 --rate 1"},
		{"available", "-w txn-rw-register --node-count 2 --concurrency 2n --time-limit 10 --rate 30 --consistency-models read-uncommitted --availability total --nemesis partition"},
		{"available", "-w txn-rw-register --consistency-models read-committed" + cut},
		{"arrival", "-w txn-rw-register --node-count 2 --concurrency 2n --time-limit 10 --rate 30 --consistency-models read-committed --nemesis partition"},
		{"flaky", "-w unique-ids --availability 0.7" + short},
	}
	for _, workload := range maelstrom.Target().WorkloadNames() {
		for _, mode := range []string{"", "follower", "flaky"} {
			cases = append(cases, [2]string{mode, "-w " + workload + cut})
		}
	}
	for _, workload := range []string{"broadcast", "g-set", "g-counter", "pn-counter", "kafka"} {
		cases = append(cases, [2]string{"late", "-w " + workload + short}, [2]string{"unsure", "-w " + workload + cut})
	}
	for _, c := range cases {
		t.Run(c[0]+" "+c[1], func(t *testing.T) {
			for seed := range uint64(seeds) {
				if _, r := simulate(t, manifest(t, c[1]), c[0], seed); r.Verdict != checker.Valid {
					t.Errorf("seed %d: got %s, want valid", seed, describe(r))
				}
			}
		})
	}
}

const seeds = 3

func TestDefectsAreInvalid(t *testing.T) {
	for _, c := range []struct {
		mode, command, kind string
		stricter            string // part of the sentence of Stricter; "": there is none
	}{
		{"constant", "-w echo" + short, "wrong-echo", ""},
		{"alone", "-w unique-ids" + short, "duplicated", ""},
		{"flaky", "-w unique-ids --availability total" + short, "low-availability", ""},
		{"flaky", "-w unique-ids --availability 0.9" + short, "low-availability", ""},
		{"mute", "-w unique-ids" + short, "no-recovery", "answers again"},
		{"deaf", "-w broadcast" + short, "lost", "?"},
		{"deaf", "-w g-set" + short, "lost", "?"},
		{"once", "-w broadcast" + cut, "lost", "?"},
		{"twice", "-w broadcast" + short, "duplicated", "twice"},
		{"deaf", "-w g-counter" + short, "out-of-bounds", ""},
		{"once", "-w pn-counter" + cut, "out-of-bounds", ""},
		{"twice", "-w g-counter" + short, "out-of-bounds", "only the final reads"},
		{"seq-kv", "-w lin-kv" + short, "", "?"},
		{"refuses", "-w lin-kv" + short, "", "error 20 or 22"},
		{"alone", "-w kafka" + short, "inconsistent-offsets", ""},
		{"deaf", "-w kafka" + short, "missing-at-node", "any one node"},
		{"eager", "-w kafka" + short, "uncommitted-offset", "does not check"},
		{"alone", "-w txn-list-append" + short, "incompatible-order", "?"},
		{"seq-kv", "-w txn-rw-register" + short, "", "?"},
		{"zero", "-w txn-rw-register --consistency-models read-committed" + short, "garbage-read", "no transaction wrote"},
	} {
		t.Run(c.mode+" "+c.command, func(t *testing.T) {
			m := manifest(t, c.command)
			for seed := range uint64(seeds) {
				h, r := simulate(t, m, c.mode, seed)
				i := slices.IndexFunc(r.Anomalies, func(a checker.Anomaly) bool { return c.kind == "" || a.Kind == c.kind })
				if r.Verdict != checker.Invalid || i < 0 {
					t.Fatalf("seed %d: got %s, want invalid with %q", seed, describe(r), c.kind)
				}
				got := maelstrom.Stricter(m.Workload, h, r.Anomalies[i])
				if c.stricter != "?" && (!strings.Contains(got, c.stricter) || c.stricter == "" && got != "") { // ?: it depends on the seed
					t.Errorf("seed %d: Stricter(%s) = %q, want %q", seed, r.Anomalies[i].Why, got, c.stricter)
				}
			}
		})
	}
}

// Shrinking needs the same verdict from a schedule, whose final reads must keep their marks as provisional or overdue.
func TestReplaysKeepTheVerdict(t *testing.T) {
	for _, workload := range []string{"broadcast", "g-counter", "kafka"} {
		for mode, want := range map[string]checker.Verdict{"late": checker.Valid, "deaf": checker.Invalid} {
			m := manifest(t, "-w "+workload+short)
			h, _ := simulate(t, m, mode, 1)
			if _, r := simulate(t, m, mode, 1, run.Schedule(h)...); r.Verdict != want {
				t.Errorf("%s %s: got %s, want %s", mode, workload, describe(r), want)
			}
		}
	}
}

func TestNodesThatNeverReplicateAreNotValid(t *testing.T) {
	if _, r := simulate(t, manifest(t, "-w txn-rw-register --consistency-models read-uncommitted"+short), "alone", 1); r.Verdict != checker.Unknown {
		t.Errorf("got %s, want unknown", describe(r))
	}
}

// A proxy of lin-kv sends one request for each operation, and gets one reply.
func TestFigures(t *testing.T) {
	_, r := simulate(t, manifest(t, "-w lin-kv --rate 100 --time-limit 5"), "", 1)
	if got := strings.Join(maelstrom.Figures(r), "\n"); !regexp.MustCompile(`^messages per operation: (1\.[89]\d|2\.00)\navailability: \d\d\S* %$`).MatchString(got) {
		t.Errorf("got %q, want about two messages per operation, and some failures", got)
	}
	_, r = simulate(t, manifest(t, "-w broadcast --availability total"+short), "late", 1)
	var stored checker.Result
	if err := json.Unmarshal(histories.Encode(r), &stored); err != nil {
		t.Fatal(err)
	}
	got := maelstrom.Figures(stored)
	var median, longest int
	if len(got) != 4 || !slices.Equal(got, maelstrom.Figures(r)) || got[2] != "availability: 100 %" || !strings.Contains(got[3], "final read lagged") {
		t.Fatalf("got %q from the file and %q from the run, want the same three figures, and a note of the late node", got, maelstrom.Figures(r))
	}
	if fmt.Sscanf(got[1], "stable latency: median %d ms, maximum %d ms", &median, &longest); longest < 20_000 || longest > 24_000 {
		t.Errorf("got %q, want a maximum near the 23 s for which a node was behind", got[1])
	}
}

func TestKeysAreReplaced(t *testing.T) {
	for _, workload := range []string{"kafka", "txn-list-append"} {
		h, _ := simulate(t, manifest(t, "--key-count 2 --max-writes-per-key 3 --max-txn-length 6 -w "+workload+short), "", 1)
		writes, longest := map[any]int{}, 0
		for s := range h.Spans() {
			var steps [][]any
			if json.Unmarshal(h.Value(s.Begin), &steps) != nil {
				continue
			}
			longest = max(longest, len(steps))
			for _, step := range steps {
				if step[0] == "send" || step[0] == "append" {
					writes[step[1]]++
				}
			}
		}
		unfinished := 0
		for _, n := range writes {
			if n != 3 {
				unfinished++
			}
		}
		if len(writes) < 10 || unfinished > 2 || workload != "kafka" && longest != 6 {
			t.Errorf("%s: got the writes %v and up to %d steps, want 3 writes to all keys but two, and 6 steps", workload, writes, longest)
		}
	}
}

func TestLossIsFoundWithinAShortLimitOfTheFinalReads(t *testing.T) {
	for _, workload := range []string{"broadcast", "g-counter", "kafka"} {
		m := manifest(t, "-w "+workload+short)
		m.Recovery, m.Timeout = time.Minute, 500*time.Millisecond
		if _, r := simulate(t, m, "deaf", 1); r.Verdict != checker.Invalid {
			t.Errorf("%s: got %s, want invalid", workload, describe(r))
		}
	}
}
