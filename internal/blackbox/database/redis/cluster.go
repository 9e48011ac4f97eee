package redis

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	redigo "github.com/gomodule/redigo/redis"
)

// members returns the advertised addresses of the nodes that own slots, and of these with their replicas.
// The node of l is "" if it advertises no host, since its advertised port may belong to another server here.
func (l *link) members(ctx context.Context) (owners, all []string, err error) {
	ranges, err := redigo.Values(l.call(ctx, "CLUSTER", "SLOTS"))
	if err == nil && len(ranges) == 0 {
		err = errors.New("the cluster has no slots yet")
	}
	for _, r := range ranges {
		for i := 2; element(r, i) != nil; i++ { // the owner comes first
			host := text(element(r, i, 0))
			address := l.neighbour(host, fmt.Sprint(element(r, i, 1)))
			if host == "" {
				id, err := l.call(ctx, "CLUSTER", "MYID")
				if err != nil {
					return nil, nil, err
				}
				if text(id) == text(element(r, i, 2)) {
					address = ""
				}
			}
			if all = append(all, address); i == 2 {
				owners = append(owners, address)
			}
		}
	}
	return distinct(owners), distinct(all), err
}

func distinct(list []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(list)))
}

// learnSpares gives all clients of the run the nodes of the cluster of l, if the user has named only some of them.
func (c *client) learnSpares(ctx context.Context, l *link) error {
	_, all, err := l.members(ctx)
	if err == nil && !c.Disposable && len(distinct(slices.Collect(maps.Values(c.endpoint.Nodes)))) < len(all) {
		all = slices.DeleteFunc(all, func(address string) bool { return address == "" })
		c.spares.Store(&all)
	}
	return err
}

// enter returns a link for r, as open does. Unless r is final, a spare stands in for the client's own node if that
// cannot be reached. The spare then counts as the owner of the slot, until it redirects.
func (c *client) enter(ctx context.Context, via route, r request) (_ *link, err error) {
	spares := c.spares.Load()
	if spares == nil || via.to != "" || r.final {
		return c.open(ctx, via)
	}
	order := append([]string{""}, *spares...)
	rand.Shuffle(len(*spares), func(i, j int) { order[i+1], order[j+1] = order[j+1], order[i+1] })
	for _, via.to = range order {
		patience := 3 * time.Second
		if deadline, ok := ctx.Deadline(); ok { // a silent node must leave time for the next one
			patience = min(patience, time.Until(deadline)/2)
		}
		ctx, cancel := context.WithTimeout(ctx, patience)
		l, failure := c.open(ctx, via)
		if cancel(); failure == nil {
			if !via.anyRole {
				c.slots[slotOf(r.keys[0])] = via.to
			}
			return l, nil
		}
		if err == nil {
			err = failure
		}
	}
	return nil, err
}
