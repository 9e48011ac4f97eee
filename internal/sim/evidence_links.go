package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/nemesis"
)

// checkLink checks that the fault affects messages on a link. If the fault is limited
// to this direction, checkLink also checks that the other direction works.
func (o *observer) checkLink(from, to *machine) {
	check := o.checkTraffic
	if o.fault.Kind == nemesis.Partition {
		check = o.checkCut
	}
	check(from, to, o.active)
	oneWay := !o.acts[o.way(to.index, from.index)]
	if o.active && oneWay && (o.fault.Kind == nemesis.Partition || o.fault.Links() != nil) {
		check(to, from, false)
	}
}

// checkCut checks whether a partition stops messages on a link. If active is false,
// messages must get through.
func (o *observer) checkCut(from, to *machine, active bool) {
	want, end := cut, o.message(from.index, to.index)
	if o.trouble(append(slices.Clip(o.rest), o.fault))(o.way(from.index, to.index)).held {
		want = held
	}
	ok := end == want
	if !active {
		ok = end != cut && end != held && end != lost
	}
	o.check(string(to.id), string(from.id), expect(want, active), end, ok, func(f nemesis.Fault) bool {
		loses := f.Kind == nemesis.Loss || f.Kind == nemesis.Bandwidth || f.Kind == nemesis.Partition && !active
		return loses && f.ActsOn(string(from.id), string(to.id))
	})
}

// checkTraffic checks whether a fault such as loss or delay affects messages on a link.
// It sends the same messages over two copies of the link, one with the fault and one
// without. Both use the same random numbers, so that only the fault can cause a
// difference.
func (o *observer) checkTraffic(from, to *machine, active bool) {
	f, p := o.fault, o.fault.Params
	with := *o.link(from.index, to.index)
	without, whole := with, with
	without.fault = o.trouble(o.rest)(o.way(from.index, to.index))
	whole.fault = without.fault
	whole.fault.add(f)

	copies := func(l *link, d dice) int {
		l.free = 0
		n, _ := l.admit(&d, o.now, 100)
		return n
	}
	same := with.fault == without.fault // as after a cure
	var got string
	var seen bool
	switch f.Kind {
	case nemesis.Loss:
		got, seen = o.some(same, whole.losing()-without.losing(), "lost", func(d dice) bool {
			return copies(&with, d) == 0 && copies(&without, d) > 0
		})
	case nemesis.Duplicate:
		got, seen = o.some(same, whole.doubling()-without.doubling(), "twice", func(d dice) bool {
			return copies(&with, d) == 2 && copies(&without, d) == 1
		})
	case nemesis.Reorder:
		got, seen = o.some(same, whole.fault.overtaken-without.fault.overtaken, "overtaken", func(d dice) bool {
			a, b := o.twins(d, &with, &without, 100)
			return a.copies > 0 && b.copies > 0 && a.delay[0]-b.delay[0] >= time.Duration(p.Delay)
		})
	case nemesis.Delay:
		longer := o.longer(with, without, 100)
		got, seen = fmt.Sprintf("%v longer", longer), longer >= time.Duration(p.Delay)/2
	case nemesis.Bandwidth:
		want := time.Second
		if r := without.fault.rate; r > 0 {
			want -= time.Duration(float64(p.Rate) / float64(r) * float64(time.Second))
		}
		longer := o.longer(with, without, int(p.Rate)) // a second's worth
		got, seen = fmt.Sprintf("%d bytes take %v longer", p.Rate, longer), longer > 0 && longer >= want/2
	}
	o.check(string(to.id), string(from.id), expect(string(f.Kind), active), got, seen == active, func(g nemesis.Fault) bool {
		return active && g.Kind == f.Kind && g.ActsOn(string(from.id), string(to.id))
	})
}

// enough is the number of messages that must differ to prove a fault: without it, none
// differs. To see them, the world sends tries / share messages, where share is the
// expected share of messages that differ. The chance to see fewer than enough is 10⁻⁸.
const (
	enough = 3
	tries  = 25
)

// some sends messages until enough of them differ with and without the fault, and
// reports whether that happened. share is the expected share of messages that differ.
// If same is true, the links are equal, and no message can differ.
func (o *observer) some(same bool, share float64, what string, differ func(dice) bool) (got string, seen bool) {
	draws := o.stream("probe/twins")
	n, found, most := 0, 0, int(min(tries/share, 20_000))
	if same {
		draws.skip(o.now, most)
		n = most
	}
	for ; n < most && found < enough; n++ {
		if differ(draws.draw(o.now)) {
			found++
		}
	}
	return fmt.Sprintf("%d of %d %s", found, n, what), found == enough
}

// longer returns how much longer a message of the given size takes with the fault than
// without it, on average.
func (o *observer) longer(with, without link, bytes int) time.Duration {
	draws := o.stream("probe/twins")
	sum, n := time.Duration(0), 0
	if with.fault == without.fault {
		draws.skip(o.now, 50)
		return 0
	}
	for range 50 {
		if a, b := o.twins(draws.draw(o.now), &with, &without, bytes); a.copies > 0 && b.copies > 0 {
			sum, n = sum+a.delay[0]-b.delay[0], n+1
		}
	}
	return sum / time.Duration(max(n, 1))
}

// twins sends one message over two copies of a link, with the same random numbers. It
// returns what happens to the message on each.
func (o *observer) twins(d dice, with, without *link, bytes int) (a, b fate) {
	with.free, with.last, without.free, without.last = 0, 0, 0, 0
	return with.decide(d, o.now, bytes), without.decide(d, o.now, bytes)
}
