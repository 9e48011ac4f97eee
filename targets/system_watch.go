package targets

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker/object"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/targets/rounds"
	"github.com/torture-harness/torture/system"
)

const (
	watchedKeys = 3
	// allKeys is the index of the stream of watchedPrefix, which follows those of the single keys.
	allKeys       = watchedKeys
	watchedPrefix = "k"
	// compacted is the answer to a watch of changes that the system has discarded.
	compacted system.NoEffect = "compacted"
	// One in probeEvery operations of a writer is a watch from a recent revision.
	probeEvery = 10
	// The older of these revisions moves on after each rewindWrites writes of its key.
	rewindWrites = 50
	// A final watch gives up on the oldest retained change after oldestTries empty answers, which makes
	// the verdict unknown. If compactions lose that change, many runs would otherwise wait for their whole time.
	oldestTries = 15
)

// watches returns the workload watch. serving is the number of nodes that serve clients, or 0 if all do.
func watches(serving int) Workload {
	key := json.RawMessage(`"k0"`)
	start := func(p Params) watchState {
		return watchState{p: &p, cursors: make([][allKeys + 1]int64, p.oneClientPerNode(serving)), asked: make([]watchRequest, p.Clients)}
	}
	write := system.Request{
		F: "write", Doc: "sets the register to the value, and returns the revision of this change; revisions grow, and may skip numbers",
		Key: key, Value: json.RawMessage(`7`), Results: examples(`13`), Validate: requireInteger,
	}
	return Workload{
		Name: "watch", Doc: "writes a few registers, and follows their changes at every node",
		Requests: []system.Request{write, {
			F: "watch", Doc: "returns the next events of the register after a revision, as the system sent them, and waits about 200 ms for the first; " +
				"a stream can stay open for a request that begins at the greatest revision returned; progress events are optional",
			Key: key, Value: histories.Encode(watchRequest{After: 12}), Refusals: []system.NoEffect{compacted},
			Results:  examples(`[{"revision":13,"value":7},{"revision":15,"value":9},{"progress":17}]`, `[]`),
			Validate: validateEvents,
		}, readRequest},
		Variants: watchVariants(write),
		Ops: func(p Params) gen.Generator {
			if len(p.Variants) > 0 {
				return &variedWatchLoad{watchState: start(p), clients: make([]watchClient, p.Clients)}
			}
			return &watchLoad{watchState: start(p)}
		},
		Final: func(p Params, _ string) []FinalOp { return p.readsOfKeys(watchedKeys) },
		CatchUp: func(p Params) gen.Generator {
			// The reads come first, since the watches of a lost write last until the time limit.
			return rounds.After(rereads{converges: true, revisions: true}.catchUp(p), &watchCatchUp{start(p), true})
		},
		LastWrites: func(p Params) gen.Generator {
			return rounds.After(lastRegisterWrites.generator(p), &watchCatchUp{start(p), false})
		},
	}.judged(object.Watch).steady(renewed)
}

// A watchRequest is the argument of a watch. Each member but After belongs to a variant.
type watchRequest struct {
	After       int64  `json:"after"`
	Prefix      string `json:"prefix,omitempty"`
	Slow        bool   `json:"slow,omitempty"`
	Future      bool   `json:"future,omitempty"`
	ChangesOnly bool   `json:"changes-only,omitempty"`
}

// reachOf returns the greatest revision among after and the events that a watch returned. It returns
// an error if an event is neither a change nor a progress event.
func reachOf(events json.RawMessage, after int64) (reach int64, err error) {
	reach = after
	jsontext.Elements(events, func(event []byte) {
		member := "revision"
		if jsontext.Field(event, "value") == nil {
			member = "progress"
		}
		if revision, ok := jsontext.Integer(jsontext.Field(event, member)); ok {
			reach = max(reach, revision)
		} else if err == nil {
			err = fmt.Errorf(`the event %.80s has neither a whole "revision" with a "value", nor a whole "progress"`, event)
		}
	})
	return reach, err
}

// validateEvents returns an error unless the result of a watch has the events that its argument asks for.
func validateEvents(argument, events json.RawMessage) error {
	_, err := reachOf(events, 0)
	if jsontext.Field(argument, "prefix") == nil {
		return err
	}
	jsontext.Elements(events, func(event []byte) {
		isChange, hasKey := jsontext.Field(event, "value") != nil, bytes.HasPrefix(jsontext.Field(event, "key"), []byte(`"`+watchedPrefix))
		if err == nil && isChange && !hasKey {
			err = fmt.Errorf(`the event %.80s has no "key" with the prefix %q`, event, watchedPrefix)
		}
	})
	return err
}

