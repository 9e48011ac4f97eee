package story

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/base/nodename"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
)

// victims returns the nodes that f names, sorted.
func victims(f nemesis.Fault) []string {
	all := slices.Clone(f.Targets)
	for _, l := range f.Links() {
		all = appendSome(appendSome(all, l.From), l.To)
	}
	for n, peers := range f.Params.Drop {
		all = append(append(all, n), peers...)
	}
	return sorted(all)
}

// mostCutOff returns the nodes that lose the most links in the partition f, or nil if f is no partition.
func mostCutOff(f nemesis.Fault) []string {
	lost, most := map[string]int{}, 0
	for n, peers := range f.Params.Drop {
		for _, peer := range peers {
			lost[n]++
			lost[peer]++
			most = max(most, lost[n], lost[peer])
		}
	}
	maps.DeleteFunc(lost, func(_ string, links int) bool { return links < most })
	return slices.Sorted(maps.Keys(lost))
}

func sorted(nodes []string) []string { return nodename.Sorted(nodes) }

// names returns a list of nodes. Those that stand out have their role at op i.
func (s *scene) names(nodes []string, i int) string {
	var all []string
	for _, n := range sorted(nodes) {
		r := s.roleAt(n, i)
		if !s.special(r) && len(nodes) > 1 {
			r = role{}
		}
		all = append(all, s.mentionVictim(n, r))
	}
	return cmp.Or(list(all), "a node")
}

// subject returns the nodes, followed by verb in their number.
func (s *scene) subject(nodes []string, i int, verb string) string {
	if len(nodes) > 1 {
		verb = strings.Replace(verb, "was ", "were ", 1)
	}
	return s.names(nodes, i) + " " + verb
}

// placeholder matches the words in braces of faultkind.Traits.Effect.
var placeholder = regexp.MustCompile(`\{[^{}]*\}`)

// effect returns a clause about what f does, with the roles at op i.
func (s *scene) effect(f nemesis.Fault, i int) string {
	clause := faultkind.Of(f.Kind).Effect
	if clause == "" {
		return s.subject(f.Targets, i, "was under a "+clip(string(f.Kind), 30)+" fault")
	}
	return placeholder.ReplaceAllStringFunc(clause, func(words string) string { return s.fill(words, f, i) })
}

// fill returns the text that stands for a placeholder in the clause about f. Unknown words stay as they are.
func (s *scene) fill(words string, f nemesis.Fault, i int) string {
	p := f.Params
	switch words {
	case "{victims}":
		return s.names(f.Targets, i)
	case "{victims were}":
		return strings.TrimSuffix(s.subject(f.Targets, i, "was "), " ")
	case "{to victims}":
		return s.extent(f, i, "to")
	case "{from victims}":
		return s.extent(f, i, "from")
	case "{connections}":
		if len(f.Targets) > 1 && len(f.Targets) == len(s.Services) {
			return "connections of all nodes"
		}
		return "connections " + s.extent(f, i, "of")
	case "{probability}":
		return fmt.Sprintf("%.3g %%", 100*p.Probability)
	case "{some}":
		return share(p, "", "all")
	case "{some messages}":
		return share(p, " messages", "every message")
	case "{delay}":
		return brief(time.Duration(p.Delay))
	case "{rate}":
		return fmt.Sprint(p.Rate)
	case "{operation}":
		return strings.TrimSuffix(clip(p.F, 30)+" "+strings.Trim(value(p.Value), `"`), " null")
	case "{were then reset}":
		if p.Shape == nemesis.Silent {
			return "then stayed silent"
		}
		return "were then reset"
	case "{was skewed}":
		return skew(p)
	case "{cuts}":
		return s.partition(f, i)
	case "{the disk failed}":
		return s.diskEffect(f, i)
	}
	return words
}

// extent returns the links to which f is restricted, or else its targets after the preposition.
func (s *scene) extent(f nemesis.Fault, i int, preposition string) string {
	if f.Links() != nil {
		return s.linksOf(f, i)
	}
	return preposition + " " + s.names(f.Targets, i)
}

