package spread

import (
	"fmt"
	"strings"
	"testing"

	_ "github.com/torture-harness/torture/checker/internal/checkertest" // defines the flag -rounds
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// A script builds a history of calls that do not overlap.
type script struct {
	histories.Builder
	t *testing.T
	n int
}

func (s *script) add(op histories.Op, types ...histories.Type) Call {
	for _, op.Type = range types {
		op.Index = s.n
		s.n++
		if err := s.Add(op); err != nil {
			s.t.Fatal(err)
		}
	}
	return Call{int32(s.n - len(types)), int32(s.n - 1)}
}

func (s *script) call(op histories.Op) Call { return s.add(op, histories.Invoke, histories.OK) }

// Each step of a story is a word, which may have a count: w writes a register at n1 and reads it at n2,
// and x does so without the write reaching n2. n and m are like w and x at n2 alone. f is a final read at n2, and c
// lets n2 catch up. Other words are operations of a nemesis.
func TestStalled(t *testing.T) {
	for story, want := range map[string]string{
		"w*100":                                 "",
		"x*10":                                  "",
		"x*30":                                  "commits nothing",
		"n*50 m*50":                             "no read at n2 returned another client's write that was acknowledged at n2",
		"n x*30":                                "form one cluster",
		"w*50 x*50":                             "no read at n2 returned a write that was acknowledged at n1 from op 201 on",
		"w*200 x*30":                            "",
		"w*50 x*50 w":                           "",
		"w*50 x*50 c f":                         "",
		"w*200 x*5 w x*5 f":                     "",
		"w*200 x*5 w x*15 f":                    "missed 15",
		"w*200 x*5 f":                           "missed 5",
		"w*50 inject x*50":                      "",
		"w*50 inject x*50 cure x*5":             "",
		"w*50 inject x*5 cure x*50":             "missed 55",
		"w*50 inject x*50 cure f":               "missed 50",
		"w*50 inject x*50 n x cure f":           "",
		"w*50 start-partition x*50":             "",
		"w start-partition stop-partition x*50": "missed 50",
	} {
		s, held := script{t: t}, Initial
		var writes []Call
		var reads []Read
		for word := range strings.FieldsSeq(story) {
			count := 1
			fmt.Sscan(strings.Replace(word, "*", " ", 1), &word, &count)
			for range count {
				switch word {
				case "w", "x":
					writes = append(writes, s.call(histories.Op{F: "write", Node: "n1"}))
				case "n", "m":
					writes = append(writes, s.call(histories.Op{F: "write", Node: "n2"}))
				case "c", "f":
				default:
					s.call(histories.Op{Process: histories.Named("nemesis"), F: word, Value: []byte(`{"id":"p","kind":"partition"}`)})
					if word == histories.Cure {
						s.add(histories.Op{Process: histories.World, F: histories.HealRecord}, histories.Info)
					}
					continue
				}
				if word != "x" && word != "m" && word != "f" {
					held = writes[len(writes)-1]
				}
				reads = append(reads, Read{s.call(histories.Op{Process: 1, F: "read", Node: "n2", Final: word == "f"}), held})
			}
		}
		tracker := Track(s.History())
		tracker.AddKey(writes, reads)
		if got := tracker.Stalled().Why; !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q, want %q", story, got, want)
		}
	}
}

