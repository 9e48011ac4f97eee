package docker

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// listCommand is the name of Members.List in messages.
const listCommand = "members.list"

// ownNames returns the names and addresses of the node that no other node has.
func (m *foreign) ownNames() []string {
	names := slices.DeleteFunc(m.node.Names(), func(name string) bool {
		return slices.ContainsFunc(m.w.foreigners(), func(o *foreign) bool { return o != m && slices.Contains(o.node.Names(), name) })
	})
	for _, n := range m.nics {
		names = append(names, n.ip)
	}
	return names
}

// mentions reports whether one of the names is a word of text. A dot ends a word, so that a host's
// name is found in front of its domain.
func mentions(text string, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		return regexp.MustCompile(`(^|[^\w-])` + regexp.QuoteMeta(name) + `($|[^\w-])`).MatchString(text)
	})
}

// lists reports whether the node's list of members has the target.
func (m *foreign) lists(ctx context.Context, target *foreign) (bool, error) {
	if m.node.Members == nil {
		return false, unsent(m.name + " is no member")
	}
	output, err := m.perform(ctx, listCommand, m.node.Members.List, target.name, listCommand+" "+m.name)
	switch {
	case err != nil:
		return false, fmt.Errorf("%s at %s: %w", listCommand, m.name, err)
	case !mentions(output, m.ownNames()): // such a list would confirm any removal
		return false, fmt.Errorf("%s at %s prints none of that node's own names %v, but %q", listCommand, m.name, m.ownNames(), ending(output))
	}
	return mentions(output, target.ownNames()), nil
}

// A view is the result of reading the lists of members. Without a majority, the node is neither
// present nor absent.
type view struct {
	present, absent bool
	text            string
}

// readLists asks the other members whether the target is a member, until a majority of them agrees.
// A single list may be stale, and a node's data must not be erased on the strength of it.
func (w *World) readLists(ctx context.Context, target *foreign) view {
	type answer struct {
		node   string
		listed bool
		err    error
	}
	stayers := w.stayers(target.name)
	answers := make(chan answer, len(stayers))
	for _, name := range stayers {
		m := w.foreigner(name)
		if m.seat.listing.Swap(true) {
			answers <- answer{err: fmt.Errorf("%s at %s has not ended", listCommand, name)}
			continue
		}
		w.working.Go(func() { // with w.ctx, since it may outlast this call
			listed, err := m.lists(w.ctx, target)
			m.seat.listing.Store(false)
			answers <- answer{name, listed, err}
		})
	}
	by := map[bool][]string{}
	var errs []string
	for range stayers {
		var a answer
		select {
		case a = <-answers:
		case <-ctx.Done():
			return view{text: listCommand + " has not ended"}
		}
		if a.err != nil {
			errs = append(errs, a.err.Error())
			continue
		}
		by[a.listed] = append(by[a.listed], a.node)
		if agree := by[a.listed]; len(agree) > len(stayers)/2 {
			verb := map[bool]string{true: "have", false: "lack"}[a.listed]
			return view{a.listed, !a.listed, fmt.Sprintf("the lists at %s %s it", strings.Join(slices.Sorted(slices.Values(agree)), ", "), verb)}
		}
	}
	counts := fmt.Sprintf("of %d lists, %d have it and %d lack it", len(stayers), len(by[true]), len(by[false]))
	return view{text: strings.Join(append([]string{counts}, errs...), "; ")}
}
