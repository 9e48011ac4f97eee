package run

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/corruption"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/targets/rounds"
	"github.com/torture-harness/torture/targets"
)

// A workload's final operations name only the keys with which it begins. The read-back follows
// them, and reads every other key that was written. It knows registers, which an operation names
// in Op.Key, and the keys of transactions.

// txnKeysMax is the number of keys that one transaction of the read-back reads.
const txnKeysMax = 5

// keysPerReader is the least number of keys for each of several readers at one node.
const keysPerReader = 40

// skipsMin is the number of refused keys that a reader goes past in the second round.
const skipsMin = 8

// finalReads returns, for each node that has one, the first final operation that reads a key. The
// read-back repeats it with other keys.
func (tr *Trial) finalReads() (reads []targets.FinalOp) {
	if tr.Workload.Final == nil || tr.ownWorkload() {
		return nil
	}
	readsKey := func(f targets.FinalOp) bool { return len(keysRead(f.Op, f.F)) > 0 && gen.ReadOnly(f.Op) }
	for _, node := range tr.Nodes {
		final := tr.Workload.Final(tr.params, node)
		if i := slices.IndexFunc(final, readsKey); i >= 0 {
			read := final[i]
			read.Node, read.Final = node, true
			reads = append(reads, read)
		}
	}
	return reads
}

// ownWorkload reports whether a generator program supplies the operations. Their names then say
// nothing about what they read or write.
func (tr *Trial) ownWorkload() bool { return realsystem.GeneratorOf(tr.System) != nil }

// keysRead returns the keys that op reads, as JSON. f is the name of the workload's reads.
func keysRead(op gen.Op, f string) []string {
	if kinds.Reads(f) {
		return keysOf(op, f, f, "r")
	}
	return keysOf(op, f, "read", "r")
}

// keysWritten returns the keys that op tries to change, as JSON. f is the name of the workload's reads.
func keysWritten(op gen.Op, f string) []string {
	return keysOf(op, f, "write", "cas", "delete", "add", "append", "w")
}

// keysOf returns the keys of op, or of its micro-operations, for those that have one of the names.
func keysOf(op gen.Op, f string, names ...string) (keys []string) {
	if kinds.Reads(f) && op.Key != nil && slices.Contains(names, op.F) {
		return []string{string(op.Key)}
	}
	var steps [][]json.RawMessage
	if f != "txn" || op.F != f || op.Key != nil || json.Unmarshal(op.Value, &steps) != nil {
		return nil
	}
	for _, s := range steps {
		if len(s) > 1 && slices.Contains(names, strings.Trim(string(s[0]), `"`)) {
			keys = append(keys, string(s[1]))
		}
	}
	return keys
}

// A keyAccount compares the keys that clients tried to write with those that final reads returned.
type keyAccount struct {
	f       string                         // name of the workload's reads
	written []string                       // in the order of their first writes
	read    map[string]bool                // has an entry for each written key
	denied  map[string]bool                // a final read has failed, other than at a node that a damaged file keeps down
	asked   map[histories.Process][]string // keys of each process's latest final operation
}

func newKeyAccount(f string) keyAccount {
	return keyAccount{f: f, read: map[string]bool{}, denied: map[string]bool{}, asked: map[histories.Process][]string{}}
}

// add accounts for the next event of a client.
func (a *keyAccount) add(ev gen.Op) {
	switch {
	case ev.Type == histories.Invoke && !ev.Final:
		for _, key := range keysWritten(ev, a.f) {
			if _, known := a.read[key]; !known {
				a.written, a.read[key] = append(a.written, key), false
			}
		}
	case ev.Type == histories.Invoke:
		a.asked[ev.Process] = keysRead(ev, a.f)
	case ev.Type == histories.OK:
		for _, key := range a.asked[ev.Process] {
			a.read[key] = true
		}
	case ev.Error != corruption.StaysDown:
		for _, key := range a.asked[ev.Process] {
			a.denied[key] = true
		}
	}
}

