package docker

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/nemesis"
)

// A measurement tests whether a fault affects a link, on which other faults may act too.
type measurement struct {
	fault   nemesis.Fault
	with    way // expected losses and delays of the link with the fault
	without way // the same without the fault
}

// newMeasurement returns the measurement of f on one link, on which the other faults in
// ls act too.
func newMeasurement(f nemesis.Fault, ls leases, from, to string) measurement {
	g := measurement{fault: f}
	others := slices.DeleteFunc(slices.Clone(ls), func(l nemesis.Fault) bool { return l.ID == f.ID })
	g.without = others.way(from, to)
	g.with = append(others, f).way(from, to)
	return g
}

// Sizes of measurements. Loss, duplication and reordering are random, so enough packets
// are sent to expect eventsWanted such events. The fault counts as observed if 40 % of
// them occur, which are 8. Chance alone prevents that in one of 1,000 measurements.
const (
	eventsWanted = 20
	probesMin    = 40   // fewest packets in a measurement
	probesMax    = 4000 // most packets in a measurement
	burstMax     = 64   // most packets that are sent without a pause
	packetMax    = 1400 // largest packet in bytes
)

// detectable reports whether the fault makes a measurable difference on a link where
// other faults of the same kind act too.
func (g measurement) detectable() bool {
	p := g.fault.Params
	switch g.fault.Kind {
	case nemesis.Loss, nemesis.Duplicate:
		without, with := g.shares()
		// Three standard deviations of the share that is measured without the fault.
		return 0.4*(with-without) >= 3*math.Sqrt(without*(1-without)/float64(g.probe("", true).Count))
	case nemesis.Delay:
		jitter := time.Duration(0)
		for _, h := range g.without.holds {
			jitter += h.Jitter
		}
		return 2*jitter < time.Duration(p.Delay)
	case nemesis.Bandwidth:
		return 2*p.Rate <= g.without.rate
	}
	return false // reorder: another such fault has the same effect
}

// probe returns the number, size and interval of the packets to send to the node named
// to. inForce is false after the fault's cure.
func (g measurement) probe(to string, inForce bool) agent.Probe {
	p := agent.Probe{To: []string{to}, Count: probesMin, Every: 500 * time.Microsecond, Size: 64, Wait: g.with.answerTimeout()}
	f := g.fault.Params
	switch g.fault.Kind {
	case nemesis.Loss, nemesis.Duplicate, nemesis.Reorder:
		without, with := g.shares()
		d := max(with-without, 1e-6)
		wanted := max(eventsWanted/d, 60*without*(1-without)/(d*d))
		wanted = max(math.Ceil(wanted), probesMin)
		if !inForce {
			// Any one of several attempts verifies a cure, so chance could more easily hide a fault that has stayed.
			wanted *= 2
		}
		p.Count = int(min(wanted, probesMax))
		p.Burst, p.Every = burstMax, 125*time.Microsecond
		if f.Delay > 0 { // packets of one burst must not wait for each other as long as f holds them
			p.Burst = min(max(int(time.Duration(f.Delay)/(4*p.Every)), 2), burstMax)
		}
	case nemesis.Delay:
		// A reorder fault moves the median if it happens to hold half of the packets. With this many packets, half is
		// 3.5 standard deviations above the expected share.
		held := min(g.without.heldRate(), heldMax)
		p.Count = max(int(math.Ceil(held*(1-held)*math.Pow(3.5/(0.5-held), 2))), probesMin)
	case nemesis.Bandwidth:
		// Send at once as much as the limit allows in a third of a second.
		p.Every = 0
		p.Size = int(min(max(f.Rate/50, 40), packetMax))
		p.Count = int(min(max(f.Rate/3/int64(p.Size), 5), 1500))
		p.Wait += time.Duration(float64(p.Size*p.Count) / float64(f.Rate) * 1.5e9)
	}
	return p
}

