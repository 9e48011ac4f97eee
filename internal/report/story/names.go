package story

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/record"
)

// name returns the words for an id such as n1.2.7: if possible, the request that it stands for.
func (s *scene) name(id string) string {
	noun := s.protocol.noun
	switch _, term, opens := strings.Cut(id, ".term"); {
	case noun == "":
		return id
	case noun == "transaction":
		return s.alias(noun, "T", id)
	case opens:
		return "the opening entry of term " + clip(term, 20)
	case id == "noop" || id == "skipped":
		return "an empty entry (“" + id + "”)"
	case s.labels == nil:
		s.labels = s.requestsByID()
	}
	return cmp.Or(s.labels[id], noun+" "+clip(id, 40))
}

// requestsByID returns the first request that each id of a log entry, message or update stands for.
// Equal updates are numbered. A reused dot stands for no request.
func (s *scene) requestsByID() map[string]string {
	all, dots := map[string]string{}, map[string][]string{}
	note := func(id string, known bool, f string, key, value json.RawMessage) {
		if known && all[id] == "" {
			all[id] = quoteRequest(f, key, value)
		}
	}
	for i := range s.h.Len() {
		if s.protocol.idField == "op" && s.h.Type(i) == histories.OK && !s.reads(i) && all[s.field(i, "op")] == "" && s.field(i, "op") != "" {
			all[s.field(i, "op")] = s.request(i)
		}
	}
	for i, r := range records[record.Record](s, histories.Never) {
		switch r := r.(type) {
		case record.Broadcast:
			note(r.ID, !null(r.Value), "broadcast", nil, r.Value)
		case record.ChainAppend:
			note(r.Op, r.F == "write", r.F, r.Key, r.Value)
		case record.PrimaryAppend:
			key, value, ok := r.Does.Write()
			note(r.Op, ok, "write", key, value)
		case record.RaftApply:
			key, value, ok := r.Does.Write()
			note(r.Op, ok, "write", key, value)
		case record.GossipUpdate, record.CRDTUpdate:
			u := s.update(i)
			if id := dotName(u.Dot); i <= s.end() && all[id] != "" {
				all[id] = "update " + id
			} else if i <= s.end() {
				note(id, true, u.F, u.Key, u.Value)
				dots[all[id]] = append(dots[all[id]], id)
			}
		}
	}
	for request, ids := range dots { // the order makes no difference
		for n, id := range ids {
			if len(ids) > 1 && all[id] == request {
				all[id] = fmt.Sprintf("%s #%d", request, n+1)
			}
		}
	}
	return all
}

// quoteRequest returns a request that a record shows, such as “write k2 197”.
func quoteRequest(f string, key, value json.RawMessage) string {
	if id := jsontext.Field(value, "id"); f == "insert" && id != nil {
		return "“insert " + bare(id) + " after " + cmp.Or(bare(jsontext.Field(value, "after")), "the start") + "”"
	}
	return "“" + strings.Join(appendSome(appendSome([]string{clip(f, 30)}, bare(key)), bare(value)), " ") + "”"
}

// alias returns a short name such as T1 for an id that would read like a node. The first mention
// has the id too.
func (c *cluster) alias(noun, prefix, id string) string {
	if i := slices.Index(c.aliases, id); i >= 0 {
		return fmt.Sprint(prefix, i+1)
	}
	c.aliases = append(c.aliases, id)
	return fmt.Sprintf("%s %s%d (id %s)", noun, prefix, len(c.aliases), clip(id, 40))
}

// shard returns the name of a shard. Those of a ring, such as n4/7, would suggest an owner.
func (s *scene) shard(name string) string {
	if strings.Contains(name, "/") || name == "rest" {
		return s.alias("ring segment", "S", name)
	}
	return "shard " + clip(name, 40)
}

// dotName returns a dot as the checkers write it, such as n2.7.
func dotName(dot record.Pair) string { return bare(dot[0]) + "." + bare(dot[1]) }

// dotNames returns the names of the updates with some dots.
func (s *scene) dotNames(dots ...record.Pair) string {
	var all []string
	for _, d := range dots {
		all = append(all, s.name(dotName(d)))
	}
	return cmp.Or(list(all), "no version")
}

func attemptName(n int) string {
	if n == 0 {
		return "the first attempt"
	}
	return fmt.Sprint("retry ", n)
}

// keys returns a phrase such as "key 1 and key 2".
func keys(names []string) string {
	var all []string
	for _, name := range names {
		all = append(all, "key "+clip(name, 70))
	}
	return cmp.Or(list(all), "no key")
}

// optional returns text if the condition holds, or else "".
func optional(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}
