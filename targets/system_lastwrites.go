package targets

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/targets/rounds"
	"github.com/torture-harness/torture/system"
)

// lastWrites describes the Workload.LastWrites of a workload whose writes can be read back. The writes are test
// requests, which go out in batches. All nodes read a batch before the next one may overwrite it.
type lastWrites struct {
	// objects returns a function for each object that gets writes. It returns the write of the attempt with the number n.
	// reads are the distinct reads of the final phase. They show which keys the client serves.
	objects    func(p Params, reads []gen.Op) []func(n int) gen.Op
	perNode    int  // the least number of writes for each node; 0 means testsPerNode
	overwrites bool // a write hides the one before, so a batch has at most one for each object
	opaque     bool // a read does not show whether it includes a certain write, so it is never repeated
	newKeys    bool // each write of the workload has a new key, see testRequest
	// rereads means that a read that lacks a write is repeated even if no lag is allowed, so that a stale one is not taken for a loss.
	rereads bool
	// revisions are the workload's other kinds of writes, which need a known state. Each changes the objects of an
	// acknowledged batch once more, unless no such write has succeeded in the load.
	revisions []revision
}

// A revision is a write that changes what an earlier test request has written.
type revision struct {
	f     string
	value func(written json.RawMessage, n int) json.RawMessage // nil: it has no argument
	// refused means that a correct system fails the request. Its client may do so with any error, so it is not repeated.
	refused bool
}

// requests returns a request for each acknowledged write, at the node of that write.
func (r revision) requests(writes []testCall) (all []testRequest) {
	for _, write := range writes {
		all = append(all, testRequest{node: write.done.Node, object: string(write.asked.Key), mayFail: r.refused, op: func(n int) gen.Op {
			op := gen.Op{F: r.f, Key: write.asked.Key}
			if r.value != nil {
				op.Value = r.value(write.asked.Value, n)
			}
			return op
		}})
	}
	return all
}

// writeRefusals are the errors with which a working system may answer a write.
var writeRefusals = []system.NoEffect{system.Mismatch, absent}

// writeTest is the progress of lastWrites.
type writeTest struct {
	load      []loadRequest
	failing   map[string]int // by key: the number of writes that have failed since its last acknowledged one
	vacant    vacancies
	later     []testRequest
	batchSize int
	rereads   bool            // see lastWrites
	revisions []revision      // those that the load has had
	revising  [][]testRequest // the batches that still revise the latest writes
	revised   bool            // the latest batch was one of them
	sender    testSender
	writing   bool
	written   histories.Time // when the writes of the latest batch ended
	overdue   bool           // the latest reads were overdue
}

// vacancies are the keys of the load's latest writes that were not acknowledged: with not-leader, and with another error.
type vacancies [2]string

// after returns v after an event of a load that writes each key once.
func (v vacancies) after(ev gen.Op) vacancies {
	if !ev.Process.Client() || ev.Type == histories.Invoke || ev.Type == histories.OK && v == (vacancies{}) || gen.ReadOnly(ev) {
		return v
	}
	for _, key := range kinds.Keys(ev.F, ev.Key, ev.Value, true) { // the run may follow up on a failure
		if i := slices.Index(v[:], key); i >= 0 {
			v[i] = ""
		}
	}
	switch key := vacantKey(ev); {
	case key == "", ev.F == "delete":
	case ev.Error == string(system.NotLeader):
		v[0] = key
	default:
		v[1] = key
	}
	return v
}

// A loadRequest is a kind of request that the load has had. The last writes are only of such kinds. A user's
// target may send other values than the workload from which it derives, or may keep writes away from some nodes.
type loadRequest struct {
	f, node string
	event   histories.Type
	number  bool // the invocation's value is a number
	reads   bool // the invocation only reads; transactions that write have the same name
}

func loadRequestOf(ev gen.Op) loadRequest {
	if ev.Type != histories.Invoke {
		return loadRequest{f: ev.F, event: ev.Type}
	}
	_, number := jsontext.Integer(ev.Value)
	return loadRequest{ev.F, ev.Node, ev.Type, number, gen.ReadOnly(ev)}
}