// shares returns the expected share of affected messages, without the fault and with it.
// Depending on the fault's kind, these are lost, arrive twice, or are held back.
func (g measurement) shares() (without, with float64) {
	switch p := g.fault.Params.Probability; g.fault.Kind {
	case nemesis.Loss:
		return g.without.lossRate(), g.with.lossRate()
	case nemesis.Duplicate:
		return g.without.duplicateRate(), g.with.duplicateRate()
	default: // a duplicated message counts as held only if both copies are
		return 0, p * (1 - g.with.duplicateRate()*(1-p))
	}
}

// lossRate returns the share of messages of which no copy arrives.
func (y way) lossRate() float64 { return y.loss * (1 - y.duplicate*(1-y.loss)) }

// heldRate returns the share of messages that reorder faults hold back.
func (y way) heldRate() float64 {
	passes := 1.0
	for _, h := range y.holds {
		if h.Probability < 1 {
			passes *= 1 - h.Probability
		}
	}
	return 1 - passes
}

// duplicateRate returns the share of messages that arrive twice, among those that arrive.
func (y way) duplicateRate() float64 {
	return y.duplicate * (1 - y.loss) * (1 - y.loss) / max(1-y.lossRate(), 1e-9)
}

// judge describes the measured link l in got. seen reports whether l shows the effect of
// the fault. If l is inconclusive, seen is the opposite of inForce, so that the check
// fails.
func (g measurement) judge(l agent.Link, inForce bool) (got string, seen bool) {
	p := g.fault.Params
	if l.Sent == 0 {
		return "nothing could be sent", !inForce
	}
	lost := 1 - float64(l.Got)/float64(l.Sent)
	without, with := g.shares()
	enough := without + 0.4*(with-without) // threshold between the two shares
	arrived := func(n int) float64 { return float64(n) / float64(max(l.Got, 1)) }
	if l.Got == 0 && g.with.loss < 0.9 {
		return "nothing arrives", !inForce
	}
	switch g.fault.Kind {
	case nemesis.Loss:
		return fmt.Sprintf("%.1f %% of %d lost", 100*lost, l.Sent), lost >= enough
	case nemesis.Duplicate:
		return fmt.Sprintf("%.1f %% of %d twice", 100*arrived(l.Duplicates), l.Got), arrived(l.Duplicates) >= enough
	case nemesis.Delay:
		m := median(l.Delays) - median(l.Back)
		return fmt.Sprintf("median %v", m.Round(10*time.Microsecond)), m >= g.without.minDelay()+time.Duration(p.Delay)*7/10
	case nemesis.Reorder:
		// On a busy machine many messages are late, but they do not overtake each other.
		held, usual := 0, median(l.Back)
		for _, d := range l.Delays {
			if d-usual >= g.without.minDelay()+time.Duration(p.Delay)*9/10 {
				held++
			}
		}
		return fmt.Sprintf("%.1f %% of %d held, %d overtaken", 100*arrived(held), l.Got, l.Overtaken), arrived(min(held, l.Overtaken)) >= enough
	default: // bandwidth
		rate := float64(l.Bytes) / max(l.Span, 1).Seconds()
		slow := rate <= 1.3*float64(p.Rate)
		if !inForce && p.Rate > detectableRate {
			slow = false
		}
		return fmt.Sprintf("%.0f bytes/s", rate), slow
	}
}

// detectableRate is the highest bandwidth limit, in bytes per second, that a measurement
// on a busy machine can distinguish from no limit.
const detectableRate = 10 << 20

// maxDelay returns the longest possible delay of a message.
func (y way) maxDelay() (d time.Duration) {
	for _, h := range y.holds {
		d += h.Delay + h.Jitter
	}
	return d
}

// minDelay returns the shortest possible delay of a message.
func (y way) minDelay() (d time.Duration) {
	for _, h := range y.holds {
		if h.Probability >= 1 {
			d += h.Delay - h.Jitter
		}
	}
	return d
}

func median(ds []time.Duration) time.Duration {
	if len(ds) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(ds))[len(ds)/2]
}
