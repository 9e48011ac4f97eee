package filecheck

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/results/shapes"
)

// jsonLines returns a history of calls that follow each other, separated by semicolons. A call is
// "f argument [answer]", and may begin with its process. f? has an unknown outcome, and f! fails.
// A word +name=value is a field of both ops, and >name=value one of the completion.
func jsonLines(calls string) string {
	var b strings.Builder
	for call := range strings.SplitSeq(calls, ";") {
		process, both, last := "0", "", ""
		var words []string
		for i, word := range strings.Fields(call) {
			name, value, _ := strings.Cut(word[1:], "=")
			switch {
			case word[0] == '+':
				both += fmt.Sprintf(",%q:%s", name, value)
			case word[0] == '>':
				last += fmt.Sprintf(",%q:%s", name, value)
			case i == 0 && word[0] <= '9':
				process = word
			default:
				words = append(words, word)
			}
		}
		f := strings.TrimRight(words[0], "?!")
		outcome := map[string]string{"": "ok", "?": "info", "!": "fail"}[words[0][len(f):]]
		const line = `{"process":%s,"type":%q,"f":%q,"value":%s%s}` + "\n"
		fmt.Fprintf(&b, line+line, process, "invoke", f, words[1], both, process, outcome, f, words[len(words)-1], both+last)
	}
	return b.String()
}

// run checks a file with the flags of a command line. The verdict of an error is "refused". said has
// the reasons and the flags of other checkers.
func (b *bench) run(path, flags string) (verdict, said string, o Outcome) {
	var f Options
	var renames []string
	for words := strings.Fields(strings.ReplaceAll(flags, "'", "")); len(words) > 0; words = words[1:] {
		switch flag := words[0]; flag {
		case "--independent", "--independent=false":
			f.IndependentSet, f.Read.Independent = true, flag == "--independent"
			continue
		case "--unquote":
			f.Unquote = true
			continue
		case "--compact":
			f.Read.Compact = true
			continue
		case "--checker":
			f.Checker = words[1]
		case "--model":
			f.Options = append(f.Options, "model="+words[1])
		case "--option":
			f.Options = append(f.Options, words[1])
		case "--rename":
			renames = append(renames, words[1])
		default:
			b.t.Fatalf("unknown flag %s in %s", flag, flags)
		}
		words = words[1:]
	}
	var err error
	if f.Renames, err = shapes.ParseRenames(renames); err == nil {
		o, err = b.Check(b.t.Context(), path, nil, f)
	}
	if err != nil {
		return "refused", err.Error(), o
	}
	said = o.Result.Why + "; "
	for _, a := range o.Result.Anomalies {
		said += a.Kind + ": " + a.Why + "; "
	}
	return o.Result.Verdict.String(), said + strings.Join(o.Result.Unchecked, "; "), o
}

// hint matches the flags that a message suggests. Those after "use" and after a file replace the
// flags of the command, and the others add to them.
var hint = regexp.MustCompile(`(add|pass|use|\.jsonl) (--(?:rename|option|checker|independent|unquote)[^;]*?)(?:;|\. |$)`)

