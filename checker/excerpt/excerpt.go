// Package excerpt cuts a short history out of a long one, so that the short one has one of
// the long one's anomalies by itself.
//
// The checker that found the anomaly verifies each excerpt. The work is bounded by counts,
// not by time, so the same history always has the same excerpts.
package excerpt

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strconv"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// Original is the additional field of an excerpt's op with its index in the whole history.
const Original = "original"

// Errors of Cutter.Cut.
var (
	ErrNoOps    = errors.New("the anomaly names no op")
	ErrNotAlone = errors.New("no part of the history that was tried has this anomaly and no new one")
	ErrBudget   = errors.New("the search for it reached its bound of work")
)

// Work is counted in bytes of the ops that the checker is given.
const (
	workPerOp      = 64       // beside the op's value
	workPerCheck   = 4 << 10  // beside the ops
	workPerState   = 64       // for each configuration that a checker's search visits
	workPerAnomaly = 12 << 20 // bound of the search for one excerpt
	workInAll      = 24 << 20 // bound of the searches of a Cutter
	workPerKind    = 2 << 20  // for the first search of each kind, even beyond workInAll
)

// Cutter cuts the excerpts for the anomalies of one Result. They share a bound of work, so
// the most important anomalies should come first.
type Cutter struct {
	checker checker.Checker
	h       histories.History
	kinds   map[string]bool // kinds of the Result's anomalies, permitted ones included
	not     []string        // consistency models that the Result rules out
	left    int             // work left for all searches
	sought  map[string]bool // kinds that had a search
}

// New returns a Cutter for r, the Result of c for h.
func New(c checker.Checker, h histories.History, r checker.Result) *Cutter {
	kinds := map[string]bool{}
	for _, a := range slices.Concat(r.Anomalies, r.Permitted) {
		kinds[a.Kind] = true
	}
	return &Cutter{checker: c, h: h, kinds: kinds, not: slices.Concat(r.Not, r.AlsoNot), left: workInAll, sought: map[string]bool{}}
}

// Cut returns a history that is invalid by an anomaly of a's kind, and has no kind of anomaly
// that the whole history lacks; see implied for an exception. It may have completions without
// invocations, if the whole history has them.
//
// The history is a.Excerpt, or else the calls of a.Ops. If these do not show the anomaly for
// the same reason, Cut adds other calls until they do. Then it removes as many of the added
// calls as it can by delta debugging.
func (c *Cutter) Cut(ctx context.Context, a checker.Anomaly) (histories.History, error) {
	if len(a.Excerpt) > 0 {
		if h, err := build(a.Excerpt); err == nil {
			if r := c.checker.Check(ctx, h); c.implied(r, a.Kind) || len(c.cases(r, a.Kind)) > 0 {
				return h, nil
			}
		}
	}
	s := search{Cutter: c, ctx: ctx, anomaly: a, named: c.callsOf(a.Ops), left: min(c.left, workPerAnomaly)}
	if len(s.named) == 0 {
		return histories.History{}, ErrNoOps
	}
	h, shown := s.try(nil)
	if shown == sameReason {
		return h, nil
	}
	if !c.sought[a.Kind] {
		c.sought[a.Kind], s.left = true, max(s.left, workPerKind)
	}
	budget := s.left
	wider, found := s.widen()
	c.left -= budget - s.left
	switch {
	case ctx.Err() != nil:
		return histories.History{}, ctx.Err()
	case found:
		return wider, nil
	case shown == sameKind:
		return h, nil
	case s.left <= 0 || s.partial:
		return histories.History{}, ErrBudget
	}
	return histories.History{}, ErrNotAlone
}

// implied reports whether r, the Result for a checker's own excerpt, has the given kind, and
// rules out only consistency models that the whole history rules out. r may then have new
// kinds of cycles, since checkers of transactions omit a kind if they found one that implies it.
func (c *Cutter) implied(r checker.Result, kind string) bool {
	return r.Verdict == checker.Invalid && slices.ContainsFunc(r.Anomalies, func(a checker.Anomaly) bool { return a.Kind == kind }) &&
		!slices.ContainsFunc(r.Anomalies, func(a checker.Anomaly) bool { return !c.kinds[a.Kind] && len(a.Steps) == 0 }) &&
		len(r.Not) > 0 && !slices.ContainsFunc(r.Not, func(model string) bool { return !slices.Contains(c.not, model) })
}