// generator is the Workload.LastWrites of l.
func (l lastWrites) generator(p Params) gen.Generator {
	if l.opaque {
		p.CatchUpLimit = 0
	}
	return rounds.Plan[writeTest]{
		Summarize: func(t writeTest, events []gen.Op) writeTest {
			t.failing = copyOf(t.failing)
			for _, ev := range events {
				if r := loadRequestOf(ev); !slices.Contains(t.load, r) {
					t.load = append(slices.Clip(t.load), r)
				}
				if l.newKeys {
					t.vacant = t.vacant.after(ev)
				}
				switch {
				case ev.Type == histories.Invoke, ev.Key == nil, gen.ReadOnly(ev), slices.Contains(writeRefusals, system.NoEffect(ev.Error)):
				case ev.Type == histories.OK:
					delete(t.failing, string(ev.Key))
				default:
					t.failing[string(ev.Key)]++
				}
			}
			return t
		},
		Next: func(t writeTest, past rounds.Past) (gen.Generator, writeTest) {
			if past.Rounds == 0 {
				t.rereads = l.rereads
				t.later, t.batchSize = l.requests(p, t.load, t.failing, past.Finals)
				for i := range t.later {
					t.later[i].newKeys = l.newKeys
					if i < len(t.vacant) {
						t.later[i].vacant = t.vacant[i]
					}
				}
				t.sender = testSender{refusals: writeRefusals, patience: stallLimit(p), spared: map[string]bool{}}
				t.revisions = slices.DeleteFunc(slices.Clone(l.revisions), func(r revision) bool {
					return !slices.Contains(t.load, loadRequest{f: r.f, event: histories.OK})
				})
				for _, node := range p.Nodes {
					t.sender.spared[node] = !slices.ContainsFunc(t.later, func(r testRequest) bool { return r.node == node })
				}
			}
			return t.next(p, past), t
		},
	}.Generator()
}

// requests returns all writes, and the size of a batch. There are none if no such write has succeeded in the load.
// The keys with the most failures come first, since they may never have recovered.
func (l lastWrites) requests(p Params, load []loadRequest, failing map[string]int, finals []gen.Op) (requests []testRequest, batchSize int) {
	var reads []gen.Op
	for _, read := range finalReadsIn(finals) {
		if read.succeeded {
			reads = append(reads, read.asked)
		}
	}
	if reads == nil {
		return nil, 0
	}
	slices.SortStableFunc(reads, func(a, b gen.Op) int { return failing[string(b.Key)] - failing[string(a.Key)] })
	objects, perNode := l.objects(p, reads), l.perNode
	if len(objects) == 0 || !slices.Contains(load, loadRequest{f: objects[0](0).F, event: histories.OK}) {
		return nil, 0
	}
	nodes := slices.DeleteFunc(answeringNodes(p, finals), func(node string) bool {
		write := objects[0](0)
		write.Type, write.Node = histories.Invoke, node
		return !slices.Contains(load, loadRequestOf(write))
	})
	if perNode == 0 {
		perNode = testsPerNode
	}
	requests = atEachNode(nodes, perNode, len(objects), func(i, n int) gen.Op { return objects[i](n) })
	if l.overwrites {
		return requests, len(objects)
	}
	return requests, len(requests)
}