func (a *keyAccount) unread() []string {
	return slices.DeleteFunc(slices.Clone(a.written), func(key string) bool { return a.read[key] })
}

// readBackChecker returns the checker that makes a run vacuous unless a final read, named f, has
// returned each written key. If real is true, a system that serves only some keys after all faults stands still.
func readBackChecker(f string, real bool) checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		a := newKeyAccount(f)
		for i := range h.Len() {
			if h.Process(i).Client() && !catchup.IsCanary(h, i) {
				a.add(h.At(i))
			}
		}
		found := checker.Find(checker.Declaration{Name: "read-back"})
		if unread := a.unread(); len(unread) > 0 {
			report, example := found.Vacuous, unread[0]
			denied := slices.IndexFunc(unread, func(key string) bool { return a.denied[key] })
			if real && denied >= 0 && len(unread) < len(a.written) && checker.EndingOf(h).Judged {
				report, example = found.Stalled, unread[denied]
			}
			report(fmt.Sprintf("no final read succeeded for %d of %s, such as %s: a lost write would not show. Try a longer --recovery or --timeout",
				len(unread), plural.Count(len(a.written), "written key"), strings.Trim(example, `"`)))
		} else if len(a.written) > 0 {
			found.Looked("a final read of every written key")
		}
		return found.Result()
	})
}

// A readBackPlan reads the written keys that the final reads have left out. Each node that has answered a final
// read gets all of these keys.
type readBackPlan struct {
	reads    []targets.FinalOp // see Trial.finalReads
	patience time.Duration     // time for which one read is repeated
	pause    time.Duration     // time between two passes
	clients  int               // number of clients that may share many keys; 0: each node has one reader
	real     bool              // the nodes are those of a real system
}

// readBackState is the progress of a readBackPlan.
type readBackState struct {
	written keySet // keys that clients have tried to write
	unread  int    // number of keys with which the latest pass began; 0: there was none
	asked   int    // number of keys in the latest round
	skips   int    // number of refused keys that a reader of the latest round went past
}

func (tr *Trial) readBack(reads []targets.FinalOp) gen.Generator {
	p := &readBackPlan{reads: reads, patience: tr.extendedPatience(), pause: tr.Manifest.Recovery}
	if tr.System != nil {
		p.clients, p.real = tr.Manifest.Clients, true
	}
	return rounds.Plan[readBackState]{Summarize: p.summarize, Next: p.next, SameDraws: true}.Generator()
}

func (p *readBackPlan) summarize(s readBackState, events []gen.Op) readBackState {
	for _, ev := range events {
		if ev.Type == histories.Invoke && !gen.ReadOnly(ev) {
			for _, key := range keysWritten(ev, p.reads[0].F) {
				s.written = s.written.with(key)
			}
		}
	}
	return s
}

// next returns the reads of the keys that are still unread.
//
// At first a reader ends at a refusal, since a follower would refuse all keys, and each refusal takes time. While
// keys stay unread, the readers of a real system go past more and more refusals. These rounds form one pass. If the
// leader changes, all nodes may refuse some keys. So passes follow after a pause, while each one reads a key.
func (p *readBackPlan) next(s readBackState, past rounds.Past) (gen.Generator, readBackState) {
	a := newKeyAccount(p.reads[0].F)
	a.written = s.written.keys
	for _, ev := range past.Finals {
		a.add(ev)
	}
	unread := a.unread()
	var pause gen.Generator
	switch {
	case len(unread) > 0 && s.skips < s.asked && p.mayBeSharded(past):
		s.skips = 2*s.skips + skipsMin
	case len(unread) == 0 || len(unread) == s.unread:
		return nil, s
	case past.Rounds > 0:
		pause = gen.Sleep(p.pause)
		fallthrough
	default:
		s.unread = len(unread)
	}
	s.asked = len(unread)
	events := slices.Clone(past.Finals)
	slices.Reverse(events) // the latest first
	var answered []targets.FinalOp
	serves := map[string]bool{} // by node
	for _, read := range p.reads {
		latest := slices.IndexFunc(events, func(ev gen.Op) bool { return ev.Node == read.Node && ev.F == read.F })
		if latest >= 0 && read.AnsweredBy(events[latest]) {
			answered = append(answered, read)
			serves[read.Node] = events[latest].Type == histories.OK || s.skips > 0
		}
	}
	g := gen.Clients(p.readers(answered, serves, unread, s.skips))
	if pause != nil && g != nil {
		g = gen.Seq(pause, g)
	}
	return g, s
}

