package primary

import (
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
)

// replicaKey is one key at one node, for comparing what the node served of it over time.
// If the field key is wholeLog, it stands for the node's whole log instead.
type replicaKey struct {
	node string
	key  int
}

// wholeLog stands for a node's whole log, in place of the number of a key. Keys are
// numbered from 0, and -1 means no key.
const wholeLog = -2

// version is a version of a key, or a log position, that a node served.
type version struct {
	idx int64
	by  int // index of the answer that served it
}

// served has, for each node, the newest versions that it returned to clients. The node
// must not return older versions later, unless a power loss or a cut of its log explains
// it.
type served struct {
	*check
	lives   map[string]int                // for each node, how often it may have lost data or has cut its log
	seen    map[replicaKey][]version      // versions that were served, ascending
	removed map[replicaKey]removedVersion // the newest served version that the node has cut from its log since
}

// removedVersion is a version that a node served, and the record that cut it from its log.
type removedVersion struct {
	version
	cut int
}

// floor is the newest version that a node had served when a request arrived. The answer must
// not be older.
type floor struct {
	at   replicaKey
	life int
	version
}

func newServed(p *check) *served {
	return &served{p, map[string]int{}, map[replicaKey][]version{}, map[replicaKey]removedVersion{}}
}

// newest returns the newest version that a node has served of a key or of its whole log.
// If it has served none, the result is the zero value.
func (s *served) newest(at replicaKey) (last version) {
	if all := s.seen[at]; len(all) > 0 {
		last = all[len(all)-1]
	}
	return last
}

// floor returns the newest version that a node has served so far of a key or of its whole
// log. The answer to a request that arrives now must not be older.
func (s *served) floor(at replicaKey) floor { return floor{at, s.lives[at.node], s.newest(at)} }

// answer judges answer i, by which a node serves version idx of a key or of its log. It
// reports a version that is older than f, the newest that the node had served before the
// request. It also reports one that is older than a version that the node has cut from
// its log. The parameter what names the key or the log in the message.
func (s *served) answer(i int, f floor, idx int64, what string) {
	if f.at.node == "" || s.lives[f.at.node] != f.life {
		return
	}
	if idx < f.idx {
		s.Addf("non-monotonic-read", []int{f.by, i}, "op %d: %s served version %d of %s, after version %d in op %d",
			i, f.at.node, idx, what, f.idx, f.by)
	}
	if was := s.removed[f.at]; idx < was.idx {
		s.Addf("back-at-failover", []int{was.by, was.cut, i}, "op %d: %s served version %d of %s, after version %d in op %d, which it had cut from its log in op %d",
			i, f.at.node, idx, what, was.idx, was.by, was.cut)
	}
	if idx > s.newest(f.at).idx {
		s.seen[f.at] = append(s.seen[f.at], version{idx, i})
	}
}

// recorded processes record i, after which its node may serve less: a crash or a cut of
// its log. A cut counts only if a failover explains it, and Options.MayLose permits that.
func (s *served) recorded(i int) {
	node := s.h.Process(i).String()
	switch f := s.h.F(i); {
	case s.o.MayLose && !s.ownCuts[i] && (f == "truncate" || f == "rtruncate"):
		s.cut(i, node, int64(recordreader.Again[record.PrimaryTruncate](s.reader, i).Idx))
	case s.losesServed(i):
		s.cut(i, node, 0)
		for at := range s.removed {
			if at.node == node {
				delete(s.removed, at)
			}
		}
	}
}

// cut forgets what node has served after log position idx. Answers to requests that are
// under way are not compared: the node may have sent them before the cut.
func (s *served) cut(i int, node string, idx int64) {
	s.lives[node]++
	for at, all := range s.seen {
		last := s.newest(at)
		if at.node != node || last.idx <= idx {
			continue
		}
		for len(all) > 0 && all[len(all)-1].idx > idx {
			all = all[:len(all)-1]
		}
		if at.key == wholeLog {
			all = append(all, version{idx, last.by})
		} else if last.idx > s.removed[at].idx {
			s.removed[at] = removedVersion{last, i}
		}
		s.seen[at] = all
	}
}

// losesServed reports whether record i is a crash after which the node may serve less
// than before. That needs Options.Unsynced, by which nodes serve entries that are not on
// disk yet. The crashes kill and stop do not count, since they spare the machine.
func (p *check) losesServed(i int) bool {
	if !p.o.Unsynced || p.h.F(i) != histories.CrashRecord {
		return false
	}
	kind := string(jsontext.Field(p.h.Value(i), "kind"))
	return kind != `"kill"` && kind != `"stop"`
}
