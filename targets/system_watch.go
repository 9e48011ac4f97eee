package targets

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker/object"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/jsontext"
	"github.com/torture-harness/torture/system"
)

const (
	watchedKeys = 3
	// compacted is the answer to a watch of changes that the system has discarded.
	compacted system.NoEffect = "compacted"
	// One in probeEvery operations of a writer is a watch from a recent revision.
	probeEvery = 10
	// The older of these revisions moves on after each rewindWrites writes of its key.
	rewindWrites = 50
)

// watches returns the workload watch. serving is the number of nodes that serve clients, or 0 if all do.
func watches(serving int) Workload {
	key := json.RawMessage(`"k0"`)
	start := func(p Params) watchState {
		return watchState{p: &p, cursors: make([][watchedKeys]int64, p.oneClientPerNode(serving))}
	}
	return Workload{
		Name: "watch", Doc: "writes a few registers, and follows their changes at every node",
		Requests: []system.Request{{
			F: "write", Doc: "sets the register to the value, and returns the revision of this change; revisions grow, and may skip numbers",
			Key: key, Value: json.RawMessage(`7`), Results: examples(`13`), Validate: requireInteger,
		}, {
			F: "watch", Doc: "returns the next events of the register after a revision, as the system sent them, and waits about 200 ms for the first; " +
				"a stream can stay open for a request that begins at the greatest revision returned; progress events are optional",
			Key: key, Value: watchAfter(12), Refusals: []system.NoEffect{compacted},
			Results: examples(`[{"revision":13,"value":7},{"revision":15,"value":9},{"progress":17}]`, `[]`),
			Validate: func(_, result json.RawMessage) error {
				_, err := reachOf(result, 0)
				return err
			},
		}, readRequest},
		Ops:     func(p Params) gen.Generator { return &watchLoad{watchState: start(p)} },
		Final:   func(p Params, _ string) []FinalOp { return p.readsOfKeys(watchedKeys) },
		CatchUp: func(p Params) gen.Generator { return &watchCatchUp{start(p)} },
	}.judged(object.Watch)
}

func watchAfter(revision int64) json.RawMessage { return fmt.Appendf(nil, `{"after":%d}`, revision) }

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

// watchState is what the clients have learned so far. The first clients are the watchers, one at
// each node. A watcher always goes on where it has stopped, so that its streams can stay open.
type watchState struct {
	p       *Params
	keys    [watchedKeys]acknowledged
	cursors [][watchedKeys]int64 // by watcher and key: the revision after which the next watch begins
}

// acknowledged has revisions of the acknowledged writes of a key. Watches begin only at revisions
// that the system has named, since it may have discarded older ones.
type acknowledged struct {
	writes                 int
	first, older, greatest int64
}

// after returns the state after an event of a client.
func (s watchState) after(ev gen.Op) watchState {
	if ev.Type != histories.OK && ev.Error != string(compacted) {
		return s
	}
	k, client := s.indexOf(ev.Key), s.clientOf(ev.Process)
	if k < 0 {
		return s
	}
	switch key := &s.keys[k]; {
	case ev.F == "write" && ev.Type == histories.OK:
		revision, _ := jsontext.Integer(ev.Value)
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
	case ev.F == "watch" && client < len(s.cursors):
		cursor := max(s.cursors[client][k], key.greatest) // after a compaction
		if ev.Type == histories.OK {
			cursor, _ = reachOf(ev.Value, s.cursors[client][k])
		}
		s.cursors = slices.Clone(s.cursors)
		s.cursors[client][k] = cursor
	}
	return s
}

func (s watchState) indexOf(key json.RawMessage) int {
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
	return gen.Op{F: "watch", Key: s.p.nthKey(k), Value: watchAfter(after)}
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
	isWatcher, enoughWriters := client < len(w.cursors), w.p.Clients >= 2*len(w.cursors)
	watchesNow := isWatcher && (enoughWriters || r.IntN(2) == 0)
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
// last acknowledged write, which a stream that hangs never reaches. It then watches the key again
// from the start, which shows changes that its node has lost meanwhile.
type watchCatchUp struct{ watchState }

func (w *watchCatchUp) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	var watchers []gen.Share
	for _, cursors := range w.cursors {
		var streams []gen.Generator
		for k, key := range w.keys {
			if key.writes > 0 {
				streams = append(streams, w.follow(k, cursors[k]), w.follow(k, key.first))
			}
		}
		watchers = append(watchers, gen.Share{Threads: 1, Generator: gen.Seq(streams...)})
	}
	return gen.Ask(gen.Reserve(nil, watchers...), ctx)
}

func (w *watchCatchUp) Update(_ gen.Context, ev gen.Op) gen.Generator {
	return &watchCatchUp{w.after(ev)}
}

// follow returns watches of the key k from a revision on. They end at the last acknowledged write,
// or when the node refuses.
func (s watchState) follow(k int, after int64) gen.Generator {
	return gen.Then(s.watch(k, after), func(done gen.Op) gen.Generator {
		reach := after
		if done.Type == histories.OK {
			reach, _ = reachOf(done.Value, after)
		}
		switch {
		case refused(done), done.Type == histories.Fail && done.Error == string(compacted), done.Type == histories.OK && reach >= s.keys[k].greatest:
			return nil
		case reach > after:
			return s.follow(k, reach)
		}
		return gen.Seq(gen.Sleep(catchUpPause), s.follow(k, after))
	})
}
