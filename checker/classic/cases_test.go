package classic

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// says is a piece of the verdict, the sentences, the statistics, or what was and was not checked.
func TestWhatCheckersSay(t *testing.T) {
	for _, test := range []struct{ checker, options, calls, says string }{
		{"queue", "", "0 enqueue null", "unknown: op 0 (enqueue): value null: want a value"},
		{"queue", "", "0 drain 7", "unknown: op 0 (drain): value 7: want a list"},
		{"queue", "", "0 enqueue 1; 0 peek 1; 0 size 1; 0 dequeue 1", "operations other than enqueue, dequeue, drain: peek, size"},
		{"queue", "", "0 enqueue 1 @a; 0 dequeue 1 @b", "b: op 1 dequeued 1, which nobody had enqueued"},
		{"total-queue", "", "0 enqueue 1 @a; 0 drain! null @a; 0 enqueue 2 @b; 0 drain? null @b; 0 drain [] @c", "unknown: a: possibly lost: 1; no successful drain"},
		{"total-queue", "", "0 enqueue 1; 0 enqueue 2; 0 enqueue 3; 0 enqueue 4; 0 enqueue 5; 0 enqueue 6; 0 enqueue 7; 0 enqueue 8; 0 enqueue 9; 0 drain?; 1 drain [] @c", "7, 8 and 1 more; op 9"},
		{"unique-ids", "", "0 generate null", "unknown: op 0 (generate): value null: want an id"},
		{"unique-ids", "", `0 generate -3; 0 generate 2.5; 0 generate -20; 0 generate 10`, `"max":10,"min":-20`},
		{"unique-ids", "", `0 generate "b"; 0 generate "c"; 0 generate 7; 0 generate "a"`, `"max":"c","min":7`},
		{"unique-ids", "", "0 generate 1 @a; 0 generate 1 @a; 0 generate 2; 0 generate 2; 0 generate 3; 0 generate 3; 0 generate 3", `[{"id":3,"count":3},{"id":2,"count":2},{"key":"a","id":1,"count":2}]`},
		{"g2", "", "0 insert 1", "unknown: op 0 (insert): value 1: want [key, [a, b]]"},
		{"g2", "", "0 insert [1,null]", "unknown: op 0 (insert)"},
		{"long-fork", `"group-size":-1`, `0 write [["w",1,1]]`, "unknown: group-size -1"},
		{"long-fork", "", "0 write 1", "unknown: op 0 (write): value 1"},
		{"long-fork", "", "0 write? null", "unknown: op 0 (write): value null"},
		{"long-fork", "", "0 read []", "unknown: op 0 (read): value []"},
		{"long-fork", "", "0 read? null", "vacuous"},
		{"long-fork", "", `0 txn [["w",1,1],["r",2,null]]`, "op 0 is neither one write nor a read"},
		{"long-fork", "", `0 txn [["w",1,null]]`, "op 0 is neither one write nor a read"},
		{"long-fork", "", `0 txn [["r",1,[1]]]`, "op 0 is neither one write nor a read"},
		{"long-fork", "", `0 txn [["r",1,1],["r",1,1]] @a`, "a: op 0 reads a register twice"},
		{"long-fork", "", `0 txn [["r",1,1]]; 0 txn [["r",2,1],["r",3,1]]`, "op 1 reads 2 registers, but op 0 reads 1"},
		{"long-fork", "", `0 txn [["w",1,1]]; 0 txn [["r",1,2]]`, "1 is 1 in op 0, but 2 in op 1"},
		{"long-fork", "", `0 txn! [["w",1,1]]; 0 txn [["w",1,2]]; 0 txn! [["w",1,3]]; 0 txn [["r",1,2]]`, "vacuous"},
		{"long-fork", "", `0 txn [["r",1,1],["r",2,null]]; 0 txn [["r",2,1],["r",3,null]]`, "some groups share registers"},
		{"long-fork", "", `0 txn [["w",1,1]]; 0 txn [["r",1,1],["r",2,null]]; 0 txn [["r",2,1],["r",1,null]]`, "[1 2] op 1 saw the write of 1 without that of 2"},
		{"causal-reverse", "", "0 write null", "unknown: op 0 (write): value null"},
		{"causal-reverse", "", "0 write 1; 0 read 1", "unknown: op 1 (read): value 1: want a list"},
		{"causal-register", "", `0 write "a"`, `unknown: op 0 (write): value "a": want a whole number`},
		{"causal-register", "", "0 write? null", "unknown: op 0 (write): value null: want a whole number"},
		{"causal-register", "", "0 read-init [7,0]", "unknown: op 0 (read-init): value [7,0]: want a whole number or null"},
		{"causal-register", "", "0 read-init 0; 0 write 1; 0 read null", "reads that returned null (1)"},
		{"causal-register", "", "0 write? 1; 0 read 1; 0 read 0", "op 2 read 0, although op 1 of its session had read 1"},
		{"monotonic", `"order":"sideways"`, "0 read []", `unknown: order "sideways": want one of`},
		{"monotonic", "", "0 add 1", "unknown: op 0 (add): value 1: want [value, timestamp"},
		{"monotonic", "", "0 add [1.5,1]", "unknown: op 0 (add)"},
		{"monotonic", "", "0 read 1", "unknown: op 0 (read)"},
		{"monotonic", "", `0 read [[1,"noon"],[2,2]]`, "unknown: op 0 (read)"},
		{"monotonic", "", `0 read [[1,"010"]]`, "unknown: op 0 (read)"},
		{"monotonic", `"order":"table"`, `0 read [[1,1,"n1",0]]`, "want the table in each row"},
		{"monotonic", `"order":"process"`, `0 read [{"val":2,"sts":"9.5","proc":0},{"val":1,"sts":"10","proc":0}]`, "the value 2 at timestamp 9.5"},
		{"monotonic", `"order":"node"`, `0 read [[1,1,"n1"],[2,2,"n1"]]`, "rows that differ in their node"},
		{"monotonic", "", `0 read [[2,1],[1,2]]`, `{"global":1,"node":0,"process":0,"table":0}`},
		{"monotonic", "", `0 read [[1,1],[2,2]] @a; 0 add [1,1] @b`, "vacuous: b: no read succeeded"},
		{"sequential-subkeys", "", "0 read 1", "unknown: op 0 (read): value 1"},
		{"sequential-subkeys", "", `0 read [["a"],["b",1]]`, "unknown: op 0 (read)"},
		{"sequential-subkeys", "", `0 write? ["a"]; 1 write ["a"]`, `unknown: op 1 (write): op 0 writes the subkey "a" too`},
		{"sequential-subkeys", "", `0 write! ["a"]; 0 write ["a"]; 0 write! ["a"]; 0 write ["b"]; 1 read [["b",1],["a",null]]`, "invalid"},
		{"sequential-subkeys", "", `0 write! ["a","b"]; 1 read [["b",1],["a",null]]`, ": valid"},
		{"sequential-subkeys", "", `1 read ["4_1",null]`, `op 0 found "4_1", and then missed subkey 2`},
		{"total-queue", "", "0 enqueue null", "unknown: op 0 (enqueue)"},
		{"total-queue", "", "0 enqueue 1; 0 enqueue 2; 0 enqueue 3; 0 enqueue 4; 0 enqueue 5; 0 enqueue 6; 0 enqueue 7; 0 enqueue 8; 0 drain?; 1 drain [] @c", "lost: 1, 2, 3, 4, 5, 6, 7, 8; op 8"},
		{"total-queue", "", "0 enqueue 1; 0 dequeue?; 1 drain []", "lost: 1; dequeues of unknown outcome, such as op 1, may"},
		{"total-queue", "", "0 dequeue?; 1 drain []; 1 enqueue 1", "lost: 1; no successful drain began"},
		{"total-queue", "", `0 enqueue 1; 0 dequeue 1; 0 drain "exhausted"`, ": valid"},
		{"queue", "", "0 enqueue 1; 0 dequeue 1; 0 drain null", ": valid"},
		{"queue", "", "0 enqueue 1; 0 dequeue! 2; 0 dequeue? 2; 1 drain! [2]; 1 drain? [2]; 2 dequeue 1", ": valid"},
		{"queue", "", "0 peek 1; 0 enqueue 1", "enqueue, dequeue, drain: peek"},
		{"unique-ids", "", "0 generate 5", `"max":5,"min":5`},
		{"unique-ids", "", "0 generate! 5; 0 generate? 5", `{"acknowledged":0,"attempts":2,"duplicated":0}`},
		{"unique-ids", "", `0 generate 7; 0 generate "a"; 0 generate 8`, `"max":"a","min":7`},
		{"unique-ids", "", `0 generate "b"; 0 generate "a"; 0 generate "c"`, `"max":"c","min":"a"`},
		{"unique-ids", "", `0 generate 1; 0 generate "1"; 0 generate [1]`, ": valid"},
		{"g2", "", "0 insert [1,[1,2],3]", "unknown: op 0 (insert)"},
		{"g2", "", "0 insert [1]", "unknown: op 0 (insert)"},
		{"long-fork", "", "0 txn null", "unknown: op 0 (txn)"},
		{"long-fork", "", "0 txn! null; 0 txn? null", "vacuous"},
		{"long-fork", "", `0 txn [["r",2,null],["w",1,1]]`, "op 0 is neither one write nor a read"},
		{"long-fork", "", `0 txn? [["w",1,1],["w",2,1]]`, "op 0 is neither one write nor a read"},
		{"long-fork", "", `0 txn [["append",1,1]]`, "op 0 is neither one write nor a read"},
		{"long-fork", "", `0 txn [["r",1,1],["r",2,null]]; 0 txn [["r",2,1],["r",3,null]]; 0 txn [["r",4,1],["r",5,null]]`, "some groups share registers"},
		{"long-fork", "", `0 txn [["r",1,1],["r",2,null]]; 0 txn [["r",1,null],["r",3,1]]`, "vacuous"},
		{"long-fork", "", `0 txn [["r",1,1],["r",2,null]]; 0 txn [["r",2,1],["r",3,null]] @a; 0 txn [["r",3,null],["r",2,1]] @a`, `"reads":3} []`},
		{"long-fork", "", `0 txn [["r",1,1],["r",2,null]]; 0 txn [["r",3,1],["r",4,null]]; 0 txn [["r",3,1],["r",4,1]]`, `"reads":3} []`},
		{"causal-reverse", "", "0 write 1; 0 read null", "vacuous: no read returned a value"},
		{"monotonic", "", `0 read [[1]]`, "unknown: op 0 (read)"},
		{"monotonic", "", `0 read [[1,1],[]]`, "unknown: op 0 (read)"},
		{"monotonic", "", `0 read [[1,1,"n",0,0,"more"],[2,2]]`, ": valid"},
		{"monotonic", `"order":"node"`, `0 read [[1,1,"n1"],[2,2]]`, "want the node in each row"},
		{"monotonic", "", `0 read [[1,1],[2,2]]`, `"rows":2} []`},
		{"monotonic", "", `0 add [1,1] @a; 0 add [1,1] @b`, "vacuous: a: no read succeeded"},
		{"monotonic", "", `0 read [{"val":2,"sts":1,"node":"a","process":0,"tb":0},{"val":1,"sts":2,"node":"a","process":1,"tb":1}]`, `"node":1,"process":0,"table":0`},
		{"monotonic", "", `0 read [{"val":2,"sts":1,"node":"a","process":0,"tb":0},{"val":1,"sts":2,"node":"b","process":0,"tb":1}]`, `"node":0,"process":1,"table":0`},
		{"monotonic", "", `0 read [{"val":2,"sts":1,"node":"a","process":0,"tb":0},{"val":1,"sts":2,"node":"b","process":1,"tb":0}]`, `"node":0,"process":0,"table":1`},
		{"monotonic", "", `0 read [[2,1.0],[1,1],[3,1.5]]`, ": valid"},
		{"sequential-subkeys", "", `0 read [["a",1,2],["b",1]]`, "unknown: op 0 (read)"},
		{"sequential-subkeys", "", `0 write ["a","a"]`, "writes the subkey"},
		{"sequential-subkeys", "", `0 write ["a"]; 0 write? ["a","b"]`, `unknown: op 1 (write): op 0 writes the subkey "a" too`},
		{"sequential-subkeys", "", `0 write! ["a"]; 0 write ["b"]; 0 write ["a"]; 1 read [["b",1],["a",null]]`, ": valid"},
		{"sequential-subkeys", "", `0 write? ["a"]; 0 write ["b"]; 1 read [["b",1],["a",null]]`, ": valid"},
		{"sequential-subkeys", "", `0 write ["b"]; 1 read [["b",1],["a",null]]`, ": valid"},
		{"sequential-subkeys", "", `0 write ["a","b"] @x; 1 read [["a",1],["b",null]] @y`, "invalid"},
		{"sequential-subkeys", "", `0 write ["a"]; 1 read [["z",1],["a",null]]`, `op 1 found "z", and then missed subkey 2`},
		{"long-fork", "", `0 txn [["r",1,1]] @a; 0 txn [["r",1,1],["r",2,1]] @b`, "b: op 1 reads 2 registers, but op 0 reads 1"},
		{"long-fork", "", `0 txn [["r",1,1],["r",2,null]]; 0 txn [["r",3,1],["r",4,null]]; 0 txn [["r",1,1],["r",5,null]]; 0 txn [["r",6,1],["r",7,1]] @a`, "some groups share registers"},
		{"dirty-reads", "", "0 write 1; 0 strong-read [1]", "[] checked [values read against the writes that failed values read and written against the strong reads]"},
		{"dirty-reads", "", "0 read 1", "vacuous: nothing was written"},
		{"dirty-reads", "", "0 write 1; 0 read 1", `{"reads":1,"strong-reads":0,"values":1}`},
		{"dirty-reads", "", "0 write? 1; 1 strong-read []; 1 strong-read [1]", "unknown: the strong read op 2 has 1, but op 1 lacks it; its write (op 0) has an unknown outcome"},
		{"dirty-reads", "", "0 write? 1 @a; 2 write? 2 @a; 1 strong-read [] @a; 1 strong-read [1,2] @a", "unknown: a: the strong read op 3 has 1,"},
		{"dirty-reads", "", "0 write null", "unknown: op 0 (write)"},
		{"dirty-reads", "", "0 write 1; 0 strong-read 1", "unknown: op 1 (strong-read): value 1: want a list"},
		{"dirty-reads", "", "0 write 1; 0 read [null]", "vacuous: no read returned a value"},
		{"dirty-reads", "", "0 write 1; 0 read 1", "against the strong reads: none succeeded"},
	} {
		r := byName(t, test.checker, test.options).Check(t.Context(), checkertest.Compactly(t, test.calls))
		said := fmt.Sprintf(": %v: %s %s %s", r.Verdict, r.Why, histories.Encode(r.Stats), r.Unchecked)
		for _, a := range r.Anomalies {
			said += fmt.Sprint(a.Ops, " ", a.Why)
		}
		if said += fmt.Sprint(" checked ", r.Checked); !strings.Contains(said, test.says) {
			t.Errorf("%s, %s%s, want %s", test.checker, test.calls, said, test.says)
		}
	}
}

