package idempotency

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

// store is the durable store of all servers. It changes several records atomically, on
// condition that none of them has changed since the server read it. A list of all transfers,
// the ledger, belongs to it.
type store struct {
	bug       string
	retention time.Duration

	records map[string]stored // also on disk
	version int               // number of the latest batch
	ledger  kit.Log[entry]
	answers map[string]answer // to the latest commit of each attempt
	written []written         // records of keys, in the order in which they were written
}

// stored is a record in the store. A restart loses since, and counts as the time of writing:
// so the store never forgets a key too early.
type stored struct {
	versioned
	since time.Duration
}

// written is a version of a record that the store forgets after the retention time.
type written struct {
	key     string
	version int
}

// answer is the answer to a commit. The store repeats it if the message arrives again.
type answer struct {
	committed
	at time.Duration
}

const (
	keyPrefix = "key/"                 // of records that the store forgets after the retention time
	sweep     = 100 * time.Millisecond // interval at which it looks for them
)

// NewStore returns the store.
func NewStore(o node.Options) node.Node {
	return &store{bug: o.Bug, retention: o.Duration("retention"), records: map[string]stored{}, answers: map[string]answer{}}
}

func (s *store) Start(env *node.Env) {
	all := kit.Load[versioned](env, "data/")
	for _, key := range slices.Sorted(maps.Keys(all)) {
		s.set(env, key, all[key])
		s.version = max(s.version, all[key].Version)
	}
	s.ledger.Load(env)
	env.Sync() // also what a crash left unsynced, before servers learn of it
	env.After(sweep, "sweep")
}

func (s *store) Request(env *node.Env, r node.Request) { env.Fail(r, noClients) }

func (s *store) Receive(env *node.Env, from node.ID, message any) {
	switch m := message.(type) {
	case get:
		all := got{step: m.step, Life: env.Life, Entries: s.ledger.Len()}
		for _, key := range m.Keys {
			r := s.records[key]
			if r.Version > 0 {
				r.Age = env.Now - r.since
			}
			all.Records = append(all.Records, r.versioned)
		}
		if m.Ledger {
			all.Ledger = s.ledger.All()
		}
		env.Send(from, all)
	case commit:
		last, known := s.answers[m.Attempt]
		switch {
		case m.Life != env.Life:
			env.Send(from, committed{step: m.step, Reset: true})
		case !known || last.Number < m.Number:
			last = answer{s.commit(env, m), env.Now}
			s.answers[m.Attempt] = last
			fallthrough
		case last.Number == m.Number:
			env.Send(from, last.committed)
		}
	}
}

// commit makes the changes if all conditions hold.
func (s *store) commit(env *node.Env, m commit) committed {
	for _, c := range m.If {
		if s.records[c.Key].Version != c.Version {
			return committed{step: m.step}
		}
	}
	s.version++
	var changes []node.Change
	size := 0
	for _, p := range m.Puts {
		onDisk := "data/" + p.Key
		if p.Value == nil {
			delete(s.records, p.Key)
			changes = append(changes, node.Del(onDisk))
			continue
		}
		r := versioned{Value: p.Value, Version: s.version}
		s.set(env, p.Key, r)
		if strings.HasPrefix(p.Key, keyPrefix) {
			if len(m.Entries) == 0 {
				changes = append(changes, record.Note(record.TransferClaim{Key: p.Key[len(keyPrefix):]}))
			}
			size += len(p.Key) + len(node.Marshal(r))
			if s.bug == "cache-in-memory" {
				continue
			}
		}
		changes = append(changes, node.Put(onDisk, r))
	}
	for _, e := range m.Entries {
		changes = append(changes, s.ledger.Add(e), record.Note(record.TransferEffect{Key: e.Key, Bytes: size + len(node.Marshal(e))}))
	}
	env.Batch(changes...)
	env.Sync()
	return committed{step: m.step, OK: true, Version: s.version}
}

// set changes a record in memory.
func (s *store) set(env *node.Env, key string, r versioned) {
	s.records[key] = stored{r, env.Now}
	if strings.HasPrefix(key, keyPrefix) {
		s.written = append(s.written, written{key, r.Version})
	}
}

// Timer forgets the keys whose retention time has passed, and old answers.
func (s *store) Timer(env *node.Env, name string) {
	env.After(sweep, name)
	var changes []node.Change
	for len(s.written) > 0 {
		w := s.written[0]
		r := s.records[w.key]
		age := env.Now - r.since
		if r.Version == w.version {
			if age < s.retention {
				break
			}
			delete(s.records, w.key)
			changes = append(changes, node.Del("data/"+w.key), record.Note(record.TransferExpire{Key: w.key[len(keyPrefix):], Age: age}))
		}
		s.written = s.written[1:]
	}
	if len(changes) > 0 {
		env.Batch(changes...)
		env.Sync()
	}
	maps.DeleteFunc(s.answers, func(_ string, a answer) bool { return env.Now-a.at > forgetAfter })
}