// One key stands still, while another one goes on. Each step is a read of the former at n2: o is overdue, and p is
// provisional. Both return its first write, but O and P return the second. t is a test request, and T a read of it.
func TestOneKeyStandsStill(t *testing.T) {
	for story, want := range map[string]Finding{
		"p":     {},
		"p o":   {cause: standstill},
		"o P":   {},
		"o t T": {cause: standstill},
		"P t T": {},
		"P t O": {cause: standstill},
	} {
		s := script{t: t}
		write, read := histories.Op{F: "write", Node: "n1"}, histories.Op{Process: 1, F: "read", Node: "n2"}
		writes := []Call{s.call(write), s.call(write)}
		other := s.call(write)
		write.Final, read.Final = true, true
		otherRead := Read{s.call(read), other}
		var reads []Read
		for word := range strings.FieldsSeq(story) {
			if word == "t" {
				writes = append(writes, s.call(catchup.AsTest(write, 0)))
				continue
			}
			source := map[string]int{"O": 1, "P": 1, "T": 2}[word]
			reads = append(reads, Read{s.call(catchup.With(read, catchup.Overdue, strings.EqualFold(word, "o"))), writes[source]})
		}
		tracker := Track(s.History())
		tracker.AddKey(writes, reads)
		tracker.AddKey([]Call{other}, []Read{otherRead})
		if got := tracker.Stalled(); got.cause != want.cause || (got.Why == "") != (want == Finding{}) {
			t.Errorf("%s: %+v, want %+v", story, got, want)
		}
	}
}