// Some clients choose a value after the invocation, or name the key only in the completion.
func TestCompletionsComplete(t *testing.T) {
	h := checkertest.ReadJSON(t, `
		{"process":0,"type":"invoke","f":"enqueue"}
		{"process":0,"type":"ok","f":"enqueue","value":1,"key":"a"}
		{"process":0,"type":"ok","f":"dequeue","value":1,"key":"a"}`)
	if r := Queue().Check(t.Context(), h); r.Verdict != checker.Valid {
		t.Errorf("%+v", r)
	}
}

func TestInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, c := range []checker.Checker{Queue(), TotalQueue(TotalQueueOptions{}), UniqueIDs(), G2(), LongFork(LongForkOptions{}),
		CausalReverse(), Monotonic(MonotonicOptions{}), SequentialSubkeys(), DirtyReads()} {
		r := c.Check(ctx, checkertest.Compactly(t, "0 read null"))
		if r.Verdict != checker.Unknown || r.Why != context.Canceled.Error() {
			t.Errorf("%s: %v %s", r.Checker, r.Verdict, r.Why)
		}
	}
}

// want has the verdict and all anomalies: kind, ops, sentence, steps, and the values of the excerpt.
func TestAnomaliesInFull(t *testing.T) {
	for _, test := range []struct{ checker, options, calls, want string }{
		{"queue", "", "0 enqueue 1; 0 dequeue 1; 0 drain [2,1,1]; 0 enqueue 2", "invalid" +
			"|dequeue-from-nowhere [0 1 2] op 2 dequeued 1, but op 1 had taken the last one = 1 1 [1,1]" +
			"|dequeue-from-nowhere [2] op 2 dequeued 2, which nobody had enqueued = [2]"},
		{"queue", "", "0 enqueue! 1; 0 dequeue 1", "invalid|dequeue-from-nowhere [1 0] op 1 dequeued 1, which was not in the queue: an enqueue of it failed (op 0) = 1 1"},
		{"total-queue", "", "0 enqueue! 1; 0 dequeue 1; 0 drain [1,2]", "invalid" +
			"|revived [0 1] op 1 dequeued 1, but its enqueue failed (op 0) = 1 1|unexpected [2] op 2 dequeued 2, which nobody enqueued = [2]"},
		{"total-queue", "", "0 enqueue 1; 0 enqueue? 1; 1 dequeue 1; 1 dequeue 1; 2 dequeue 1; 3 dequeue 1; 4 dequeue 1", "invalid" +
			"|two-consumers [0 1 2 4 5] 1 was enqueued 2 times, but op 5 gave it to another client than op 4 did (--option exactly-once=false permits that) = 1 1 1 1 1" +
			"|duplicated [0 1 2 3 4] 1 was enqueued 2 times, but had come out 3 times with op 4 = 1 1 1 1 1"},
		{"total-queue", "", "0 enqueue 1; 0 enqueue 1; 0 drain []", "invalid|lost [0 2] op 0 enqueued 1, but it did not come out, although op 2 drained the queue = 1 []"},
		{"total-queue", "", "0 enqueue 1; 0 enqueue 1; 0 enqueue 1; 0 enqueue 2; 0 dequeue 1; 0 drain [2]", "invalid" +
			"|lost [0 1 4 5] op 1 enqueued 1 again, but it came out only once, although op 5 drained the queue = 1 1 1 []"},
		{"total-queue", "", "0 enqueue 1; 0 enqueue 1; 0 enqueue 2; 0 enqueue 2; 0 enqueue 2; 0 enqueue 3; 0 enqueue 4; 1 dequeue?; 2 dequeue?; 0 drain [1,4]", "invalid" +
			"|lost [0 1 2 3 7 8 9] 3 enqueued elements (1, 2) did not come out, although op 9 drained the queue; dequeues of unknown outcome, such as op 7, explain at most 2 = 1 1 2 2   [1]"},
		{"unique-ids", "", "0 generate 1; 0 generate 1; 0 generate 1", "invalid|duplicated [0 1] op 0 and op 1 both got the id 1"},
		{"g2", "", `0 insert ["k",[1,null]]; 0 insert ["l",[2,null]]; 0 insert ["k",[null,3]]; 0 insert ["k",[4,null]]`, "invalid" +
			"|G2 [0 2] k: op 0 and op 2 both inserted a row, although each does so only if there is none" +
			"; op 0 searched for rows without finding the one that op 2 inserted; op 2 searched for rows without finding the one that op 0 inserted"},
		{"g2", "", "0 insert 1 @a; 0 insert! 2 @a", "valid"},
		{"long-fork", "", `0 txn [["w",1,1]]; 0 txn? [["w",2,1]]; 1 txn [["r",1,1],["r",2,null]]; 1 txn [["r",1,null],["r",2,1]]`, "invalid" +
			"|long-fork [0 1 2 3] op 2 saw the write of 1 without that of 2, but op 3 saw the write of 2 without that of 1" +
			"; op 0 wrote 1 before op 2 read it; op 2 read 2 as null before op 1 wrote it; op 1 wrote 2 before op 3 read it; op 3 read 1 as null before op 0 wrote it"},
		{"long-fork", "", `0 txn [["w",2,1]]; 1 txn [["r",1,1],["r",2,null]]; 1 txn [["r",1,null],["r",2,1]]`, "invalid" +
			"|long-fork [1 2] op 1 saw the write of 1 without that of 2, but op 2 saw the write of 2 without that of 1"},
		{"long-fork", `"group-size":1`, `0 txn! [["w",1,5]]; 0 txn! [["w",1,5]]; 0 txn [["r",1,5]]; 0 txn [["w",1,5]]; 0 txn [["r",1,5]]`, "invalid" +
			"|aborted-read [0 2] op 2 read 5 from 1, but that write failed (op 0)"},
		{"long-fork", "", `0 txn? [["w",1,1]]; 1 txn! [["w",1,1]]; 1 txn [["w",1,1]]`, "unknown|multiple-writes [0 2] op 0 and op 2 both write 1: want one write for each register"},
		{"long-fork", "", `0 txn [["w",1,1]]; 1 txn? [["w",1,2]]`, "unknown|multiple-writes [0 1] op 0 and op 1 both write 1: want one write for each register"},
		{"long-fork", "", `0 txn [["r",1,null]]; 0 txn [["r",1,2]]; 0 txn [["r",1,2]]; 0 txn [["w",1,3]]`, "unknown|illegal-history [1 3] 1 is 2 in op 1, but 3 in op 3: want one value for each register"},
		{"long-fork", `"group-size":2`, `0 txn [["r",1,1]]`, "unknown|illegal-history [0] op 0 reads 1 registers, but group-size is 2"},
		{"long-fork", `"group-size":1`, `0 txn [["r",1,1],["r",2,1]]`, "unknown|illegal-history [0] op 0 reads 2 registers, but group-size is 1"},
		{"long-fork", "", `0 txn [["r",1,1],["r",2,1]]; 0 txn [["r",1,1],["r",2,1]]; 0 txn [["r",3,1]]`, "unknown|illegal-history [0 2] op 2 reads 1 registers, but op 0 reads 2: want groups of one size"},
		{"long-fork", "", `0 txn [["r",1,1],["r",2,1],["r",1,1]]`, "unknown|illegal-history [0] op 0 reads a register twice: want each register of a group once"},
		{"causal-reverse", "", "0 write 1; 0 write 2; 0 write 3; 0 write? 4; 1 read [4,1]", "invalid" +
			"|missing-predecessor [1 3 4] op 4 read 4 without 2, although op 1 had written 2 before op 3 began to write 4" +
			"; op 1 wrote 2, and ended before op 3 began; op 3 wrote 4 before op 4 read it; op 4 lacked 2, so it read before op 1 wrote it = 2 4 [4]"},
		{"causal-reverse", "", "0 write! 1; 0 write! 1; 0 read [1,2]", "invalid" +
			"|aborted-read [0 2] op 2 read 1, but its write failed (op 0) = 1 [1]|unexpected [2] op 2 read 2, which nobody had written = [2]"},
		{"monotonic", "", "0 read [[0,0],[1,2],[2,1],[3,3]]", "invalid|off-order-ts [0] op 0 returned the timestamp 2 before 1 = [[1,2],[2,1]]" +
			"|off-order-value [0] op 0 read the value 2 at timestamp 1, but the smaller value 1 at the later timestamp 2 = [[1,2],[2,1]]"},
		{"monotonic", "", "0 add! [1,1]; 0 read [[0,0],[1,1],[1,2],[1,3]]", "invalid" +
			"|revived [0 1] op 1 read the value 1, but its add failed (op 0) = [1,1] [[1,1]]|duplicate [1] op 1 read two rows with the value 1 = [[1,1],[1,2]]"},
		{"monotonic", "", "0 add [1,1]; 0 add [1,2]; 0 add [1,3]; 0 read [[0,0],[1,1]]", "invalid" +
			"|lost [0 1 3] op 1 added a row with the value 1, but op 3 did not return it = [1,1] [1,2] [[1,1]]"},
		{"monotonic", "", "0 add! [1,2]; 1 add?; 0 read [[1,1],[1,2]]", "invalid" +
			"|revived [0 2] op 2 read the value 1, but its add failed (op 0) = [1,2] [[1,2]]|duplicate [2] op 2 read two rows with the value 1 = [[1,1],[1,2]]"},
		{"monotonic", "", "0 add! [1,2]; 1 add?; 0 read [[0,0],[1,1]]", "valid"},
		{"monotonic", "", "0 add! [1,2]; 1 add? [1,3]; 0 read [[0,0],[1,2]]", "valid"},
		{"monotonic", "", "0 add! [1,2]; 1 add!; 1 add? [2,3]; 0 read [[1,1]]", "invalid|revived [0 3] op 3 read the value 1, but its add failed (op 0) = [1,2] [[1,1]]"},
		{"sequential-subkeys", "", `0 write ["a"]; 0 write ["b"]; 0 write? ["c"]; 1 read [["c",1],["b",1],["a",null]]`, "invalid" +
			`|missing-predecessor [0 2 3] op 3 found "c" and then missed "a", although one client wrote "a" (op 0) before "c" (op 2) = ["a"] ["c"] [["c",1],["a",null]]`},
		{"sequential-subkeys", "", `0 write? ["a","b","c"]; 1 read [["c",1],["a",1],["b",null]]`, "invalid" +
			`|missing-predecessor [0 1] op 1 found "c" and then missed "b", although one client wrote "b" (op 0) before "c" (op 0) = ["a","b","c"] [["c",1],["b",null]]`},
		{"sequential-subkeys", "", `0 read [0,[null,"c","b",null,null]]`, `invalid|missing-predecessor [0] op 0 found "c", and then missed subkey 4 of its list, which is written before it`},
		{"dirty-reads", "", "0 write 1; 0 read [1]; 0 strong-read []; 0 strong-read []", "invalid" +
			"|dirty [1 3] op 1 read 1, but op 3 and all other strong reads lack it = [1] []|lost [0 3] op 0 wrote 1, but op 3 and all other strong reads lack it = 1 []"},
		{"dirty-reads", "", "0 write 1; 0 strong-read [1,1]; 0 strong-read []", "invalid" +
			"|some-lost [0 1 2] op 0 wrote 1, and the strong read op 1 has it, but op 2 lacks it = 1 [1,1] []|nodes-disagree [1 2] the strong read op 1 has 1, but op 2 lacks it = [1,1] []"},
		{"dirty-reads", "", "0 write? 1; 1 read 1; 1 strong-read []; 1 strong-read [1,1]", "invalid" +
			"|nodes-disagree [1 3 2] the strong read op 3 has 1, but op 2 lacks it, although it began after op 1 had shown the value = 1 [] [1,1]"},
	} {
		r := byName(t, test.checker, test.options).Check(t.Context(), checkertest.Compactly(t, test.calls))
		got := r.Verdict.String()
		for _, a := range slices.Concat(r.Anomalies, r.Permitted) {
			got += fmt.Sprintf("|%s %v %s", a.Kind, a.Ops, strings.Join(append([]string{a.Why}, a.Steps...), "; "))
			if a.Excerpt != nil {
				got += " ="
			}
			for _, op := range a.Excerpt {
				got += " " + string(op.Value)
			}
		}
		if got != test.want {
			t.Errorf("%s, %s:\n got %s\nwant %s", test.checker, test.calls, got, test.want)
		}
	}
}

