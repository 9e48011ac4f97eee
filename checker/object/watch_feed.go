package object

import (
	"sort"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
)

// A change is a write or a delete of a key, with its revision.
type change struct {
	key      *watchedKey
	revision int64
	value    string // JSON, or the result of deleteID
}

// A sighting is a change with the first completion that shows it: a write, a delete or a watch.
type sighting struct {
	change
	op int
}

// A trail has the sightings of all changes that a call explains.
type trail struct {
	ops        []int      // of the sightings, ascending
	greatest   []sighting // for each of ops, the sighting with the greatest revision so far
	byRevision map[int64]sighting
}

func (t *trail) add(s sighting) {
	if t.byRevision == nil {
		t.byRevision = map[int64]sighting{}
	}
	if _, taken := t.byRevision[s.revision]; !taken {
		t.byRevision[s.revision] = s
	}
	greatest := s
	if n := len(t.greatest); n > 0 && t.greatest[n-1].revision >= s.revision {
		greatest = t.greatest[n-1]
	}
	t.ops, t.greatest = append(t.ops, s.op), append(t.greatest, greatest)
}

// greatestBefore returns the change with the greatest revision among those sighted before an op.
func (t *trail) greatestBefore(op int) (s sighting, ok bool) {
	n := sort.SearchInts(t.ops, op+1)
	if n == 0 {
		return s, false
	}
	return t.greatest[n-1], true
}

// A feed has the calls on the keys that share a sequence of revisions: one key, or all of them.
type feed struct {
	*witness.Findings
	trail
	h           histories.History
	keys        []*watchedKey
	sharedBy    int          // the op which implies that all keys share the sequence; -1: there is none
	answers     []feedAnswer // successful writes, deletes and watches, in the order of their ends
	watches     []watchCall  // in the order of their invocations
	compactions []compaction
	sighted     map[change]bool
}

// A watchedKey has the calls on one key.
type watchedKey struct {
	trail
	deletes
	feed        *feed
	text        string                    // JSON
	firstUpdate int                       // the op of a write or a delete; -1: there is none
	writes      map[string]histories.Span // by value; deletes by deleteID
	reads       []histories.Span          // successful final reads
	finals      map[string]finalWatch     // by node
	refusals    map[string][]refusedWatch // by node: those since its last watch that returned a change

	acknowledged        int                 // number of successful writes and deletes
	last                sighting            // the one of these with the greatest revision
	revisions           []int64             // of all known changes, sorted
	byValue             map[string]sighting // with the greatest revision, if a write has several
	revived, unexpected map[string]bool     // values that have been reported as such
	watched             map[string]bool     // values that a watch returned
}

func (d *feed) addKey(text []byte) *watchedKey {
	k := &watchedKey{
		feed: d, text: string(text), firstUpdate: -1, deletes: deletes{deletedAt: map[int64]histories.Span{}},
		writes: map[string]histories.Span{}, finals: map[string]finalWatch{}, refusals: map[string][]refusedWatch{},
		byValue: map[string]sighting{}, revived: map[string]bool{}, unexpected: map[string]bool{}, watched: map[string]bool{},
	}
	d.keys = append(d.keys, k)
	return k
}

func (k *watchedKey) name() string { return display.Name(k.text) }
