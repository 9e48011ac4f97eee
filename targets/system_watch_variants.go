package targets

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
)

const (
	// absent is the answer to a delete that made no change.
	absent        system.NoEffect = "absent"
	compactBefore string          = variant.CompactBefore

	// A watcher begins at most one request in watchGap, and a writer rests for failureGap after a
	// failure. All writers together begin one watch in probeGap. The remaining rate goes to changes.
	watchGap   = 50 * time.Millisecond
	failureGap = 100 * time.Millisecond
	probeGap   = 300 * time.Millisecond

	// slowTurn is the time for which a watcher is slow. Then the next one is.
	slowTurn = 4 * time.Second
	// One in futureEvery requests of a watcher begins farAhead of the first revision. A writer's
	// watch begins up to nearAhead of the latest one.
	futureEvery         = 8
	farAhead, nearAhead = 1_000_000_000, 8
)

// watchVariants returns the variants of the workload watch.
func watchVariants(write system.Request) map[string][]system.Request {
	key := write.Key
	watch := func(key json.RawMessage, r watchRequest, result, doc string) []system.Request {
		return []system.Request{{F: "watch", Doc: doc, Key: key, Value: histories.Encode(r), Results: examples(result), Refusals: []system.NoEffect{compacted}}}
	}
	const change = `[{"revision":13,"value":7}]`
	return map[string][]system.Request{
		variant.LargeValues: largeValues(write, largeValue),
		variant.Deletes: {{
			F: "delete", Doc: "removes the register, and returns the revision of this change; its event has the value null",
			Key: key, Results: examples(`14`), Validate: requireInteger, Refusals: []system.NoEffect{absent},
		}},
		variant.Compactions: {{
			F: compactBefore, Doc: "discards the changes of all keys before the revision, and keeps the one at the revision",
			Value: json.RawMessage(`14`),
		}},
		variant.PrefixWatches: watch(nil, watchRequest{After: 12, Prefix: watchedPrefix}, `[{"key":"k2","revision":13,"value":7}]`,
			"follows all keys with the prefix in one stream; each change names its key"),
		variant.SlowWatchers: watch(key, watchRequest{After: 12, Slow: true}, change,
			"lasts about 200 ms, and takes less from the stream than the system sends, so that the system's buffers fill"),
		variant.FutureWatches: watch(key, watchRequest{After: 5000, Future: true}, `[]`,
			"begins after a revision that may not exist yet, in a second stream of the key"),
		variant.ChangesOnly: watch(key, watchRequest{After: 12, ChangesOnly: true}, change,
			"does not ask the system for a progress event"),
	}
}

// variedWatchLoad replaces watchLoad in a run with variants. Its clients have the same roles, but
// rest between some requests.
type variedWatchLoad struct {
	watchState
	n         uint64 // operations so far
	clients   []watchClient
	nextProbe histories.Time
	round     compactionRound
}

type watchClient struct {
	restsUntil histories.Time

	// See compactionRound.
	failing   bool // no update of it has been answered since its last failure
	witness   bool // it is its node's first writer, and was not failing at the latest compaction
	owesWatch bool
}

func (w *variedWatchLoad) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	ctx = ctx.At(w.n)
	r, wake := ctx.At(0).Rand(), histories.Time(0)
	for process, free := ctx.SomeFree(); free; process, free = ctx.SomeFree() {
		client := w.clientOf(process)
		op, due := w.opOf(client, ctx.Time, r)
		due = max(due, w.clients[client].restsUntil)
		if due <= ctx.Time {
			next := *w
			next.n++
			return ctx.FillFor(op, process), &next, 0
		}
		if wake == 0 || due < wake {
			wake = due
		}
		ctx = ctx.After(gen.Op{Process: process, Type: histories.Invoke}) // so that SomeFree returns another one
	}
	return nil, w, wake
}

// opOf returns the next operation of a client, and the earliest time for it.
func (w *variedWatchLoad) opOf(client int, now histories.Time, r *rand.Rand) (gen.Op, histories.Time) {
	k, isWatcher := r.IntN(w.streams()), client < len(w.cursors)
	switch {
	case isWatcher && (w.enoughWriters() || r.IntN(2) == 0):
		return w.watcherOp(client, k, now, r), now
	case isWatcher:
	case w.clients[client].owesWatch:
		if w.round.changes > 0 && r.IntN(2) == 0 { // only a later change can show a gap
			return w.watchOfOldest(), now
		}
	case now >= w.nextProbe && w.keys[k].writes > 0 && r.IntN(2) == 0:
		return w.probe(k, r), now
	}
	return w.update(r), w.round.nextTurn
}

func (w *variedWatchLoad) watcherOp(watcher, k int, now histories.Time, r *rand.Rand) gen.Op {
	widest := w.streams() - 1
	hasSlowTurn := int(now.Duration()/slowTurn)%max(2, len(w.cursors)) == watcher
	switch {
	case w.keys[k].writes == 0 || w.keys[widest].writes == 0: // there is no revision at which to begin
		return gen.Op{F: "read", Key: w.p.nthKey(k % watchedKeys)}
	case w.p.has(variant.FutureWatches) && r.IntN(futureEvery) == 0:
		return w.request(widest, watchRequest{After: w.keys[widest].first + farAhead, Future: true})
	case w.p.has(variant.SlowWatchers) && hasSlowTurn:
		return w.request(widest, watchRequest{After: w.cursors[watcher][widest], Slow: true})
	}
	return w.watch(k, w.cursors[watcher][k])
}

// probe returns a writer's watch of the stream k, which begins shortly before or after the latest revision.
func (w *variedWatchLoad) probe(k int, r *rand.Rand) gen.Op {
	key := w.keys[k]
	if w.p.has(variant.FutureWatches) && r.IntN(3) == 0 {
		return w.request(k, watchRequest{After: key.greatest + 1 + r.Int64N(nearAhead), Future: true})
	}
	return w.watch(k, []int64{key.older, key.greatest}[r.IntN(2)])
}

// update returns a write, a delete or a compaction.
func (w *variedWatchLoad) update(r *rand.Rand) gen.Op {
	if op, due := w.endOfRound(); due {
		return op
	}
	key := w.p.nthKey(w.round.drawKey(r))
	if w.p.has(variant.Deletes) && r.IntN(5) == 0 {
		return gen.Op{F: "delete", Key: key}
	}
	return gen.Op{F: "write", Key: key, Value: histories.Encode(w.n + 1)}
}

func (w *variedWatchLoad) Update(_ gen.Context, ev gen.Op) gen.Generator {
	next, client := *w, w.clientOf(ev.Process)
	next.watchState, next.clients = w.after(ev), slices.Clone(w.clients)
	switch invoked := ev.Type == histories.Invoke; {
	case invoked && client < len(w.cursors) && gen.ReadOnly(ev):
		next.clients[client].restsUntil = ev.Time.Add(watchGap)
	case invoked && ev.F == "watch":
		next.nextProbe = ev.Time.Add(probeGap)
	case !invoked && !served(ev):
		next.clients[client].restsUntil = ev.Time.Add(failureGap)
	}
	if w.p.has(variant.Compactions) {
		next.advanceRound(ev)
	}
	return &next
}

// served reports whether a completion of the workload watch is the answer of a working node.
func served(done gen.Op) bool {
	return done.Type == histories.OK || done.Error == string(absent) || done.Error == string(compacted)
}
