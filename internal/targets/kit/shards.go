package kit

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"sort"
	"strconv"

	"github.com/torture-harness/torture/node"
)

// Shards divides whole numbers among nodes. The numbers are keys, or hashes of keys.
// There are two kinds:
//
//   - If Slots is 0, each shard has a span of numbers.
//   - Otherwise each shard has one slot: all numbers with the same remainder modulo
//     Slots.
//
// Together the shards cover all numbers, in ascending order. Methods never change a
// Shards in place. They return a new one.
type Shards struct {
	Slots uint64 // number of slots (remainders), one for each shard; 0 if each shard has a span of numbers
	List  []Shard
}

// Shard is one of the parts into which a Shards divides the whole numbers. One node owns
// it.
type Shard struct {
	Name  string
	Place Span // numbers in the shard or, if Shards.Slots is not 0, their remainder modulo Slots
	Owner node.ID
}

// Hash returns a hash of text that never changes between versions. It is FNV-1a (Fowler,
// Noll and Vo) with the final mixing of MurmurHash3 (Appleby). Without the mixing, texts
// that differ only at their ends would have neighbouring hashes.
func Hash(text string) uint64 {
	h := uint64(14695981039346656037)
	for i := range len(text) {
		h = (h ^ uint64(text[i])) * 1099511628211
	}
	h = (h ^ h>>33) * 0xff51afd7ed558ccd
	h = (h ^ h>>33) * 0xc4ceb9fe1a85ec53
	return h ^ h>>33
}

// Ranges returns the shards s1, s2, …, which divide the numbers at the given ends. It
// assigns them to the nodes in turn. For example, Ranges(nodes, 10, 20) has the shards
// 0–9, 10–19 and 20 to the largest number.
func Ranges(nodes []node.ID, ends ...uint64) (s Shards) {
	first := uint64(0)
	for i, end := range append(ends, 0) { // 0 - 1 is the largest number
		s.List = append(s.List, Shard{fmt.Sprint("s", i+1), Span{first, end - 1}, nodes[i%len(nodes)]})
		first = end
	}
	return s
}

// Modulo divides the numbers by their remainder modulo slots. Each remainder has its own
// shard, named 0, 1, …. Modulo assigns the shards to the nodes in turn.
func Modulo(nodes []node.ID, slots int) Shards {
	s := Shards{Slots: uint64(slots)}
	for i := range s.Slots {
		s.List = append(s.List, Shard{strconv.FormatUint(i, 10), Span{i, i}, nodes[i%uint64(len(nodes))]})
	}
	return s
}

// Ring returns shards by consistent hashing (Karger et al., "Consistent Hashing and
// Random Trees", STOC 1997). Each node has several points on the ring, as in Dynamo
// (DeCandia et al., SOSP 2007, section 4.2). A point owns the numbers after the previous
// point, up to itself. The first point also owns the numbers after the last one.
func Ring(nodes []node.ID, points int) (s Shards) {
	for _, n := range nodes {
		for k := range points {
			name := fmt.Sprintf("%s/%d", n, k)
			s.List = append(s.List, Shard{name, Span{Last: Hash(name)}, n})
		}
	}
	slices.SortFunc(s.List, func(a, b Shard) int { return cmp.Compare(a.Place.Last, b.Place.Last) })
	s.List = append(s.List, Shard{"rest", Everything, s.List[0].Owner})
	for i := range s.List[1:] {
		s.List[i+1].Place.First = s.List[i].Place.Last + 1
	}
	return s
}

// Place returns the number by which s finds the shard of n. This is n itself or, if
// s.Slots is not 0, the remainder of n modulo s.Slots.
func (s Shards) Place(n uint64) uint64 {
	if s.Slots > 0 {
		return n % s.Slots
	}
	return n
}

// Of returns the shard that contains n.
func (s Shards) Of(n uint64) Shard { return s.List[s.index(n)] }

// index returns the index in List of the shard that contains n.
func (s Shards) index(n uint64) int {
	place := s.Place(n)
	return sort.Search(len(s.List)-1, func(i int) bool { return s.List[i].Place.Last >= place })
}

// Gives reports whether owner may have to hand over data to the given shard of next, when
// next replaces s. This is so if owner has any of the shard's numbers in s.
//
// With hash partitioning, a change of the number of slots (remainders) moves numbers from
// every old shard to every new one.
func (s Shards) Gives(owner node.ID, next Shards, shard Shard) bool {
	old := s.List
	if s.Slots == next.Slots {
		old = old[s.index(shard.Place.First) : s.index(shard.Place.Last)+1]
	}
	return slices.ContainsFunc(old, func(one Shard) bool { return one.Owner == owner })
}

