package idempotent

import (
	"maps"
	"slices"
)

// A Tally compares the latest reads of one account with all that is known of its effects. The final
// reads go on until nothing is missing from it, and a run is valid only then.
type Tally struct {
	keys    set            // of the effects that were acknowledged or listed
	ids     set            // of the same effects
	arrived set            // ids that any read has found downstream
	listed  map[string]set // keys in the latest listing, by node; the sets are never modified
	latest  set            // ids in the latest read downstream; nil: there is none; never modified
}

type set map[string]bool

// without returns the elements of s that other lacks, in order.
func (s set) without(other set) (rest []string) {
	for element := range s {
		if !other[element] {
			rest = append(rest, element)
		}
	}
	slices.Sort(rest)
	return rest
}

// NewTally returns the Tally of an account without effects and reads.
func NewTally() *Tally {
	return &Tally{keys: set{}, ids: set{}, arrived: set{}, listed: map[string]set{}}
}

// Clone returns a Tally that can be changed independently of t.
func (t *Tally) Clone() *Tally {
	return &Tally{maps.Clone(t.keys), maps.Clone(t.ids), maps.Clone(t.arrived), maps.Clone(t.listed), t.latest}
}

// Acknowledge adds the effect of a successful attempt.
func (t *Tally) Acknowledge(e Effect) { t.keys[e.Key], t.ids[e.ID] = true, true }

// List adds a node's result of Effects, and reports whether it has an effect that the node's previous one lacked.
func (t *Tally) List(node string, effects []Effect) (grew bool) {
	keys := set{}
	for _, e := range effects {
		t.Acknowledge(e)
		keys[e.Key], grew = true, grew || !t.listed[node][e.Key]
	}
	t.listed[node] = keys
	return grew
}

// Deliver adds a result of Downstream, and reports whether it has an id that no earlier one had.
func (t *Tally) Deliver(ids []string) (grew bool) {
	t.latest = set{}
	for _, id := range ids {
		grew = grew || !t.arrived[id]
		t.latest[id], t.arrived[id] = true, true
	}
	return grew
}

// Outdate demands new reads, as is necessary after an attempt. The effects stay known.
func (t *Tally) Outdate() { t.listed, t.latest = map[string]set{}, nil }

// Readers returns the nodes that have an up-to-date listing, in order.
func (t *Tally) Readers() []string { return slices.Sorted(maps.Keys(t.listed)) }

// Unlisted returns the keys of the known effects that the node's latest listing lacks. read is false without a listing.
func (t *Tally) Unlisted(node string) (keys []string, read bool) {
	return t.keys.without(t.listed[node]), t.listed[node] != nil
}

// Undelivered returns the ids of the known effects that the latest read downstream lacks. read is false without such a read.
func (t *Tally) Undelivered() (ids []string, read bool) {
	return t.ids.without(t.latest), t.latest != nil
}

// Strays returns the ids that were found downstream, and belong to no known effect. An attempt of
// unknown outcome causes one if it takes effect between a listing and a read downstream.
func (t *Tally) Strays() []string { return t.arrived.without(t.ids) }