// share returns a phrase such as "5 % of the", followed by noun. It returns whole if the fault spares nothing.
func share(p nemesis.Params, noun, whole string) string {
	if p.Probability > 0 && p.Probability < 1 {
		return fmt.Sprintf("%.3g %% of the%s", 100*p.Probability, noun)
	}
	return whole
}

// linksOf returns the links to which f is restricted, as "from n1 to n2" or "between n1 and n2".
func (s *scene) linksOf(f nemesis.Fault, i int) string {
	links := f.Params.Links
	if f.Params.From != "" {
		links = map[string][]string{f.Params.From: {f.Params.To}}
	}
	var parts []string
	for _, b := range nodename.Bundles(links) {
		switch from, to := s.names(b.From, i), s.names(b.To, i); {
		case !b.Both:
			parts = append(parts, "from "+from+" to "+to)
		case len(b.From)+len(b.To) == 2:
			parts = append(parts, "between "+from+" and "+to)
		default:
			parts = append(parts, "from "+from+" to "+to+" and back")
		}
	}
	return strings.Join(parts, ", and ")
}

func skew(p nemesis.Params) string {
	offset := brief(time.Duration(p.Offset).Abs())
	switch {
	case p.Drift > 0:
		return fmt.Sprintf("ran %.3g %% fast", 100*p.Drift)
	case p.Drift < 0:
		return fmt.Sprintf("ran %.3g %% slow", -100*p.Drift)
	case p.Period != 0:
		return "jumped back and forth by " + offset
	case p.Offset < 0:
		return "was set back by " + offset
	}
	return "was set ahead by " + offset
}

// side is a group of nodes that do not hear the same peers.
type side struct{ nodes, peers []string }

// partition returns a clause about the links that f cuts. "Cut off" means both directions. Of an
// intricate partition it tells two sides, those with nodes of the anomaly first.
func (s *scene) partition(f nemesis.Fault, i int) string {
	var sides []side
	for _, n := range sorted(slices.Collect(maps.Keys(f.Params.Drop))) {
		peers := sorted(f.Params.Drop[n])
		if j := slices.IndexFunc(sides, func(o side) bool { return slices.Equal(o.peers, peers) }); j >= 0 {
			sides[j].nodes = append(sides[j].nodes, n)
		} else if len(peers) > 0 {
			sides = append(sides, side{[]string{n}, peers})
		}
	}
	rank := func(o side) int {
		if len(sides) > 2 && slices.ContainsFunc(o.nodes, func(n string) bool { return slices.Contains(s.nodes, n) }) {
			return 0
		}
		return len(o.nodes)
	}
	slices.SortStableFunc(sides, func(a, b side) int { return cmp.Compare(rank(a), rank(b)) })
	var clauses []string
	told, note := map[[2]string]bool{}, ""
	for _, o := range sides {
		o.peers = slices.DeleteFunc(o.peers, func(peer string) bool {
			return !slices.ContainsFunc(o.nodes, func(n string) bool { return !told[[2]string{n, peer}] })
		})
		switch {
		case len(o.peers) == 0:
		case len(clauses) == 2:
			note = " (among other cuts)"
		case o.mutual(f):
			clauses = append(clauses, s.subject(o.nodes, i, "was cut off from ")+s.names(o.peers, i))
			for _, n := range o.nodes {
				for _, peer := range o.peers {
					told[[2]string{peer, n}] = true
				}
			}
		default:
			clauses = append(clauses, s.subject(o.nodes, i, "could not hear ")+s.names(o.peers, i))
			if len(sides) == 1 {
				note = " (a one-way cut)"
			}
		}
	}
	return cmp.Or(strings.Join(clauses, ", and "), "the network was partitioned") + note
}

// mutual reports whether the peers do not hear the side's nodes either.
func (o side) mutual(f nemesis.Fault) bool {
	for _, n := range o.nodes {
		if slices.ContainsFunc(o.peers, func(peer string) bool { return !f.ActsOn(n, peer) }) {
			return false
		}
	}
	return true
}