// watchState is what the clients have learned so far. The first clients are the watchers, one at
// each node. A watcher always goes on where it has stopped, so that its streams can stay open.
type watchState struct {
	p       *Params
	keys    [allKeys + 1]acknowledged
	cursors [][allKeys + 1]int64 // by watcher and key: the revision after which the next watch begins
	asked   []watchRequest       // by client: its latest watch; of a compaction, After has the revision

	compacts bool  // a client's compaction may have taken effect
	retained int64 // the greatest revision of those compactions
	loadEnd  int64 // the greatest acknowledged revision of the main phase
}

// acknowledged has revisions of the acknowledged changes of a key. Without variants, watches begin only
// at revisions that the system has named, since it may have discarded older ones.
type acknowledged struct {
	writes                 int
	first, older, greatest int64
}

// after returns the state after an event of a client.
func (s watchState) after(ev gen.Op) watchState {
	if !ev.Process.Client() {
		return s
	}
	client := s.clientOf(ev.Process)
	switch {
	case ev.Type == histories.Invoke && ev.F == "watch":
		s.asked = slices.Clone(s.asked)
		s.asked[client], _ = histories.Decode[watchRequest](ev)
	case ev.Type == histories.Invoke && ev.F == compactBefore:
		s.asked = slices.Clone(s.asked)
		s.asked[client].After, _ = jsontext.Integer(ev.Value)
	case ev.F == compactBefore && ev.Type != histories.Fail:
		s.compacts, s.retained = true, max(s.retained, s.asked[client].After)
	case ev.Type != histories.OK && ev.Error != string(compacted), s.indexOf(ev.Key) < 0:
	case ev.Type == histories.OK && (ev.F == "write" || ev.F == "delete"):
		revision, _ := jsontext.Integer(ev.Value)
		s.acknowledge(s.indexOf(ev.Key), revision)
		s.acknowledge(allKeys, revision)
		if !ev.Final {
			s.loadEnd = max(s.loadEnd, revision)
		}
	case ev.F == "watch" && client < len(s.cursors) && !s.asked[client].Future:
		k := s.indexOf(ev.Key)
		s.cursors = slices.Clone(s.cursors)
		s.cursors[client][k] = s.resumption(k, s.cursors[client][k], ev)
	}
	return s
}

func (s *watchState) acknowledge(k int, revision int64) {
	key := &s.keys[k]
	if key.writes == 0 {
		key.first, key.greatest, s.cursors = revision, revision, slices.Clone(s.cursors)
		for i := range s.cursors {
			s.cursors[i][k] = revision
		}
	}
	if key.writes%rewindWrites == 0 {
		key.older = revision
	}
	key.writes, key.greatest = key.writes+1, max(key.greatest, revision)
}

// resumption returns the next cursor of the key k, after a watch that succeeded or was refused as compacted.
// After such a refusal, the watcher resumes at the oldest retained change if a client's compaction has overtaken
// it. Otherwise it skips to the key's latest acknowledged write.
func (s watchState) resumption(k int, cursor int64, done gen.Op) int64 {
	switch {
	case done.Type == histories.OK:
		reach, _ := reachOf(done.Value, cursor)
		return reach
	case s.earliest(cursor) > cursor:
		return s.earliest(cursor)
	}
	return max(cursor, s.keys[k].greatest)
}

// earliest returns the least revision from after on that the clients' compactions allow a watch to name.
func (s watchState) earliest(after int64) int64 {
	if s.compacts {
		return max(after, s.retained-1)
	}
	return after
}

// streams returns the number of streams that each watcher follows.
func (s watchState) streams() int {
	if s.p.has(variant.PrefixWatches) {
		return allKeys + 1
	}
	return watchedKeys
}

// enoughWriters reports whether the watchers need not write.
func (s watchState) enoughWriters() bool { return s.p.Clients >= 2*len(s.cursors) }

func (s watchState) indexOf(key json.RawMessage) int {
	if key == nil {
		return allKeys
	}
	for k := range watchedKeys {
		if string(key) == string(s.p.nthKey(k)) {
			return k
		}
	}
	return -1
}

// clientOf returns the number of the client that runs a process. It stays when the process changes.
func (s watchState) clientOf(p histories.Process) int { return int(p) % s.p.Clients }

