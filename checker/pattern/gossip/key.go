package gossip

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/causal"
)

// A key has everything that the history shows about one key: updates, answers to clients,
// and states that replicas recorded.
type key struct {
	id             int32
	name           string
	logs           []log            // by replica: the versions of the key that it accepted
	writesOf       map[string][]int // by written value: the invocations of its writes that did not fail
	recorded       map[string]bool  // the values in records of its updates
	lastUpdate     int              // index of the last op that records or acknowledges an update, or -1
	unknownOutcome bool             // the outcome of some update is unknown
	missingDots    bool             // some update may have a dot that no op names

	replicas     []*replicaState // by replica: the states of the key that it recorded
	answers      []*answer
	unknownReads map[int32]int // by coordinator: the invocation of its first read with unknown result
	collected    effect        // combined effect of all deletes that some replica garbage-collected
	finals       []view        // the final-state records, one of each replica
}

// A versionSet is a set of versions of one key. It has the versions of each replica up to
// some number, and single further ones. The method gossip.normalize returns equal sets in
// the same form, so that their fields can be compared.
type versionSet struct {
	prefix []int64      // by replica: all its versions up to this number are in the set
	extra  []causal.Dot // further versions, sorted
}

// has reports whether version d is in the set.
func (k versionSet) has(d causal.Dot) bool {
	if d.N <= causal.Entry(k.prefix, int(d.Replica)) {
		return true
	}
	_, has := slices.BinarySearchFunc(k.extra, d, causal.Dot.Compare)
	return has
}

// and returns the union of both sets.
func (k versionSet) and(o versionSet) versionSet {
	k.prefix = causal.Union(k.prefix, o.prefix)
	return k.with(o.extra)
}

// with returns the set with further versions, which dots identifies.
func (k versionSet) with(dots []causal.Dot) versionSet {
	for _, d := range dots {
		if !k.has(d) {
			i, _ := slices.BinarySearchFunc(k.extra, d, causal.Dot.Compare)
			k.extra = slices.Insert(slices.Clone(k.extra), i, d)
		}
	}
	return k
}

// normalize returns the versions of the key k that a replica knew. Its knowledge is given
// in two parts. The argument vector has the number of known updates of each replica, over
// all keys, and normalize changes it in place. The argument dots identifies single
// versions.
//
// The result incomplete is true if the history does not show one of the updates, or if
// one of dots belongs to another key. For vector, only the newest update of each replica
// is looked up.
func (g *gossip) normalize(k *key, vector []int64, dots []causal.Dot) (set versionSet, incomplete bool) {
	for replica, n := range vector {
		if n == 0 {
			continue
		}
		incomplete = incomplete || g.versions.of(causal.Dot{Replica: int32(replica), N: n}) == nil
		vector[replica] = 0
		if log := causal.Entry(k.logs, replica); log.upTo(n) > 0 {
			vector[replica] = log.versions[log.upTo(n)-1].N
			set.prefix = vector[:replica+1]
		}
	}
	for _, d := range slices.Compact(slices.SortedFunc(slices.Values(dots), causal.Dot.Compare)) {
		v := g.versions.of(d)
		incomplete = incomplete || v == nil || v.key != k
		if set.has(d) {
			continue
		}
		set.extra = append(set.extra, d)
		if v != nil && v.key == k { // d follows directly on the prefix, and extends it
			log := k.logs[d.Replica]
			if log.versions[log.upTo(causal.Entry(set.prefix, int(d.Replica)))] == v {
				set.extra = set.extra[:len(set.extra)-1]
				set.prefix = causal.Union(set.prefix, d.Vector())
			}
		}
	}
	return set, incomplete
}

// forgotten returns a version that a replica has forgotten, and whether there is one. The
// replica once knew the versions in the argument before, and later those in the argument
// now. Versions in collected do not count, as the replica has garbage-collected them.
func (g *gossip) forgotten(k *key, before, now versionSet, collected map[causal.Dot]bool) (d causal.Dot, is bool) {
	lacks := func(d causal.Dot) bool {
		v := g.versions.of(d)
		return v != nil && v.key == k && !now.has(d) && !collected[d]
	}
	for replica, n := range before.prefix {
		for _, v := range k.logs[replica].between(causal.Entry(now.prefix, replica), n) {
			if lacks(v.Dot) {
				return v.Dot, true
			}
		}
	}
	if i := slices.IndexFunc(before.extra, lacks); i >= 0 {
		return before.extra[i], true
	}
	return causal.Dot{}, false
}

// effectOf returns the combined effect of a set of versions of k: which versions they
// replace.
func (g *gossip) effectOf(k *key, known versionSet) (s effect) {
	for replica, n := range known.prefix {
		if n > 0 {
			s = s.and(k.logs[replica].effects[k.logs[replica].upTo(n)-1])
		}
	}
	for _, d := range known.extra {
		if v := g.versions.of(d); v != nil && v.key == k {
			s = s.and(v.effect())
		}
	}
	return s
}