// mayBeSharded reports whether a real system has refused a read in the latest round, and has served one lately.
func (p *readBackPlan) mayBeSharded(past rounds.Past) bool {
	refused := func(ev gen.Op) bool {
		return ev.Type == histories.Fail && slices.ContainsFunc(p.reads, func(f targets.FinalOp) bool { return f.AnsweredBy(ev) })
	}
	servedLately := func(ev gen.Op) bool { return ev.Type == histories.OK && past.Now < ev.Time.Add(p.patience) }
	return p.real && slices.ContainsFunc(past.Latest, refused) && slices.ContainsFunc(past.Finals, servedLately)
}

// readers returns the reads of all keys at each node of reads. If the keys are many, several clients
// share them at each node that has served its latest read.
func (p *readBackPlan) readers(reads []targets.FinalOp, serves map[string]bool, keys []string, skips int) gen.Generator {
	var single []gen.Generator
	serving := 0
	for _, read := range reads {
		single = append(single, p.reader(read, keys, skips))
		if serves[read.Node] {
			serving++
		}
	}
	perNode := min(1+(p.clients-len(reads))/max(1, serving), len(keys)/keysPerReader)
	if perNode < 2 || serving == 0 {
		return gen.Any(single...)
	}
	// Each client stays at one node, since it needs a connection or a process for each.
	var clients []gen.Share
	for part := range perNode {
		for i, read := range reads {
			if serves[read.Node] {
				share := keys[part*len(keys)/perNode : (part+1)*len(keys)/perNode]
				clients = append(clients, gen.Share{Threads: 1, Generator: p.reader(read, share, skips)})
			} else if part == 0 {
				clients = append(clients, gen.Share{Threads: 1, Generator: single[i]})
			}
		}
	}
	return gen.Reserve(nil, clients...)
}

// reader returns the operations like read that read the keys one after the other. They end early
// if the node refuses more than skips of them, or has not answered one within p.patience.
func (p *readBackPlan) reader(read targets.FinalOp, keys []string, skips int) gen.Generator {
	if len(keys) == 0 {
		return nil
	}
	op, n := read.Op, 1
	if op.F == "txn" {
		n = min(len(keys), txnKeysMax)
		op.Value = json.RawMessage(`[["r",` + strings.Join(keys[:n], `,null],["r",`) + `,null]]`)
	} else {
		op.Key = json.RawMessage(keys[0])
	}
	const gap = 100 * time.Millisecond
	var attempt func(first histories.Time) gen.Generator // first: the end of the first attempt, or 0
	attempt = func(first histories.Time) gen.Generator {
		return gen.Then(op, func(done gen.Op) gen.Generator {
			switch {
			case done.Type == histories.OK:
				return p.reader(read, keys[n:], skips)
			case read.AnsweredBy(done) && skips > 0:
				return p.reader(read, keys[n:], skips-1)
			case read.AnsweredBy(done), done.Error == corruption.StaysDown, done.Error == outage.EndedByItself, first > 0 && done.Time >= first.Add(p.patience):
				return nil
			}
			return &afterPause{done.Time.Add(gap), attempt(cmp.Or(first, done.Time))}
		})
	}
	return attempt(0)
}

// afterPause is the generator g, which begins at a time. Unlike gen.Seq, it does not stay around g,
// so that a long chain of attempts does not nest.
type afterPause struct {
	at histories.Time
	g  gen.Generator
}

func (p *afterPause) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	if ctx.Time < p.at {
		return nil, p, p.at
	}
	return p.g.Op(ctx)
}

func (p *afterPause) Update(gen.Context, gen.Op) gen.Generator { return p }
