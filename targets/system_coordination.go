package targets

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/classic"
	"github.com/torture-harness/torture/checker/lock"
	"github.com/torture-harness/torture/checker/object"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/targets/rounds"
	"github.com/torture-harness/torture/system"
)

// coordinationOffers returns the workloads of locks, counters, ids and watches. serving is the
// number of nodes that serve clients, or 0 if all do.
func coordinationOffers(serving int) []offer {
	return []offer{
		{leasedLocks(serving), "one holder within a lease, and tokens that grow"},
		{counters().withReaders(serving), "every read has all acknowledged adds, and none twice"},
		{uniqueIDs(), "no id is given out twice"},
		{watches(serving), "watches return all changes once, in the same order"},
	}
}

// nthKey returns the name of the workload's key with the index i, such as "k3".
func (p Params) nthKey(i int) json.RawMessage { return histories.Encode(fmt.Sprint("k", p.FirstKey+i)) }

// oneClientPerNode returns the number of the first clients, which all work at different nodes. serving
// is the number of nodes that serve clients, or 0 if all do.
func (p Params) oneClientPerNode(serving int) int {
	return min(cmp.Or(serving, len(p.Nodes)), p.Clients)
}

// readsOfKeys returns a final read of each of the first n keys.
func (p Params) readsOfKeys(n int) (reads []FinalOp) {
	for i := range n {
		reads = append(reads, FinalOp{Op: gen.Op{F: "read", Key: p.nthKey(i)}})
	}
	return reads
}

// requireInteger returns an error unless result is a whole number.
func requireInteger(_, result json.RawMessage) error {
	if _, ok := jsontext.Integer(result); !ok {
		return errors.New("it is not a whole number of 64 bits with a sign")
	}
	return nil
}

const (
	lease = 2 * time.Second
	// leaseMargin is the end of a lease that is not judged, since systems round their clocks.
	// checker/all guesses the same margin for a file.
	leaseMargin = 100 * time.Millisecond
	holdTime    = 20 * time.Millisecond

	releaseAttempts = 4

	held      system.NoEffect = "held"       // the answer to an acquire of a lock that has a holder
	notHolder system.NoEffect = "not-holder" // the answer to a release after the end of its lease
)

// releasing returns the attempts of a release, each after holdTime. A holder that gave up at the first
// failure would block its lock for a whole lease, and so cause an outage itself.
func releasing(release gen.Op, attempts int) gen.Generator {
	return gen.Seq(gen.Sleep(holdTime), gen.Then(release, func(done gen.Op) gen.Generator {
		if done.Type != histories.Fail || done.Error == string(notHolder) || attempts == 1 {
			return nil
		}
		return releasing(release, attempts-1)
	}))
}

// leasedLocks returns the workload lock. A release names its hold by the token, so a client needs
// no state. serving is the number of nodes that serve clients, or 0 if all do.
// A hold lasts from the response to its acquire until its release, but ends at most lease - leaseMargin after the
// acquire was sent. Overlapping holds are the anomaly mutual-exclusion. Of the five locks, four are released after
// holdTime.
func leasedLocks(serving int) Workload {
	key, leaseValue := json.RawMessage(`"k0"`), histories.Encode(map[string]float64{"lease": lease.Seconds()})
	section := func(key json.RawMessage, releases bool) gen.Generator {
		return gen.Then(gen.Op{F: "acquire", Key: key, Value: leaseValue}, func(done gen.Op) gen.Generator {
			if done.Type != histories.OK || !releases {
				return nil
			}
			return releasing(gen.Op{F: "release", Key: key, Value: done.Value}, releaseAttempts)
		})
	}
	return Workload{
		Name: "lock", Doc: "acquires and releases a few locks with leases and fencing tokens; holders of the first lock release it too late",
		Requests: []system.Request{{
			F: "acquire", Doc: "takes the lock without waiting, and returns a token greater than all earlier ones of this lock; " +
				"the lock is not reentrant, and expires by itself, but not within lease seconds",
			Key: key, Value: leaseValue, Results: examples(`7`), Validate: requireInteger, Refusals: []system.NoEffect{held},
		}, {
			F: "release", Doc: "frees the lock if it is still held with the token in the value",
			Key: key, Value: json.RawMessage(`7`), Refusals: []system.NoEffect{notHolder},
		}, {
			F: "locked", Doc: "returns whether the lock is held; it only shows that the node answers",
			Key: key, Results: examples(`true`, `false`),
		}},
		Ops: func(p Params) gen.Generator {
			var sections []gen.Generator
			for i := range p.objects() {
				// The first lock is nearly always held, so that each fault meets a hold.
				sections = append(sections, section(p.nthKey(i), i > 0))
			}
			return &staleReleases{g: gen.EachThread(gen.Cycle(gen.Seq(sections...))), key: p.nthKey(0)}
		},
		Final: func(p Params, _ string) []FinalOp { return []FinalOp{{Op: gen.Op{F: "locked", Key: p.nthKey(0)}}} },
		CatchUp: func(p Params) gen.Generator {
			return inRounds(nil, func(_ struct{}, past rounds.Past) gen.Generator {
				return lastAcquires(p, p.oneClientPerNode(serving), leaseValue, past.Completions())
			}).Generator()
		},
		// Each node is asked for locks that the last acquires still hold.
		LastWrites: func(p Params) gen.Generator {
			acquire := func(i, _ int) gen.Op { return gen.Op{F: "acquire", Key: p.nthKey(i), Value: leaseValue} }
			return onlyTests(p, testSender{refusals: []system.NoEffect{held}}, func(nodes []string) []testRequest {
				return atEachNode(nodes, testsPerNode, p.objects(), acquire)
			})
		},
	}.judged(func() checker.Checker { return lock.New(lock.Options{Fenced: true, LeaseTime: lease - leaseMargin}) })
}

