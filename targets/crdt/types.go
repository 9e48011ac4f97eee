package crdt

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/node"
)

// kindOf returns the type of the replicated object, such as "rga". This is the value of
// the flag --type, or lww-counter for a counter with --counter=lww.
func kindOf(o node.Options) string {
	if t := o.Flag("type"); o.Flag("counter") != "lww" || !strings.HasSuffix(t, "-counter") {
		return t
	}
	return "lww-counter"
}

// update computes the effect of a client's request r on an object of the given kind. The
// argument by is the replica that handles r. The result is an item to add, or nil, and
// the items that it supersedes. The caller sets the item's name (dot) and timestamp.
func (s *state) update(kind string, r node.Request, by node.ID) (put *item, gone []item, err error) {
	switch kind + " " + r.F {
	case "g-counter add", "pn-counter add": // each replica has one item: the total of its own updates
		return addTo(s.Items[by], r)
	case "lww-counter add": // one total for all: of concurrent ones the latest stays, and the other additions are lost
		return addTo(s.after(nil), r)
	case "g-set add", "or-set add":
		return &item{Value: r.Value}, nil, nil
	case "or-set remove": // supersedes the additions that the replica knows; a concurrent one stays (add wins)
		return nil, s.withValue(r.Value), nil
	case "lww-register write", "mv-register write":
		return &item{Value: r.Value}, s.after(nil), nil
	case "rga insert":
		return s.insert(r)
	case "rga delete": // the element stays as a tombstone, since others may come after it
		if of := s.withValue(r.Value); len(of) == 0 || slices.ContainsFunc(of, func(i item) bool { return i.Gone }) {
			return nil, nil, errNoElement
		}
		return &item{Value: r.Value, Gone: true}, nil, nil
	}
	return nil, nil, fmt.Errorf("there is no operation %q of a %s", r.F, kind)
}

// addTo computes an addition to a counter, whose items are totals. It returns a new item
// with the latest total plus the number in r. This item supersedes the given ones, which
// addTo returns as well.
func addTo(totals []item, r node.Request) (*item, []item, error) {
	var n int64
	if r.Decode(&n) != nil {
		return nil, nil, fmt.Errorf("add %s: want a whole number", r.Value)
	}
	return &item{Value: json.RawMessage(fmt.Sprint(number(latest(totals)) + n))}, totals, nil
}

// insert returns an item for a new element of a sequence. The request says after which
// element it comes, or that it is the first.
func (s *state) insert(r node.Request) (*item, []item, error) {
	var v struct {
		ID    json.RawMessage
		After *json.RawMessage
	}
	switch {
	case r.Decode(&v) != nil || v.ID == nil:
		return nil, nil, fmt.Errorf("insert %s: want id, and after", r.Value)
	case v.After == nil:
		return &item{Value: v.ID}, nil, nil
	case len(s.withValue(*v.After)) == 0:
		return nil, nil, errNoElement
	}
	return &item{Value: v.ID, After: *v.After}, nil, nil
}

var errNoElement = errors.New("there is no such element here")

// read returns the value of an object with these items, as a client sees it.
func read(kind string, items []item) any {
	switch kind {
	case "lww-counter":
		return number(latest(items))
	case "lww-register":
		return latest(items)
	case "g-set", "or-set", "mv-register":
		return values(items)
	case "rga":
		return sequence(items)
	}
	var total int64
	for _, i := range items {
		total += number(i.Value)
	}
	return total
}

// later compares items by timestamp. It resolves ties by replica.
func later(a, b item) int { return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.By, b.By)) }

// latest returns the value with the latest timestamp, or nil if there are no items.
func latest(items []item) json.RawMessage {
	if len(items) == 0 {
		return nil
	}
	return slices.MaxFunc(items, later).Value
}

// values returns the values of all items without duplicates.
func values(items []item) any {
	all, seen := []json.RawMessage{}, map[string]bool{}
	for _, i := range items {
		if !seen[string(i.Value)] {
			seen[string(i.Value)] = true
			all = append(all, i.Value)
		}
	}
	return all
}

// sequence returns the elements of a sequence in order. They form a tree: an element's
// parent is the one after which it was inserted. The order is that of a depth-first walk,
// with the latest insertion at the same place first.
func sequence(items []item) any {
	slices.SortFunc(items, later)
	after, gone := map[string][]json.RawMessage{}, map[string]bool{}
	for _, i := range items {
		if i.Gone {
			gone[string(i.Value)] = true
		} else {
			after[string(i.After)] = append(after[string(i.After)], i.Value)
		}
	}
	all := []json.RawMessage{}
	for rest := after[""]; len(rest) > 0; {
		next := rest[len(rest)-1]
		rest = append(rest[:len(rest)-1], after[string(next)]...)
		if !gone[string(next)] {
			all = append(all, next)
		}
	}
	return all
}

// number parses a whole number. It returns 0 for nil.
func number(v json.RawMessage) int64 {
	n, _ := strconv.ParseInt(string(v), 10, 64)
	return n
}