// n1 and n2 each write, and in the end each returns the write of the other.
func TestWritesThatCrossedMayDiverge(t *testing.T) {
	for _, c := range []struct{ mayDiverge, crossed, stalls bool }{{true, true, false}, {true, false, true}, {false, true, true}} {
		s := script{t: t}
		read := func(node string) histories.Op { return histories.Op{Process: 1, F: "read", Node: node} }
		overdue := func(op histories.Op) Call {
			op.Final = true
			return s.call(catchup.With(op, catchup.Overdue, true))
		}
		first := s.call(histories.Op{F: "write", Node: "n1"})
		var reads []Read
		if !c.crossed {
			reads = append(reads, Read{s.call(read("n2")), first})
		}
		second := s.call(histories.Op{F: "write", Node: "n2"})
		reads = append(reads, Read{overdue(read("n1")), second}, Read{overdue(read("n2")), first})
		tracker := Track(s.History())
		tracker.MayDiverge = c.mayDiverge
		tracker.AddKey([]Call{first, second}, reads)
		if got := tracker.Stalled(); (got.cause == standstill) != c.stalls {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}

// Each word has the node of an element's enqueue, and that of its dequeue.
func TestSplitQueue(t *testing.T) {
	for ways, split := range map[string]bool{
		"ab " + strings.Repeat("aa bc ", Enough):                      true,
		strings.Repeat("aa bb ", Enough) + "ab":                       false,
		strings.Repeat("aa ", Enough) + strings.Repeat("bb ", Enough): false,
	} {
		s := script{t: t}
		for i, way := range strings.Fields(ways) {
			s.call(histories.Op{F: "enqueue", Node: way[:1], Value: histories.Encode(i)})
			s.call(histories.Op{F: "dequeue", Node: way[1:], Value: histories.Encode(i)})
		}
		if why := SplitQueue(s.History(), "enqueue", "dequeue").Why; (why != "") != split {
			t.Errorf("%s: %q", ways, why)
		}
	}
}

// Each step has an operation's initial, its node and its value. The initial f stands for a failed enqueue.
func TestSplitQueueWithRepeatedValues(t *testing.T) {
	for steps, split := range map[string]bool{
		"ea5 eb5 da5 db5":                 true,
		"ea5 db5 eb5 da5":                 false,
		"fa5 eb5 da5 fb5 ea5 db5":         false,
		"ea5 eb5 db5 db5 eb7 ea7 da7 da7": false,
		"ea5 da5 da5 eb5 ea5 da5 db5":     true, // a second delivery uses up no later put
	} {
		s := script{t: t}
		for step := range strings.FieldsSeq(strings.Repeat(steps+" ", Enough)) {
			op, outcome := histories.Op{F: step[:1], Node: step[1:2], Value: []byte(step[2:])}, histories.OK
			if op.F == "f" {
				op.F, outcome = "e", histories.Fail
			}
			s.add(op, histories.Invoke, outcome)
		}
		if why := SplitQueue(s.History(), "e", "d").Why; (why != "") != split {
			t.Errorf("%s: %q", steps, why)
		}
	}
}

// A put that fails later supplies no take while it is pending.
func TestPendingPutThatFailsDeliversNothing(t *testing.T) {
	s := script{t: t}
	doomed := histories.Op{Process: 1, F: "enqueue", Node: "a", Value: []byte("5")}
	s.add(doomed, histories.Invoke)
	s.call(histories.Op{F: "enqueue", Node: "b", Value: doomed.Value})
	s.call(histories.Op{F: "dequeue", Node: "a", Value: doomed.Value})
	s.add(doomed, histories.Fail)
	if got := deliveries(s.History(), "enqueue", "dequeue"); len(got) != 1 || got[0].from != "b" {
		t.Errorf("deliveries: %v, want one from b to a", got)
	}
}

func TestTimedOutUpdatesCountOnlyIfTheStateChanges(t *testing.T) {
	for _, c := range []struct {
		f, first, second string
		changes          bool
	}{
		{"read", `0`, `3`, true},
		{"read", `[1]`, `[1,2]`, true},
		{"contains", `[1,false]`, `[1,true]`, true},
		{"contains", `[1,false]`, `[2,false]`, false},
		{"read", `[1,2]`, `[2,1]`, false},
		{"read", `null`, `[]`, false},
		{"read", `null`, `0`, false},
	} {
		s := script{t: t}
		for p := range Enough {
			s.add(histories.Op{Process: histories.Process(p + 1), F: "add"}, histories.Invoke, histories.Info)
		}
		s.call(histories.Op{F: c.f, Value: []byte(c.first)})
		s.call(histories.Op{F: c.f, Value: []byte(c.second)})
		if why := Reads(c.f).Unserved(s.History()); (why == "") != c.changes {
			t.Errorf("%s returns %s, then %s: the reason for a vacuous verdict is %q", c.f, c.first, c.second, why)
		}
	}
}

// A write of unknown outcome may take effect last, so a final read of its value has lost nothing.
func TestFinalReadOfUnknownWrite(t *testing.T) {
	s := script{t: t}
	write := func(value int) histories.Op {
		return histories.Op{F: "write", Node: "n1", Value: histories.Encode(value)}
	}
	s.add(write(0), histories.Invoke, histories.Info)
	for value := 1; value <= 2*Enough; value++ {
		op := write(value)
		op.Process = 1
		s.call(op)
		op.F = "read"
		s.call(op)
	}
	s.call(histories.Op{Process: 1, F: "read", Node: "n1", Value: histories.Encode(0), Final: true})
	if h := s.History(); Registers(h).Stalled(h).Why != "" {
		t.Errorf("got %q", Registers(h).Stalled(h).Why)
	}
}

// Five registers get a write that times out, then one that succeeds, and return the former in the end.
func TestTimedOutWriteTakesEffectAtAnyLaterTime(t *testing.T) {
	for _, standsStill := range []bool{false, true} {
		s := script{t: t}
		write, read := histories.Op{F: "write", Node: "n1"}, histories.Op{Process: 1, F: "read", Node: "n2"}
		var writes [5][]Call
		var reads [5][]Read
		var timedOut [5]Call
		for range Enough {
			for k := range writes {
				writes[k] = append(writes[k], s.call(write))
				reads[k] = append(reads[k], Read{s.call(read), writes[k][len(writes[k])-1]})
			}
		}
		for k := range writes {
			timedOut[k] = s.add(histories.Op{Process: histories.Process(10 + k), F: "write", Node: "n1"}, histories.Invoke, histories.Info)
		}
		for k := range writes {
			if standsStill { // the read shows that the write has taken effect before the next one
				reads[k] = append(reads[k], Read{s.call(read), timedOut[k]})
			}
		}
		for k := range writes {
			writes[k] = append(writes[k], s.call(write))
		}
		read.Final = true
		for k := range writes {
			reads[k] = append(reads[k], Read{s.call(read), timedOut[k]})
		}
		tracker := Track(s.History())
		for k := range writes {
			tracker.AddKey(writes[k], reads[k])
		}
		if why := tracker.Stalled().Why; (why != "") != standsStill {
			t.Errorf("stands still: %v, but the finding is %q", standsStill, why)
		}
	}
}