// lastAcquires returns the next round of final acquires, or nil in the end. A last acquire of each
// lock shows tokens that the last fault has undone, and a lease that never ends. Each lock has one of
// the first n clients for that, so no other client keeps it waiting. If that client's node answers
// not-leader or stays down, the lock passes to the next client.
func lastAcquires(p Params, n int, leaseValue json.RawMessage, finals []gen.Op) gen.Generator {
	acquired, refusals := map[string]bool{}, map[string]int{} // by key
	for _, op := range finals {
		switch {
		case op.F != "acquire":
		case op.Type == histories.OK:
			acquired[string(op.Key)] = true
		case refused(op):
			refusals[string(op.Key)]++
		}
	}
	answered := func(done gen.Op) bool { return done.Type == histories.OK || refused(done) }
	clients, open := slices.Repeat([]gen.Share{{Threads: 1}}, n), false
	for i := range p.objects() {
		key := p.nthKey(i)
		if acquired[string(key)] {
			continue
		}
		acquire := gen.Until(answered, gen.Delay(catchUpPause, gen.Repeat(gen.Of(gen.Op{F: "acquire", Key: key, Value: leaseValue}))))
		c := &clients[(i+refusals[string(key)])%n]
		c.Generator, open = gen.Seq(c.Generator, acquire), true
	}
	if !open {
		return nil
	}
	return gen.Reserve(nil, clients...)
}

// counters returns the workload counter. Its adds are positive, so that a counter which only grows
// can serve it, and lost adds cannot cancel each other.
// Each add increases one of a few counters by 1 to 5.
func counters() Workload {
	key := json.RawMessage(`"k0"`)
	lastAdd := func(key string, n int) gen.Op {
		return gen.Op{F: "add", Key: json.RawMessage(key), Value: histories.Encode(1 + n%few)}
	}
	return Workload{
		Name: "counter", Doc: "adds to a few counters, and reads them",
		Requests: []system.Request{
			{F: "add", Doc: "adds the value to the counter, which begins at 0; may return the total", Key: key, Value: json.RawMessage(`3`), OptionalResult: true},
			{F: "read", Doc: "returns the value of the counter; null counts as 0", Key: key, Results: examples(`7`, `null`), Validate: func(_, result json.RawMessage) error {
				if jsontext.Null(result) {
					return nil
				}
				return requireInteger(nil, result)
			}},
		},
		Ops: func(p Params) gen.Generator {
			var all []gen.Generator
			for i := range p.objects() {
				add := gen.Func("add", func(ctx gen.Context) any { return 1 + ctx.Rand().IntN(few) })
				all = append(all, gen.Map(func(op gen.Op) gen.Op {
					op.Key = p.nthKey(i)
					return op
				}, gen.Mix(add, gen.Repeat(gen.Once("read", nil)))))
			}
			return gen.Mix(all...)
		},
		Final:      func(p Params, _ string) []FinalOp { return p.readsOfKeys(p.objects()) },
		LastWrites: lastWrites{objects: onFirstKeys(lastAdd), opaque: true}.generator,
	}.judged(func() checker.Checker { return object.Counter(object.CounterOptions{Strict: true}) })
}

// uniqueIDs returns the workload unique-ids.
func uniqueIDs() Workload {
	// The ids that are drawn before the run are not recorded. A sequence that begins again must get beyond them.
	const idsPerNode = 24
	generate := func(p Params) gen.Op { return gen.Op{F: "generate", Key: p.nthKey(0)} }
	return Workload{
		Name: "unique-ids", Doc: "requests ids from one generator",
		Requests: []system.Request{{
			F: "generate", Doc: "asks the node for an id that the generator has never given out",
			Key: json.RawMessage(`"k0"`), Results: examples(`7`, `"a3f9"`),
		}},
		Ops:   func(p Params) gen.Generator { return gen.Repeat(gen.Of(generate(p))) },
		Final: func(p Params, _ string) []FinalOp { return []FinalOp{{Op: generate(p)}} },
		LastWrites: func(p Params) gen.Generator {
			return onlyTests(p, testSender{}, func(nodes []string) []testRequest {
				return atEachNode(nodes, idsPerNode, 1, func(_, _ int) gen.Op { return generate(p) })
			})
		},
	}.judged(classic.UniqueIDs)
}