// Each verdict is right, and each hint gives a verdict when it is pasted. So do the command of a
// minimal history, and the flags of a guess.
func TestShapesAndHints(t *testing.T) {
	const (
		set, counter, register, queue = "--checker set", "--checker counter", "--checker linearizable", "--checker total-queue"
		lock, fenced, mutex           = "--checker lock", "--checker lock --option fenced=true", "--checker linearizable --model mutex"
		causal, keyValue              = "--model causal", "--checker key-value"

		fenceGoesBack = `acquire null {"NAME":9}; release null; 1 acquire null {"NAME":4}`
		newProcess    = `acquire null {"NAME":"a"}; release? null; 5 release null {"NAME":"a"}; 1 acquire null {"NAME":"b"}`
		twoHolders    = `acquire null {"NAME":"a"}; 1 acquire null {"NAME":"b"}`
		transfer      = `transfer {"from":0,"to":1,"amount":2}; `
	)
	named := func(calls, name string) string { return strings.ReplaceAll(calls, "NAME", name) }
	// verdicts has that of the flags, and then that of each hint.
	for _, test := range []struct{ flags, calls, verdicts, says string }{
		// Operations that the checker lacks.
		{counter, `add 3; read null 3; add 4; final-read null 3`, "invalid", "out-of-bounds"},
		{counter, `add 3; read null 0; finalRead null 3`, "invalid", "out-of-bounds"},
		{"", `add 3; final_read null []; 1 final_read null [3]`, "invalid", "lost"},
		{"--checker dirty-reads", `write 1; write 2; read 1; final-read null [1]`, "invalid", "lost"},
		{"--checker list-append", `txn [["append",1,1]]; final-read [["r",1,null]] [["r",1,[]]]`, "invalid", "G-single"},
		{counter, `add 3; read null 3; add 4; total null 3`, "unknown invalid valid", "--rename total=final-read"},
		{set, `add 1; read null [1]; add 2; final null [1]`, "unknown invalid valid", `"final"`},
		{set, `add 1; read null []; check null [1]`, "unknown valid invalid", "taken as they are, the ops show lost"},
		{set, `add 1; insert 2; read null [1,2]`, "unknown valid invalid", "--rename insert=add"},
		{set, `add 1; add 2; evict! 2; read null [1,2]`, "valid", ""},
		{set, `add 1; add 2; clear? null; read null []`, "unknown invalid", `"clear"`},
		{set, `add 1; size null 1; read null []`, "invalid", "lost"},
		{counter, `add 1; read null 5; reset null`, "invalid", "out-of-bounds"},
		{counter, `read null 5; write 6; read null 6`, "unknown invalid", "those of registers"},
		{queue, `enqueue 1; enqueue 2; dequeue null 1; take null 2; drain null []`, "unknown valid invalid", "--rename take=dequeue"},
		{queue, `enqueue 1; drain null [1]; rest null [1,7]`, "unknown invalid valid", "--rename rest=drain"},
		{lock, `acquire null; unlock null; 1 acquire null`, "unknown valid invalid", "--rename unlock=release"},
		{register, `put 1; get null 2`, "unknown invalid vacuous", "--rename put=write --rename get=read"},
		{"", `put 1; get null 1`, "refused valid", "--rename put=write --rename get=read"},
		{"", `add 1; members null []`, "refused invalid", "--rename members=final-read"},
		{"", `frobnicate 1`, "refused", "no known workload"},
		{"--checker versioned-register", `put 5 [5,1]; read null [5,1]`, "valid", ""},
		{"--checker versioned-register", `write 5 [5,1]; write 6 [6,2]; get null [6,2]`, "unknown valid valid", "--rename get=read"},
		{"", `write 1; sync null; compact 7 "done"; setup null; read null 1`, "valid", ""},
		{"--checker bank", `read null [2,0]; rejoin null; read null [1,0]`, "invalid", "wrong-total"},
		{register, `setup 5; read null 5`, "unknown valid invalid", `"setup"`},
		{set, `add 1; read null [1]; add 2; refresh null [1]`, "unknown invalid valid", "--rename refresh=final-read"},
		{queue, `enqueue 1; enqueue 2; dequeue null 1; ack 1; drain null []`, "invalid", "lost"},
		{lock, `acquire null; renew null; 1 acquire null`, "invalid", "mutual-exclusion"},
		{register + " --model queue", `enqueue 1; peek null 1; dequeue null 1`, "unknown valid", "--rename peek="},
		{"--checker kafka", `send [["send",1,5]] [["send",1,[0,5]]]; consume [["poll"]] [["poll",{"1":[[0,6]]}]]`, "unknown invalid vacuous", "--rename consume=poll"},
		{lock, `acquire null; close null; 1 acquire null`, "unknown invalid", "op 2 (close)"},
		{mutex, `acquire null; 2 close null; 1 acquire null`, "invalid", "nonlinearizable"},
		{"--checker bank", `read null {}; init null; read null [2,0]`, "unknown invalid", "op 2 (init)"},
		{"--checker bank", `init null; read null [2,0]; 1 init null; read null [1,0]`, "invalid", "wrong-total"},
		{set, `add 1; teardown null; read null []`, "unknown invalid", "op 2 (teardown)"},
		{set, `add 1; cluster-status null {"up":3}; wait-for-sync null; take-snapshot null; read null [1]`, "valid", ""},
		{set, `add 1; read null [1]; take-snapshot null []`, "unknown invalid valid", `"take-snapshot"`},
		{set, `add 1; leader null "n1"; read null []`, "invalid", "lost"},
		{queue, `enqueue 1; dequeue null 1; flush null [7]`, "unknown invalid valid", "--rename flush=drain"},
		{set, `add 1; status null ["n1"]; read null [1]`, "valid", ""},

		// A skipped call excuses only an anomaly of a kind, an object and a time that it can explain.
		{"--checker session", `inc null 1 >version=1; inc null 2 >version=2; 1 read null 2 >version=2; 1 read null 1 >version=1`, "invalid", "monotonic-reads"},
		{"--checker session", `inc 1; inc 1; 1 read null 2 >version=2; 1 read null 1 >version=1`, "invalid", "monotonic-reads"},
		{"--checker session", `tick null 1 >version=1; tick null 2 >version=2; 1 read null 2 >version=2; 1 read null 1 >version=1`, "invalid", "monotonic-reads"},
		{"--checker session", `tick null 1 >version=1; tick null 2 >version=2; read null 1 >version=1`, "invalid", "read-your-writes"},
		{"--checker session", `read null 2 >version=2; 1 reset null; read null 1 >version=1`, "unknown invalid", `"reset"`},
		{"--checker session", `read null 2 >version=2; 1 zap null; read null`, "unknown invalid", `"zap"`},
		{"--checker versioned-register", `inc null [1,1]; inc null [2,2]; read null [2,2]; read null [1,1]`, "invalid", "stale-read"},
		{set, `add 1; insert 2; read null [2]`, "invalid", "lost"},
		{set, `add 1; add 2; add 3; add 4; add 5; add 6; add 7; add 8; add 9; add 10; add 11; add 12; add 13; add 14; add 15; add 16; ` +
			`remove 1; add 17; read null []`, "invalid", "lost"},
		{set, `add 1; remove 1; read null [7]`, "invalid", "unexpected"},
		{set, `clear null; add 1; read null []`, "invalid", "lost"},
		{set, `5 clear? null; add 1; read null []`, "unknown invalid", `"clear"`},
		{set, `add 1 +key="a"; clear null +key="b"; read null [] +key="a"`, "invalid", "lost"},
		{set, `add 1 +key="a"; clear null +key="a"; read null [] +key="a"`, "unknown invalid", `"clear"`},
		{register, `write 1; write 2; size null "small"; read null 1`, "invalid", "stale-read"},
		{register, `inc null; write 1; write 2; read null 1`, "invalid", "stale-read"},
		{register, `write 1; write 2; dec null; read null 1`, "unknown invalid", `"dec"`},
		{causal, `write 1; inc null; read null`, "invalid", "WriteCOInitRead"},
		{causal, `write 1; inc null; read null 2`, "unknown invalid", `"inc"`},
		{lock, `steal null; acquire null; 1 acquire null`, "invalid", "mutual-exclusion"},
		{fenced, `acquire null 9; unlock null; 1 acquire null 4`, "invalid", "token-not-monotonic"},
		{"--checker unique-ids", `generate null 1; reserve 5; generate null 1`, "invalid", "duplicated"},
		{"--checker list-append", `touch 1; txn [["append",1,1]]; txn [["append",1,2]]; txn [["r",1,null]] [["r",1,[2,1]]]`, "invalid", "G0"},

		// A guess needs no successful read, and takes no row for a list of all written values.
		{"", `add 5; add 5; read! null`, "vacuous", ""},
		{"", `read null; 1 read null`, "vacuous", "only read"},
		{"", `final-read null []; sync null; get null 7`, "vacuous", "only read"},
		{"", `add 1; add 2`, "vacuous", "only add"},
		{"", `write! 1; read null`, "vacuous", "succeeded"},
		{"", `add "a"; read? null`, "vacuous", ""},
		{"", `write 3; read null ["id",3]`, "unknown", "another form"},
		{"", `write 3; read null [3,100]; write 4; read null [4,101]`, "unknown", "another form"},
		{"", `write 3; read null [3]; write 4; read null [4]; write 5; read null [5]`, "unknown", "another form"},
		{"", `write 3; read null [3]; write 4; write 5; read null [3,5]`, "invalid", "missing-predecessor"},

		// Registers that are judged together, by sessions.
		{causal, `write 1; 1 read null 0`, "valid", ""},
		{keyValue, `write 1; 1 read null 0`, "unknown valid invalid", "--option init=0"},
		{keyValue, `write ["x",1]; read ["x",null] ["x",":nil"]`, "unknown invalid invalid", "precedes every write of that value"},
		{keyValue, `read null 0; write 0; write 1; 1 read null 1`, "unknown valid invalid", "the ops show CyclicCO"},
		{causal, `read null 0; write 1; cas [1,0]`, "unknown valid invalid", "precedes every write of that value"},
		{keyValue, `write 0; write 1; 1 read null 1; 1 read null 0`, "invalid", "WriteCORead"},
		{causal, `read null; write 1; 1 read null 0`, "invalid", "ThinAirRead"},
		{causal, `write 1; 1 read null 100`, "invalid valid", "--option init=100"},
		{causal, `write [1,1]; write [2,1]; read null [1,1]`, "unknown invalid valid", "--independent=false"},
		{causal, `1 read null; write [1,1]; write [2,1]; read null [2,1]`, "unknown valid unknown", "--independent=false"},
		{causal, `write ["x",1]; sync "all"; read ["x",null] ["x",0]`, "invalid", "WriteCOInitRead"},
		{causal, `write ["x",1]; read "x" 1`, "unknown", "[key, value]"},
		{causal, `write {"x":1}; read "x" 1`, "unknown", "names a part of the data"},
		{causal, `write 1 +session=7; 1 read null +session=7`, "invalid", "session 7"},
		{causal, `write 1 +session=7; read null +session=8`, "valid", ""},
		{causal, `write 1 +sessionId=7; read null +sessionId=8`, "unknown valid invalid", "--rename sessionId=session"},
		{causal, `write 1; read null +session=8`, "unknown invalid", "op 1 (write 1) lacks the field session"},
		{causal + " --option threads=3", `write 1; write? 2; 3 read null`, "invalid", "thread 0"},
		{causal, `write 1 +k="x"; write 1 +k="y"; 1 read null 1 +k="x"; 1 read null +k="y"`, "unknown valid", "--rename k=key"},
		{causal, `write "a" +node="n1"; final-read null +node="n1"`, "invalid", "WriteCOInitRead"},
		{causal, `write 1; get null 1`, "unknown valid vacuous", "--rename get=read"},
		{causal, `put 1; get null 1`, "refused valid", "--rename put=write --rename get=read"},

		// Calls of the type ok that had no effect.
		{register, `write 1; cas [1,2] false; read null 2`, "unknown", "answers false"},
		{register, `write 1; cas [3,2] [3,2,false]; read null 1`, "unknown", "answers false"},
		{register, `write 1; cas [3,2] >applied=false; read null 1`, "unknown invalid", "its field applied is false"},
		{register, `write 1; cas [3,2] >cached=false; read null 1`, "invalid", "nobody wrote 3"},
		{lock, `acquire null {"acquired":true}; 1 acquire null {"acquired":false}`, "unknown invalid", "its field acquired is false"},
		{set, `add 1 true; add 2 false; read null [1]`, "unknown", "answers false"},
		{set, `add 1 false; read null [1]`, "valid", ""},
		{set, `add 1 false; add 1 true; add 2 true; read null [1]`, "invalid", "lost"},

		// Fields that the checker skips.
		{register, `write 1 +key-id=1; write 2 +key-id=2; read null 2 +key-id=1`, "unknown invalid valid", "--rename key-id=key"},
		{set, `add 1; read null [] +phase="main"; read null [1] +phase="final"`, "valid", ""},
		{set, `add 1; read null [] +phase="final"; 1 read null [1] +phase="final"`, "unknown invalid valid", "phase=final"},
		{"--checker unique-ids", `generate null {"id":1,"reply":7}; generate null {"id":1,"reply":8}`, "unknown invalid valid", "--rename id=value"},
		{"--checker session", `write 1 >version=1 +session="a"; write 2 >version=2 +session="a"; 1 read null 1 >version=1 +session="a"`, "invalid", "read-your-writes"},
		{"--checker session", `write 1 >version=1 +session="a"; write 2 >version=2 +session="a"; read null 1 >version=1 +session="b"`, "valid", ""},
		{register, `write null +name=1; read null >name=2`, "unknown invalid", "--rename name=value"},
		{register, `write? null; read null`, "unknown", "no successful call has a value"},
		{register, `read null`, "vacuous", "no read succeeded after an update"},
		{set, `add null 1; read null [1]`, "unknown", "no add is invoked with a value"},
		{register, `write 1; read null >result=1`, "unknown valid invalid", "--rename result=value"},
		{set, `add 1; read null "ok" >rows=[]`, "unknown invalid", "--rename rows=value"},
		{register, `read null >retries=1 >found=false; write 1; read null 1`, "valid", ""},
		{register, `write 1 +k="a"; write 2 +k="b"; read null 1 +k="a"`, "unknown valid invalid", "--rename k=key"},
		{register, `write 1 +k="a"; read null 1 +k="b"`, "unknown invalid valid", "--rename k=key"},
		{register, `write 1 +who="a"; 1 read null +who="b"`, "invalid", ""},
		{mutex, `acquire "a"; 1 acquire "b"; release "a"; 1 acquire "a"`, "unknown valid invalid", "--rename value=key"},
		{set, `add 1; read null [] +last?=true; 1 read null [1] +last?=true`, "unknown invalid valid", "last?=final"},
		{lock, `acquire {"lock":"a"}; 1 acquire {"lock":"b"}`, "unknown vacuous invalid", "--rename lock=key"},
		{"--checker rw-register", `txn [["w",1,1]]; txn [["r",1,null]] >result=[["r",1,1]]`, "unknown valid invalid", "--rename result=value"},
		{"--checker session", `write 1 >version=1; look null 1 >version=1`, "unknown valid vacuous", "--rename look=read"},
		{"--checker monotonic-keys --option order=process", `read null {"x":1}; sync null; read null {"x":2}; final null {"x":1}`, "unknown invalid valid", "--rename final=read"},
		{"--checker session", `write 1 >rev=1; write 2 >rev=2; read null 1 >rev=1`, "unknown invalid invalid", "--rename rev=version"},
		{"--checker leader-election", `leader null {"term":1,"node":"a"}; leader null {"term":2,"node":"b"}; write 1 >epoch=2; write 2 >epoch=1`, "unknown invalid valid", "--rename epoch=term"},

		// Tokens and owners.
		{lock, `acquire null [true,9]; release null; 1 acquire null [true,4]`, "unknown invalid valid", "token-not-monotonic"},
		{lock, `acquire "lock-1"; 1 acquire "lock-2"`, "unknown vacuous invalid", "--rename value=key"},
		{"", named(fenceGoesBack, "lease-id"), "valid", ""},
		{"", named(fenceGoesBack, "fence"), "invalid", "token-not-monotonic"},
		{fenced, `acquire null >fencingToken=9; release null; 1 acquire null >fencingToken=4`, "invalid", "token-not-monotonic"},
		{lock, named(fenceGoesBack, "fence"), "unknown invalid valid", "--option fenced=true"},
		{lock + " --option fenced=false", named(fenceGoesBack, "fence"), "valid", ""},
		{mutex, named(fenceGoesBack, "token"), "unknown invalid valid", "--checker lock"},
		{"", named(fenceGoesBack, "ticket"), "unknown invalid valid", "--rename ticket=token"},
		{fenced, named(fenceGoesBack, "ticket"), "unknown invalid", "--rename ticket=token"},
		{"", named(fenceGoesBack, "retries"), "valid", ""},
		{"", `acquire null {"fence":0}; release null; 1 acquire null {"fence":0}`, "valid", ""},
		{fenced, `acquire null {"fence":"9"}; release null; 1 acquire null {"fence":"4"}`, "invalid", "token-not-monotonic"},
		{"", `acquire null >fence=17000000000000000321; release null; 1 acquire null >fence=9900000000000000123`, "invalid", "with token 9900000000000000123"},
		{"", `acquire null >fence="9900000000000000123"; release null; 1 acquire null >fence="17000000000000000321"`, "valid", ""},
		{"", `acquire null >fence=9.5; release null; 1 acquire null >fence=9.25`, "invalid", "token-not-monotonic"},
		{"", `acquire null 9.5; write 9.5; release null; 1 acquire null 10.5; 1 write 10.5; write 9.5`, "invalid", "stale-token-accepted"},
		{"", `acquire null >epoch=9.5; release null; 1 acquire null >epoch=4.5`, "unknown invalid valid", "--rename epoch=token"},
		{"", `acquire null >took=9.5; release null; 1 acquire null >took=4.5`, "valid", ""},
		{"", `acquire null >fence=[2,9]; release null; 1 acquire null >fence=[2,4]`, "unknown valid", "want a number as the fencing token"},
		{lock, `acquire null >fence="b"; release null; 1 acquire null >fence="a"`, "unknown valid", "--rename fence="},
		{mutex, `acquire null >token=9; release null; 1 acquire null >token="x"`, "unknown valid", `op 5 (acquire) has "x"`},
		{"", `acquire null >token="123e4567"; release null; 1 acquire null >token="a1b2c3d4"`, "valid", "the field token, which is text"},
		{"", `acquire null >token="b"; release null; 1 acquire null >token="a"`, "valid", "the field token, which is text"},
		{fenced, `acquire null 1; release null; 1 acquire null 2; append {"token":"x"}`, "valid", "the tokens of append that are no numbers"},
		{"", `acquire null {"epoch":5}; release null; 1 acquire null {"epoch":5}`, "unknown invalid valid", "token-reused"},
		{lock, named(newProcess, "client"), "valid", ""},
		{register + " --model owner-mutex", named(newProcess, "owner"), "valid", ""},
		{lock, named(newProcess, "who"), "unknown valid invalid", "--rename who=owner"},
		{lock, named(twoHolders, "client"), "invalid", "mutual-exclusion"},
		{lock, `acquire null +owner="a"; release null +owner="b"`, "invalid", "release-not-held"},
		{lock, `acquire null {"client":"a"}; 5 release? null; 1 acquire null {"client":"b"}`, "unknown invalid", "op 2 (release) may belong to another owner"},
		{mutex, `acquire null true; 1 acquire null false`, "unknown", "answers false"},

		// Shapes.
		{register, `write ["x",1]; write ["y",2]; read null ["x",1]`, "unknown valid invalid", "may have a key and a value"},
		{register, `write [1,1]; write [2,2]; read null [1,1]`, "invalid", "stale-read"},
		{"--checker rw-register", `txn [["w",[1,2],5]]; txn [["r",1,null]] [["r",1,5]]`, "unknown", "a list of keys"},
		{"--checker sequential-subkeys", `write 4; read 4 [4,[{"found":true},{"found":false}]]`, "unknown", "in the place of a subkey"},
		{"--checker bank", `read null {"0":9,"1":1}; read null {"0":10,"1":null}`, "unknown valid invalid", "deletes empty accounts"},
		{"--checker bank", `read null {"0":9,"1":1}; read null {"0":9,"1":null}`, "invalid", "nil-balance"},
		{register, `write {"x":1,"y":2}; read ["x"] {"x":1}`, "unknown", "want reads of the whole object"},
		{register, `write {"x":1,"y":2}; write {"x":3}; read null {"x":3,"y":2}`, "unknown", "several writes"},
		{register, `write {"x":1,"y":1}; write {"x":2,"y":2}; read null {"x":1,"y":2}`, "invalid", "nobody wrote"},
		{register, `write 1 +key=7; read null 1 +key="7"`, "unknown valid", "the same type in the keys"},
		{set, `add {"id":1}; add {"id":2}; read null [{"id":1,"ts":5},{"id":2,"ts":6}]`, "unknown valid", "other members"},
		{register, `write [1,1]; write [2,2]; read null [1,2]; read null [2,1]`, "invalid", "nobody wrote"},
		{set, `add 1; add 12; read [0,10] [1]`, "unknown", "want reads of the whole object"},
		{set, `add 1; add 12; read {"limit":1} [1]`, "unknown", "want reads of the whole object"},
		{"--checker dirty-reads", `write 1; write! 2; read null ["2","2"]`, "unknown invalid", "in another type"},
		{"--checker broadcast", `broadcast [1,2]; 1 read null [1,2] +final=true`, "unknown", "another form"},
		{"--checker kafka", `send [["send",1,5]] [["send",1,[0,5]]]; poll [["poll"]] [["poll",{"1":[[0,{"v":5}]]}]]`, "unknown", "another form"},
		{counter, `add 3; read null {"count":2,"ts":3}`, "unknown invalid", "--rename count=value"},
		{set, `add 3; read null {"elements":[3]}`, "unknown valid", "--rename elements=value"},
		{"--checker bank", `read null [{"id":1,"balance":3}]; read null [{"id":1,"balance":2}]`, "unknown invalid", "--rename balance=value"},
		{set, `add [1,2]; read null [1,2]`, "unknown", "another form"},
		{set, `add 1; add [2,3]; read null [1,2,3]`, "unknown", "a part of the value of op 2"},
		{queue, `enqueue 1; enqueue 2; enqueue 3; dequeue null 1; dequeue null [2,3]`, "unknown", "want no batches"},
		{set, `add 1; add 2; read null [{"at":7,"id":1}]`, "unknown invalid", "--rename id=value"},
		{register, `write {"k":"a","v":1}; write {"k":"b","v":2}; read {"k":"a"} 1`, "unknown valid", "--rename k=key --rename v=value"},
		{register, `write {"a":1}; write {"b":2}; read null {"a":1,"b":2}`, "unknown", "several writes"},
		{register, `write 1; read null 1; final-read null {"v":1}`, "unknown valid", "--rename v=value"},
		{register, `write 1; write 2; read null [1,2]`, "unknown valid", "--checker causal-reverse"},
		{register, `write 1; read null "1"; write 2; read null "2"`, "unknown valid", "the same type"},
		{"", `write ["x",1]; cas ["x",[1,2]]; read ["x",null] ["x","2"]; read ["x",null] ["x","1"]`, "unknown invalid", "--unquote"},
		{register + " --unquote", `write {"1":"2.0"}; read null {"1":2}; write "07"; read null 7`, "invalid", "read 7"},
		{"", `add 1; read null "1"`, "refused valid", "--unquote"},
		{register, `write 1; read null "1"`, "unknown valid", "the same type"},
		{"", `txn [["write","x",1]]; txn [["read","x",null]] [["read","x",1]]`, "refused valid", "--rename write=w --rename read=r"},
		{"--model serializable", `txn [[":put",1,1],["r",1,null]] [[":put",1,1],["r",1,2]]`, "refused invalid", "--rename put=w --model serializable"},
		{"", `broadcast? 4; read null ["4"]`, "unknown valid", "--unquote"},
		{"", `broadcast 3; broadcast? 4; read null [3,"4"]`, "invalid", `returned "4"`},
		{"", `submit {"user_id":3,"idempotency_key":"a"} 1; submit {"user_id":3,"idempotency_key":"a"} 2`, "refused invalid", "--rename idempotency_key=idempotency-key"},
		{"", `write [3,[["w",0,1]]]; write [4,[["w",0,2]]]; read [3,[["r",0,null]]] [3,[["r",0,1]]]`, "valid", ""},
		{"--model linearizable", `write [3,[["w",0,1]]]; write [3,[["w",0,2]]]; read [3,[["r",0,null]]] [3,[["r",0,1]]]`, "invalid", "stale-read"},
		{"--checker staleness --option k=1", `write 1 >version=1; write 2 >version=2; read null 1 >version=1.5`, "unknown", "op 5 has 1.5 as version"},
		{"--checker session", `write 1 >version="1"; read null 1 >version="1"`, "unknown valid", "--unquote"},
		{"", `add [0,0]; add [0,1]; add [0,2]; read [0,null] [0,1,2]`, "unknown", "as if that were a key"},
		{"", `add [0,5]; sync "all"; read [0,null] [0,[5]]`, "unknown valid", "--independent --rename sync="},
		{register, `write 1 +key="a"; read null 1`, "unknown", "op 2 (read null) has no key"},
		{register, `write 1 +key="a"; write 2 +key="b"; read null 1 >key="a"`, "valid", ""},
		{"--checker list-append", `txn [["append",1,[1,2]]]; txn [["r",1,null]] [["r",1,[1,2]]]`, "unknown", "another form"},
		{"--checker dirty-reads", `write! 1; read null [{"v":1}]`, "unknown invalid", "--rename v=value"},
		{"--checker unique-ids", `generate null [1,2]; generate null [2,3]`, "unknown", "batches of ids"},
		{"--checker unique-ids", `generate null [1,2]; generate null [1,3]; generate null [2,2]`, "valid", ""},
		{"--checker bank", transfer + `read 0 {"0":3}; read 1 {"1":7}`, "unknown", "asks for some accounts"},
		{"--checker bank", transfer + `read null {"balance":3}; read null {"balance":7}`, "unknown", "none of the accounts"},
		{"--checker monotonic-keys", transfer + `read null {"0":3,"1":7}; read null {"0":7,"1":3}`, "unknown valid", "--checker bank"},
		{set, `add 1; add 2; read 1 [1]; read 2 [2]`, "unknown", "want reads of the whole object"},
		{register, `write {"k":"a","v":1}; write {"k":"b","v":2}; read {"k":"a"} {"k":"a","v":1}`, "unknown valid", "--rename k=key --rename v=value"},
		{queue, `enqueue 1; dequeue null 1; dequeue null []; drain null []`, "unknown", "want no batches"},
		{"--checker dirty-reads", `write! 1; write 2; read null 2; read null {"v":1}`, "unknown invalid", "--rename v=value"},
		{"--checker bank", transfer + `read null {"0":3,"1":7,"ts":1}; read null {"0":3,"1":7,"ts":2}`, "unknown valid", "--rename ts="},
		{register + " --model multi-register", `txn [["w","x",1]] +key=1; txn [["r","x",null]] +key=2; txn [["r","x",1]] +key=1`, "valid", ""},

		// A strange value among ordinary ones is an anomaly.
		{register, `write 1; read null "garbage"`, "invalid", "nobody wrote"},
		{register, `write 1; read null 1; read null "1"`, "invalid", "nobody wrote"},
		{register, `write 1; read null 1; read null {"error":1}`, "invalid", "nobody wrote"},
		{register, `write {"a":1,"b":1}; read null {"a":1}`, "invalid", "nobody wrote"},
		{set, `add 1; read null [1,{"x":null}]`, "invalid valid", "unexpected"},

		// Initial values.
		{counter + ` --option init={"a":5}`, `add 1 +key="a"; read null 6 +key="a"; add 1 +key="b"; read null 1 +key="b"`, "valid", ""},
		{counter + ` --option init={"a":5}`, `add 1 +key="a"; read null 1 +key="a"`, "invalid", "at least 6"},
		{counter + ` --option init=[5]`, `add 1`, "refused", "want a whole number, or an object"},
		{register + ` --option init={"a":5}`, `read null 5 +key="a"`, "unknown", "all keys the same initial value"},
		{counter, `read null; add 1; read null 1`, "valid", ""},
		{counter, `add 1; read null`, "invalid", "out-of-bounds"},
		{register + " --model counter", `read null; add 1; read null 1`, "valid", ""},
		{register + " --model fetch-and-add", `read null; fetch-and-add 1 [1,null]; read null 1`, "valid", ""},
		{counter, `add 1; read null 11`, "invalid valid", "init=10"},
		{set, `add 1; read null [1,7,8]`, "invalid valid", "init=[7,8]"},
		{set + " --option init=[7]", `add 1; read null [1]`, "invalid", "7 is an initial element"},
		{`--checker set-full --option init={"a":[7]}`, `add 1 +key="a"; read null [1] +key="a"`, "invalid", "lack 7, an initial element"},
		{queue, `enqueue 1; drain null [7,1]`, "invalid valid", "init=[7]"},
		{queue + " --option init=[7]", `enqueue 1; drain null [1]`, "invalid", "7 is an initial element"},
		{"--checker queue", `enqueue 1; dequeue null 7`, "invalid valid", "init=[7]"},
		{"--checker causal-reverse", `write 1; read null [0,1]`, "invalid valid", "init=[0]"},
		{"--checker dirty-reads", `read null -1; write 1; strong-read null [1]`, "invalid valid", "init=[-1]"},
		{"--checker sequential-subkeys --option init=0", `write 4; read 4 [4,["4_1",0]]`, "invalid", "missing-predecessor"},
		{"--checker staleness --option k=1", `write 1; read null 1; read null 0`, "unknown invalid", "init=0"},
		{"--checker rw-register", `txn [["r",1,0],["w",1,1]]`, "invalid valid", "init=0"},
		{"--checker weak-isolation", `txn [["r",1,0],["w",1,1]]`, "invalid valid", "init=0"},
		{"--checker rw-register --option init=0", `txn [["w",1,1]]; txn [["r",1,0]]`, "invalid", "G-single"},
		{"--checker rw-register --option init=0", `txn [["r",1,null]]`, "invalid", "read null, which nobody wrote"},
		{"--checker rw-register --option init=0", `txn [["w",1,0]]`, "unknown", "the initial value"},
		{"--checker long-fork", `txn [["w",1,1]]; txn [["w",2,1]]; txn [["r",1,1],["r",2,0]]; txn [["r",1,0],["r",2,1]]`, "unknown invalid", "init=0"},
		{"--checker list-append", `txn [["append",1,1]]; txn [["r",1,[0,1]]]`, "invalid valid", "init=[0]"},
		{"--checker list-append --option init=[0]", `txn [["append",1,1]]; txn [["r",1,[0]]]`, "invalid", "G-single"},
		{"--checker list-append --option init=[0]", `txn [["append",1,1]]; txn [["r",1,[1]]]`, "invalid", "does not begin with the initial elements [0]"},
		{register + " --model multi-register --option init=0", `txn [["r","x",0],["r","y",0],["w","x",1]]`, "valid", ""},
		{register, `read null 7 +key=1; read null 8 +key=2`, "invalid", ""},

		// The flag itself.
		{"--rename fetch=r --rename :store=w", `txn [["store",1,1]]; txn [["fetch",1,null]] [["fetch",1,1]]`, "valid", ""},
		{"--rename op=f", `x 1 +op="write"; x null 2 +op="read"`, "invalid", "nobody wrote"},
		{"--rename data=value", `write null +data=["a",1]; read null +data=["b",null]; read null +data=["a",1]`, "valid", ""},
		{"--checker bank --rename get-all=read --rename balance=value --option total=5", `get-all null {"balance":[1,3],"version":[1,1]}`, "invalid", "wrong-total"},
		{"--rename raed=read", `write 1`, "refused", `no op has an operation or a field called "raed"`},
		{"--rename a=b --rename a=c", `write 1`, "refused", "contradict"},
		{"--rename read", `write 1`, "refused", "want OLD=NEW"},
		{"--rename who=process", `write 1 +who=1`, "refused", "no other field can replace process"},
		{"", `enqueue [0,1]; dequeue [0,null] [0,1]; drain [0,null] [0,[]]`, "valid", ""},
	} {
		b := newBench(t)
		file := b.put("h.jsonl", jsonLines(test.calls))
		verdict, said, o := b.run(file, test.flags)
		verdicts := []string{verdict}
		for _, m := range hint.FindAllStringSubmatch(said, -1) {
			flags := m[2]
			if m[1] == "add" || m[1] == "pass" {
				flags = test.flags + " " + flags
			}
			pasted, _, _ := b.run(file, flags)
			verdicts = append(verdicts, pasted)
		}
		if got := strings.Join(verdicts, " "); got != test.verdicts || !strings.Contains(said, test.says) {
			t.Errorf("%s, with %q: %s: %s\nwant %s: %s", test.calls, test.flags, got, said, test.verdicts, test.says)
		}
		for _, m := range o.Input.Minimal {
			_, flags, _ := strings.Cut(m.Command, ".jsonl ")
			if again, said, _ := b.run(m.File, flags); again != "invalid" {
				t.Errorf("%s, with %q: the minimal history is %s: %s", test.calls, test.flags, again, cmp.Or(m.Why, said))
			}
		}
		if g := o.Result.Guess; g != nil && verdict != checker.Unknown.String() {
			for _, flags := range slices.Concat([]string{g.Flags}, g.Others) {
				if again, said, _ := b.run(file, flags); again == "refused" || flags == g.Flags && again != verdict {
					t.Errorf("%s, with the guess %q: %s: %s", test.calls, flags, again, said)
				}
			}
		}
	}
}