// Told returns s in the form in which histories store it: the owner and the range of
// numbers of each shard, by the shard's name. If each shard has a remainder modulo
// s.Slots instead of a range, ranges is nil.
func (s Shards) Told() (assign map[string]node.ID, ranges map[string]Span) {
	assign, ranges = map[string]node.ID{}, map[string]Span{}
	for _, one := range s.List {
		assign[one.Name], ranges[one.Name] = one.Owner, one.Place
	}
	if s.Slots > 0 {
		return assign, nil
	}
	return assign, ranges
}

// Move returns shards in which the one that contains n belongs to another node.
func (s Shards) Move(n uint64, to node.ID) Shards {
	s.List = slices.Clone(s.List)
	s.List[s.index(n)].Owner = to
	return s
}

// Split divides the shard that contains n. The numbers from n on form a new shard with
// the given name and the same owner. Split changes nothing if a shard already begins with
// n.
func (s Shards) Split(n uint64, name string) Shards {
	i := s.index(n)
	if upper := s.List[i]; upper.Place.First < n {
		upper.Name, upper.Place.First = name, n
		s.List = slices.Insert(slices.Clone(s.List), i+1, upper)
		s.List[i].Place.Last = n - 1
	}
	return s
}

// Merge joins the shard that begins with n to the previous one, which keeps its name and
// owner. It changes nothing if no shard begins with n.
func (s Shards) Merge(n uint64) Shards {
	if i := s.index(n); i > 0 && s.List[i].Place.First == n {
		last := s.List[i].Place.Last
		s.List = slices.Delete(slices.Clone(s.List), i, i+1)
		s.List[i-1].Place.Last = last
	}
	return s
}

// Follow rebalances the shards after one node, called changed, has joined or left the
// cluster. The list nodes has the members after this change. A node that joined takes
// shards from the others until it has its share. Shards of a node that left go to the
// others. No other shard moves.
func (s Shards) Follow(nodes []node.ID, changed node.ID) Shards {
	s.List = slices.Clone(s.List)
	count := map[node.ID]int{}
	for _, s := range s.List {
		count[s.Owner]++
	}
	fair, comes := len(s.List)/len(nodes), slices.Contains(nodes, changed)
	for i := range s.List {
		from, to := s.List[i].Owner, changed
		if !comes {
			to = slices.MinFunc(nodes, func(a, b node.ID) int { return cmp.Compare(count[a], count[b]) })
		}
		if from == changed && !comes || comes && count[changed] < fair && count[from] > fair {
			count[from]--
			count[to]++
			s.List[i].Owner = to
		}
	}
	return s
}

// Found is the result of a search for keys in some of the shards. It has the keys that
// were found, and the parts of the number range that were searched. Results of several
// nodes can be merged with Add.
type Found struct {
	Slots  uint64 // number of slots (remainders) in the searched Shards; 0 if its shards are spans of numbers
	Places []Span // numbers that were searched or, if Slots is not 0, their remainders modulo Slots
	Keys   []json.RawMessage
}

// Look returns the empty result of a search in the given shards. The caller must then
// search them and add the keys.
func (s Shards) Look(in ...Shard) Found {
	f := Found{Slots: s.Slots, Keys: []json.RawMessage{}}
	for _, one := range in {
		f.Places = append(f.Places, one.Place)
	}
	f.Places = Join(f.Places)
	return f
}

// Add merges the result of another node's search, more, into f. The function number
// returns the number by which Shards assigns a key to a shard, such as the key's hash.
// There are two special cases:
//
//   - If both searches covered the number of a key, f keeps its own result for it, since the
//     key may have moved in the meantime.
//   - If the number of slots differs, Add discards f and starts again with more.
func (f *Found) Add(more Found, number func(key string) uint64) {
	if f.Slots != more.Slots {
		*f = Found{Slots: more.Slots}
	}
	for _, key := range more.Keys {
		if !f.Has(number(string(key))) {
			f.Keys = append(f.Keys, key)
		}
	}
	f.Places = Join(append(f.Places, more.Places...))
}

// Has reports whether the search included keys with the number n, by which Shards assigns
// keys to shards.
func (f *Found) Has(n uint64) bool {
	place := Shards{Slots: f.Slots}.Place(n)
	return slices.ContainsFunc(f.Places, func(s Span) bool { return s.Has(place) })
}

// Covers reports whether the search included all of s. This is a span of numbers or, if
// f.Slots is not 0, of remainders modulo f.Slots.
func (f *Found) Covers(s Span) bool {
	if f.Slots > 0 {
		s.Last = min(s.Last, f.Slots-1)
	}
	return slices.ContainsFunc(f.Places, func(p Span) bool { return p.First <= s.First && s.Last <= p.Last })
}