// The invocation and the completion of a call may differ in what they say.
func TestWhichOpOfACallCounts(t *testing.T) {
	for _, test := range []struct {
		checker, f, invoked, outcome, completed, then string
		want                                          checker.Verdict
	}{
		{"queue", "enqueue", "1", "ok", "2", `"dequeue","value":1`, checker.Valid},
		{"queue", "enqueue", "null", "fail", "1", `"dequeue","value":1`, checker.Unknown},
		{"queue", "enqueue", "null", "info", "1", `"dequeue","value":1`, checker.Unknown},
		{"g2", "insert", "[1,[1,null]]", "ok", "true", `"insert","value":[1,[null,2]]`, checker.Invalid},
		{"monotonic", "add", "[1,1]", "fail", `"conflict"`, `"read","value":[[1,1],[2,2]]`, checker.Invalid},
		{"monotonic", "add", "[1,1]", "ok", "[2,2]", `"read","value":[[2,2],[3,3]]`, checker.Valid},
		{"monotonic", "add", "[1,1]", "ok", "true", `"read","value":[[2,2],[3,3]]`, checker.Invalid},
		{"long-fork", "write", `[["w",1,1]]`, "fail", `"conflict"`, `"read","value":[["r",1,1]]`, checker.Invalid},
		{"long-fork", "read", "null", "ok", `[["r",1,2]]`, `"read","value":[["r",1,1]]`, checker.Unknown},
		{"sequential-subkeys", "write", "[1,2]", "ok", "true", `"read","value":[[1,1],[2,null]]`, checker.Valid},
	} {
		h := checkertest.ReadJSON(t, fmt.Sprintf(`{"process":0,"type":"invoke","f":%q,"value":%s}
			{"process":0,"type":%q,"f":%[1]q,"value":%[4]s}
			{"process":1,"type":"ok","f":%s}`, test.f, test.invoked, test.outcome, test.completed, test.then))
		if r := byName(t, test.checker, "").Check(t.Context(), h); r.Verdict != test.want {
			t.Errorf("%s: %v %s, want %v%s", test.checker, r.Verdict, r.Why, test.want, checkertest.Show(h))
		}
	}
}