// Alike reports whether two histories have the same verdict and the same kinds of anomalies,
// such as an excerpt before and after it was written to a file.
func (c *Cutter) Alike(ctx context.Context, a, b histories.History) bool {
	ra, rb := c.checker.Check(ctx, a), c.checker.Check(ctx, b)
	return ra.Verdict == rb.Verdict && slices.EqualFunc(ra.Anomalies, rb.Anomalies, func(a, b checker.Anomaly) bool { return a.Kind == b.Kind })
}

// cases returns the anomalies of a kind in r, the Result for an excerpt, or nil if the excerpt
// does not reproduce the kind.
func (c *Cutter) cases(r checker.Result, kind string) []checker.Anomaly {
	isNew := func(a checker.Anomaly) bool { return !c.kinds[a.Kind] }
	if r.Verdict != checker.Invalid || slices.ContainsFunc(r.Anomalies, isNew) || slices.ContainsFunc(r.Permitted, isNew) {
		return nil
	}
	return slices.DeleteFunc(r.Anomalies, func(a checker.Anomaly) bool { return a.Kind != kind })
}

// callOf returns the first op of the call to which op i belongs. That op stands for the call
// in this package. A record counts as a call.
func (c *Cutter) callOf(i int) int {
	if j := c.h.Pair(i); j >= 0 {
		return min(i, j)
	}
	return i
}

// callsOf returns the calls of the given ops, sorted and distinct.
func (c *Cutter) callsOf(ops []int) (calls []int) {
	for _, i := range ops {
		if i >= 0 && i < c.h.Len() {
			calls = append(calls, c.callOf(i))
		}
	}
	slices.Sort(calls)
	return slices.Compact(calls)
}

// likeness says how well an excerpt shows an anomaly.
type likeness int

const (
	notShown   likeness = iota
	sameKind            // perhaps only because calls are missing, such as the write of a value that was read
	sameReason          // see search.isSame
)

// search is the search for the excerpt of one anomaly.
type search struct {
	*Cutter
	ctx     context.Context
	anomaly checker.Anomaly
	named   []int // calls of the anomaly's ops, which are in every excerpt
	left    int   // work left for this search
	partial bool  // some calls were never tried, because there are too many
}

// try returns the history of the anomaly's calls and the added ones, and how well it shows
// the anomaly.
func (s *search) try(added []int) (histories.History, likeness) {
	var indices []int
	for _, i := range slices.Concat(s.named, added) {
		if indices = append(indices, i); s.h.Pair(i) >= 0 {
			indices = append(indices, s.h.Pair(i))
		}
	}
	slices.Sort(indices)
	s.left -= workPerCheck
	ops := make([]histories.Op, len(indices))
	for n, i := range indices {
		op := s.h.At(i)
		if s.left -= workPerOp + len(op.Value); s.left < 0 && added != nil {
			return histories.History{}, notShown
		}
		ext := map[string]json.RawMessage{Original: strconv.AppendInt(nil, int64(i), 10)}
		maps.Copy(ext, op.Ext) // an excerpt of an excerpt keeps the first numbers
		op.Ext = ext
		ops[n] = op
	}
	h, err := build(ops)
	if err != nil {
		return h, notShown
	}
	r, shown := s.checker.Check(s.ctx, h), notShown
	if n, searched := r.Stats["configurations"].(int); searched {
		s.left -= n * workPerState
	}
	for _, a := range s.cases(r, s.anomaly.Kind) {
		var was []int
		for _, n := range a.Ops {
			if n >= 0 && n < len(indices) {
				was = append(was, indices[n])
			}
		}
		if s.isSame(a, s.callsOf(was)) {
			return h, sameReason
		}
		shown = sameKind
	}
	return h, shown
}

// isSame reports whether a, an anomaly of an excerpt, has the same reason as the one that is sought. calls
// are those of its ops in the whole history. If the last call, the key and the facts are the same, other
// calls may stand in for the earlier ones. An example is another begin of the same stall.
func (s *search) isSame(a checker.Anomaly, calls []int) bool {
	if last := len(s.named) - 1; len(calls) != len(s.named) || calls[last] != s.named[last] {
		return false
	}
	sameFacts := maps.EqualFunc(a.Facts, s.anomaly.Facts, func(x, y json.RawMessage) bool { return bytes.Equal(x, y) })
	return slices.Equal(calls, s.named) || a.Key == s.anomaly.Key && sameFacts
}

// build returns the history of ops, which may have completions without invocations.
func build(ops []histories.Op) (histories.History, error) {
	b := histories.Builder{Compact: true}
	for _, op := range ops {
		if err := b.Add(op); err != nil {
			return histories.History{}, err
		}
	}
	return b.History(), nil
}
