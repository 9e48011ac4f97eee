package store

import (
	"errors"
	"fmt"
	"time"
)

// Limits for the parameters of a run, see Manifest. They are so low that a sum of a few
// dozen durations does not overflow.
const (
	NodesMax     = 99
	ClientsMax   = 10_000
	RateMin      = 1e-6 // minimum of Manifest.Rate: one operation in eleven days
	RateMax      = 1e6  // maximum of Manifest.Rate: each client begins its next operation as soon as the last one ended
	DurationMax  = 10_000 * time.Hour
	linkMax      = 24 * time.Hour // largest delay of a link
	linkRatioMax = 1000           // largest ratio between the delays of two links
)

// BoundError reports a parameter of a run that is too small or too large.
type BoundError struct {
	Field string // name of the field in run.json, often also of a flag
	Got   any
	Want  string
}

func (e *BoundError) Error() string { return fmt.Sprintf("%s is %v: want %s", e.Field, e.Got, e.Want) }

// Validate returns an error for each number in m that is out of its bounds, up to ten. A
// zero is valid where it stands for a default.
func (m Manifest) Validate() error {
	var b bounds
	if m.Nodes != 0 {
		within(&b, "nodes", m.Nodes, 1, NodesMax)
	}
	if m.Clients != 0 {
		within(&b, "clients", m.Clients, 1, ClientsMax)
	}
	if m.Rate != 0 {
		within(&b, "rate", m.Rate, RateMin, RateMax)
	}
	if m.ReadShare != nil {
		within(&b, "read-share", *m.ReadShare, 0, 1)
	}
	if m.MaxOutage != nil {
		within(&b, "max-outage", *m.MaxOutage, 0, DurationMax)
	}
	within(&b, "time-limit", m.TimeLimit, 0, DurationMax)
	within(&b, "time-limit-max", m.TimeLimitMax, 0, DurationMax)
	within(&b, "quiet", m.Quiet, 0, DurationMax)
	within(&b, "timeout", m.Timeout, 0, DurationMax)
	within(&b, "recovery", m.Recovery, 0, DurationMax)
	within(&b, "interval", m.Interval, 0, DurationMax)
	within(&b, "service-time", m.ServiceTime, 0, time.Hour)
	within(&b, "sync-time", m.SyncTime, 0, time.Hour)
	within(&b, "cpus", m.CPUs, 0, 1000)
	within(&b, "end", m.End, 0, DurationMax)
	for i, p := range m.Load {
		within(&b, fmt.Sprintf("load[%d].for", i), p.For, 1, DurationMax)
		within(&b, fmt.Sprintf("load[%d].rate", i), p.Rate, RateMin, RateMax)
	}
	if c := m.Conditions; c != nil {
		within(&b, "conditions.floor", c.Floor, 0, linkMax)
		within(&b, "conditions.mean", c.Mean, 0, linkMax)
		within(&b, "conditions.spread", c.Spread, 0, linkRatioMax)
		within(&b, "conditions.loss", c.Loss, 0, 1)
		within(&b, "conditions.twice", c.Twice, 0, 1)
		within(&b, "conditions.skew", c.Skew, 0, DurationMax)
		within(&b, "conditions.drift", c.Drift, 0, 0.5)
		within(&b, "conditions.late", c.Late, 0, DurationMax)
	}
	for i, d := range m.Done {
		within(&b, fmt.Sprintf("done[%d].at", i), d.At.Duration(), 0, DurationMax)
	}
	for i, r := range m.Reigns {
		within(&b, fmt.Sprintf("reigns[%d].from", i), r.From.Duration(), 0, DurationMax)
	}
	return errors.Join(b...)
}

// bounds collects errors of type *BoundError, up to boundsMax.
type bounds []error

const boundsMax = 10

// within adds an error to b unless got is from low to high. The error names the field.
func within[T int | float64 | time.Duration](b *bounds, field string, got, low, high T) {
	if !(low <= got && got <= high) && len(*b) < boundsMax { // also true for NaN
		*b = append(*b, &BoundError{field, got, fmt.Sprintf("%v to %v", low, high)})
	}
}