// The numbers of many registers need more than one byte in the name of a group.
func TestManyGroupsStayApart(t *testing.T) {
	var ops []histories.Op
	for k := range 300 {
		ops = append(ops, histories.Op{Type: ok, F: "read", Value: raw(`[["r",%d,1],["r",%d,null]]`, 2*k, 2*k+1)})
	}
	if r := LongFork(LongForkOptions{}).Check(t.Context(), build(t, ops)); r.Verdict != checker.Vacuous {
		t.Errorf("%v %v", r.Verdict, r.Anomalies)
	}
}

// countdown is a context that is cancelled once Err has been called left times.
type countdown struct {
	context.Context
	left int
}

func (c *countdown) Err() error {
	if c.left--; c.left < 0 {
		return context.Canceled
	}
	return nil
}

// A checker looks at its context in each pass over the calls, and stops when it is cancelled.
func TestInterruptedInEachPass(t *testing.T) {
	for _, test := range []struct {
		checker.Checker
		f, value string
	}{
		{Queue(), "enqueue", "%d"}, {TotalQueue(TotalQueueOptions{}), "enqueue", "%d"}, {UniqueIDs(), "generate", "%d"}, {G2(), "insert", "[%d,[1,null]]"},
		{LongFork(LongForkOptions{}), "write", `[["w",%d,1]]`}, {CausalReverse(), "write", "%d"}, {CausalReverse(), "read", "[%d]"},
		{Monotonic(MonotonicOptions{}), "add", "[%d,1]"}, {SequentialSubkeys(), "write", "[%d]"}, {SequentialSubkeys(), "read", "[%d]"}, {DirtyReads(), "read", "%d"},
	} {
		var ops []histories.Op
		for i := range 1024 {
			ops = append(ops, histories.Op{Type: ok, F: test.f, Value: raw(test.value, i)})
		}
		h := build(t, ops)
		for looks := range 3 { // in two passes, and in the end
			ctx := &countdown{t.Context(), looks}
			if r := test.Check(ctx, h); r.Verdict != checker.Unknown || r.Why != context.Canceled.Error() {
				t.Errorf("%s, cancelled after %d looks: %v %s", r.Checker, looks, r.Verdict, r.Why)
			}
		}
	}
}