// next returns the next round of writes or of reads, or nil in the end. The rounds end after overdue reads.
func (t *writeTest) next(p Params, past rounds.Past) (round gen.Generator) {
	if t.writing {
		if round, t.sender = t.sender.next(p, past); round != nil {
			return round
		}
		t.writing, t.written = false, past.Now
		if writes := lastBatch(past.Finals).writes; !t.revised && len(writes) > 0 {
			for _, r := range t.revisions {
				t.revising = append(slices.Clip(t.revising), r.requests(writes))
			}
		}
	}
	if past.Rounds > 0 {
		reads, repeats := lastBatch(past.Finals).dueReads(p, t.rereads)
		unanswered := slices.ContainsFunc(past.Latest, func(ev gen.Op) bool { return ev.Type == histories.Fail || ev.Type == histories.Info })
		switch {
		case reads == nil:
		case t.overdue && !unanswered:
			return nil
		default:
			return t.read(p, past, reads, repeats)
		}
	}
	lagsTooMuch := p.CatchUpLimit > 0 && past.Waited > p.CatchUpLimit/3 // a further batch might not arrive within the limit
	if len(t.later)+len(t.revising) == 0 || t.overdue || lagsTooMuch || past.Rounds > 0 && t.sender.last == "" {
		return nil
	}
	if t.writing, t.revised = true, len(t.revising) > 0; t.revised {
		t.sender, t.revising = t.sender.with(t.revising[0]...), t.revising[1:]
	} else {
		n := min(t.batchSize, len(t.later))
		t.sender, t.later = t.sender.with(t.later[:n]...), t.later[n:]
	}
	round, t.sender = t.sender.next(p, past)
	return round
}

// read returns a round with the reads. If they repeat earlier ones, it begins with a pause.
func (t *writeTest) read(p Params, past rounds.Past, reads []gen.Op, repeats bool) gen.Generator {
	round, pause := p.spread(past, reads), time.Duration(0)
	if repeats {
		pause = max(catchUpPause, min(p.pause(past), (past.Now-t.written).Duration()/4))
	}
	if p.CatchUpLimit > 0 {
		t.overdue = p.overdue(past, t.written)
		round = p.marked(past, t.overdue, round)
	}
	return gen.Seq(gen.Sleep(pause), round)
}

// keysIn returns the distinct keys of reads, or of their steps, as JSON. A read without a key has the key "".
func keysIn(reads []gen.Op) (keys []string) {
	known := map[string]bool{}
	add := func(key string) {
		if !known[key] {
			keys, known[key] = append(keys, key), true
		}
	}
	for _, read := range reads {
		switch {
		case kinds.Reads(read.F):
			add(string(read.Key))
		case read.F == "txn":
			for _, s := range stepsOf(read) {
				add(strconv.Itoa(s.key))
			}
		}
	}
	return keys
}

// numberOf returns the number in a key such as 7 or "k7".
func numberOf(key string) int {
	n, _ := strconv.Atoi(strings.Trim(key, `"k`))
	return n
}

// unusedKey returns a number above those of all keys. The final reads have covered each written key.
func unusedKey(reads []gen.Op) (number int) {
	for _, key := range keysIn(reads) {
		number = max(number, numberOf(key)+1)
	}
	return number
}

// onFirstKeys returns a function for lastWrites.objects that writes to the first few keys of the final reads.
func onFirstKeys(write func(key string, n int) gen.Op) func(Params, []gen.Op) []func(int) gen.Op {
	return func(p Params, reads []gen.Op) (all []func(int) gen.Op) {
		keys := keysIn(reads)
		for _, key := range keys[:min(len(keys), p.objects())] {
			all = append(all, func(n int) gen.Op { return write(key, n) })
		}
		return all
	}
}

// probeKeys is the number of new keys that the last writes leave to the recovery check, which continues the load.
// It is a fraction of the distance between the first keys of two runs.
const probeKeys = 200_000

// onNewKeys returns a function for lastWrites.objects with which each attempt writes to a new key.
func onNewKeys(write func(key, n int) gen.Op) func(Params, []gen.Op) []func(int) gen.Op {
	return func(_ Params, reads []gen.Op) []func(int) gen.Op {
		first := unusedKey(reads) + probeKeys
		return slices.Repeat([]func(int) gen.Op{func(n int) gen.Op { return write(first+n, n) }}, objects)
	}
}

// storing returns a function for onFirstKeys whose operations have the name f and a new value.
func storing(f string) func(key string, n int) gen.Op {
	return func(key string, n int) gen.Op {
		op := gen.Op{F: f, Value: testValue(n)}
		if key != "" {
			op.Key = json.RawMessage(key)
		}
		return op
	}
}