func (s watchState) watch(k int, after int64) gen.Op {
	return s.request(k, watchRequest{After: after})
}

// request returns the watch r of the key k, or of allKeys.
func (s watchState) request(k int, r watchRequest) gen.Op {
	r.ChangesOnly = s.p.has(variant.ChangesOnly)
	if k == allKeys {
		r.Prefix = watchedPrefix
		return gen.Op{F: "watch", Value: histories.Encode(r)}
	}
	return gen.Op{F: "watch", Key: s.p.nthKey(k), Value: histories.Encode(r)}
}

// watchLoad generates the operations of the main phase. The clients that are no watchers write, and
// sometimes begin a watch at a recent revision, which a lagging node may not have yet.
type watchLoad struct {
	watchState
	n uint64 // operations so far
}

func (w *watchLoad) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	ctx = ctx.At(w.n)
	process, free := ctx.SomeFree()
	if !free {
		return nil, w, 0
	}
	r := ctx.Rand()
	k, client := r.IntN(watchedKeys), w.clientOf(process)
	op := gen.Op{F: "write", Key: w.p.nthKey(k), Value: histories.Encode(w.n + 1)}
	isWatcher := client < len(w.cursors)
	watchesNow := isWatcher && (w.enoughWriters() || r.IntN(2) == 0)
	switch key := w.keys[k]; {
	case watchesNow && key.writes == 0: // there is no revision at which to begin
		op.F, op.Value = "read", nil
	case watchesNow:
		op = w.watch(k, w.cursors[client][k])
	case !isWatcher && key.writes > 0 && r.IntN(probeEvery) == 0:
		op = w.watch(k, []int64{key.older, key.greatest}[r.IntN(2)])
	}
	return ctx.FillFor(op, process), &watchLoad{w.watchState, w.n + 1}, 0
}

func (w *watchLoad) Update(_ gen.Context, ev gen.Op) gen.Generator {
	if ev.Type == histories.Invoke {
		return w
	}
	return &watchLoad{w.after(ev), w.n}
}

// watchCatchUp generates the final watches. Each watcher follows its stream of each key up to the
// last acknowledged write, which a stream that hangs never reaches.
type watchCatchUp struct {
	watchState
	rewinds bool // each watcher then watches the key again from the start, which shows changes that its node has lost meanwhile
}

func (w *watchCatchUp) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	var watchers []gen.Share
	for _, cursors := range w.cursors {
		var streams []gen.Generator
		for k, key := range w.keys[:w.streams()] {
			if key.writes > 0 && w.rewinds {
				streams = append(streams, w.follow(k, cursors[k], 0), w.follow(k, w.earliest(key.first), 0))
			} else if key.writes > 0 && cursors[k] < key.greatest {
				streams = append(streams, w.follow(k, cursors[k], 0))
			}
		}
		watchers = append(watchers, gen.Share{Threads: 1, Generator: gen.Seq(streams...)})
	}
	return gen.Ask(gen.Reserve(nil, watchers...), ctx)
}

func (w *watchCatchUp) Update(_ gen.Context, ev gen.Op) gen.Generator {
	return &watchCatchUp{w.after(ev), w.rewinds}
}

// follow returns watches of the key k from a revision on. They end at the last acknowledged write,
// or when the node refuses. empty is the number of answers so far that did not get beyond after.
//
// A compaction may have overtaken the cursor of an idle key. The watches of the last writes then resume at the end of the load.
func (s watchState) follow(k int, after int64, empty int) gen.Generator {
	awaitsOnlyOldest := s.compacts && after+1 == s.retained && s.keys[k].greatest == s.retained
	if awaitsOnlyOldest && empty == oldestTries {
		return nil
	}
	return gen.Then(s.watch(k, after), func(done gen.Op) gen.Generator {
		reach := after
		if done.Type == histories.OK {
			reach, _ = reachOf(done.Value, after)
		}
		overtaken := done.Type == histories.Fail && done.Error == string(compacted)
		switch {
		case overtaken && after < s.loadEnd && s.loadEnd < s.keys[k].greatest:
			return s.follow(k, s.loadEnd, 0)
		case refused(done), overtaken, done.Type == histories.OK && reach >= s.keys[k].greatest:
			return nil
		case reach > after:
			return s.follow(k, reach, 0)
		case done.Type == histories.OK:
			return gen.Seq(gen.Sleep(catchUpPause), s.follow(k, after, empty+1))
		}
		return gen.Seq(gen.Sleep(catchUpPause), s.follow(k, after, empty))
	})
}
