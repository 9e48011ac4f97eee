package filecheck

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
)

// timedLines returns a history of calls such as "0 write 1 10 12": a process, an operation, its value
// and two times. Semicolons separate them.
func timedLines(calls string) (lines []string) {
	for call := range strings.SplitSeq(calls, ";") {
		w := strings.Fields(call)
		const line = `{"process":%s,"type":%q,"f":%q,"value":%s,"time":%s}` + "\n"
		lines = append(lines, fmt.Sprintf(line, w[0], "invoke", w[1], w[2], w[3]), fmt.Sprintf(line, w[0], "ok", w[1], w[2], w[4]))
	}
	return lines
}

func (b *bench) inOrder(lines []string, order string) Outcome {
	b.t.Helper()
	o, err := b.Check(b.t.Context(), b.put("h.jsonl", strings.Join(lines, "")), nil, Options{Order: order})
	if err != nil {
		b.t.Fatal(err)
	}
	return o
}

func TestEqualTimes(t *testing.T) {
	// verdicts has those in the order of the times, of both, and of the file.
	for _, test := range []struct{ name, calls, verdicts string }{
		{"joined logs", "0 write 1 1 2; 0 write 2 5 7; 1 read 1 3 4; 1 read 1 7 9", "valid unknown invalid"},
		{"merged logs", "0 write 1 1 2; 0 write 2 5 7; 1 read 1 7 9", "valid unknown invalid"},
		{"a later read", "0 write 1 1 2; 0 write 2 5 7; 1 read 1 8 9", "invalid invalid invalid"},
		{"a read ends as its write begins", "0 write 1 1 2; 1 read 2 4 5; 0 write 2 5 6", "valid unknown invalid"},
		{"one client", "0 write 1 1 2; 0 write 2 5 7; 0 read 1 7 9", "invalid invalid invalid"},
		{"no times", "0 write 1 0 0; 0 write 2 0 0; 1 read 1 0 0", "invalid invalid invalid"},
		{"both go on at once", "0 write 1 1 2; 0 write 2 5 7; 0 read 2 7 8; 1 read 1 3 7; 1 read 1 7 9", "valid unknown invalid"},
		{"both go on, and one misses its own write", "0 write 1 1 2; 0 write 2 5 7; 0 read 1 7 8; 1 read 1 3 7; 1 read 2 7 9", "invalid invalid invalid"},
		{"a holder keeps its process", "0 acquire null 1 7; 0 release null 7 8; 1 acquire null 3 7; 1 release null 7 9", "valid valid valid"},
	} {
		b := newBench(t)
		var got []string
		for _, order := range []string{OrderTime, OrderBoth, OrderFile} {
			o := b.inOrder(timedLines(test.calls), order)
			got = append(got, o.Result.Verdict.String())
			for _, m := range o.Input.Minimal {
				again := Options{Order: OrderBoth, Checker: linearizable}
				if strings.Contains(m.Command, "--order file") {
					again.Order = OrderFile
				}
				if o, err := b.Check(t.Context(), m.File, nil, again); err != nil || o.Result.Verdict != checker.Invalid {
					t.Errorf("%s: %s is %v: %v", test.name, m.Command, o.Result.Verdict, err)
				}
			}
		}
		if strings.Join(got, " ") != test.verdicts {
			t.Errorf("%s: %v, want %s", test.name, got, test.verdicts)
		}
	}
}

// A correct register is never blamed, however coarse the clock of its clients is. A value that is stale
// by far is nearly always found, also behind anomalies of ties.
func TestCoarseClocks(t *testing.T) {
	b, verdicts := newBench(t), map[string]int{}
	const rounds = 100
	for seed := range uint64(rounds) {
		r := rand.New(rand.NewPCG(seed, 0))
		type call struct{ process, begin, point, end int }
		var calls []call
		for p := range 4 {
			for now := 20; now < 200; now = calls[len(calls)-1].end + r.IntN(3) {
				point := now + 1 + r.IntN(8)
				calls = append(calls, call{p, now, point, point + 1 + r.IntN(8)})
			}
		}
		slices.SortFunc(calls, func(a, b call) int { return cmp.Compare(a.point, b.point) })
		tick, value := 1+r.IntN(10), 1
		logs := make([][]string, 4)
		for _, c := range calls {
			f := "read"
			if r.IntN(2) == 0 || value == 1 {
				f, value = "write", value+1
			}
			logs[c.process] = append(logs[c.process], timedLines(fmt.Sprint(c.process, " ", f, " ", value, c.begin/tick, c.end/tick))...)
		}
		lines := slices.Concat(logs...)
		verdicts["correct "+b.inOrder(lines, OrderTime).Result.Verdict.String()]++
		verdicts["stale "+b.inOrder(append(lines, timedLines("9 read 2 1000 1001")...), OrderTime).Result.Verdict.String()]++
	}
	if verdicts["correct invalid"]+verdicts["stale valid"] > 0 || verdicts["correct valid"] < rounds*3/4 || verdicts["stale invalid"] < rounds*95/100 {
		t.Error(verdicts)
	}
	t.Log(verdicts)
}

// Each client begins a call as soon as its last one ends, so nearly every proof has a tie. No order of the
// ties saves a read of the first value after many later writes.
func TestStaleReadAmongTies(t *testing.T) {
	b := newBench(t)
	for seed := range uint64(10) {
		r := rand.New(rand.NewPCG(seed, 0))
		lines, open, value, now := timedLines("0 write 1 1 1"), map[int]int{}, 1, 1
		event := func(process int, typ, f string, value int) {
			lines = append(lines, fmt.Sprintf(`{"process":%d,"type":%q,"f":%q,"value":%d,"time":%d}`+"\n", process, typ, f, value, now))
		}
		for step := range 200 {
			now += r.IntN(4) / 3
			p := r.IntN(3)
			if written, busy := open[p]; busy && written == 0 {
				event(p, "ok", "read", value)
			} else if busy {
				value = written
				event(p, "ok", "write", value)
			}
			if open[p] = r.IntN(2) * (step + 2); open[p] == 0 {
				event(p, "invoke", "read", 0)
			} else {
				event(p, "invoke", "write", open[p])
			}
		}
		lines = append(lines, timedLines("9 read 1 1000 1001")...)
		if got := b.inOrder(lines, OrderBoth).Result; got.Verdict != checker.Invalid {
			t.Errorf("seed %d: %v: %s", seed, got.Verdict, got.Why)
		}
	}
}
