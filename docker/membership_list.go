package docker

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/docker/internal/cluster"
)

// listCommand is the name of Members.List in messages.
const listCommand = "members.list"

// ownNames returns the names and addresses of the node that no other node has.
func (mf *membershipFaults) ownNames(m *cluster.ForeignNode) []string {
	names := slices.DeleteFunc(m.Node.Names(), func(name string) bool {
		return slices.ContainsFunc(mf.cluster.Foreigners(), func(o *cluster.ForeignNode) bool { return o != m && slices.Contains(o.Node.Names(), name) })
	})
	for _, n := range m.NICs {
		names = append(names, n.IP)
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
func (mf *membershipFaults) lists(ctx context.Context, m, target *cluster.ForeignNode) (bool, error) {
	if m.Node.Members == nil {
		return false, cluster.Unsent(m.Name + " is no member")
	}
	output, err := m.Perform(ctx, listCommand, m.Node.Members.List, target.Name, listCommand+" "+m.Name)
	switch {
	case err != nil:
		return false, fmt.Errorf("%s at %s: %w", listCommand, m.Name, err)
	case !mentions(output, mf.ownNames(m)): // such a list would confirm any removal
		return false, fmt.Errorf("%s at %s prints none of that node's own names %v, but %q", listCommand, m.Name, mf.ownNames(m), cluster.OutputTail(output))
	}
	return mentions(output, mf.ownNames(target)), nil
}

// A view is the result of reading the lists of members. Without a majority, the node is neither
// present nor absent.
type view struct {
	present, absent bool
	text            string
}

// readLists asks the other members whether the target is a member, until a majority of them agrees.
// A single list may be stale, and a node's data must not be erased on the strength of it.
func (mf *membershipFaults) readLists(ctx context.Context, target *cluster.ForeignNode) view {
	type answer struct {
		node   string
		listed bool
		err    error
	}
	stayers := mf.stayers(target.Name)
	answers := make(chan answer, len(stayers))
	for _, name := range stayers {
		m := mf.cluster.Foreigner(name)
		if mf.seats[m.Name].listing.Swap(true) {
			answers <- answer{err: fmt.Errorf("%s at %s has not ended", listCommand, name)}
			continue
		}
		mf.cluster.Working.Go(func() { // with the cluster's context, since it may outlast this call
			listed, err := mf.lists(mf.cluster.Ctx, m, target)
			mf.seats[m.Name].listing.Store(false)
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
