package campaign

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/hunt/reduce"
	"github.com/torture-harness/torture/internal/results/conduct"
)

// This file examines the new finds of a hunt in containers, after its search.

const (
	// examinationMax is the longest time for one find.
	examinationMax = 3 * time.Minute
	// examinationFair is the time that a find gets even if later ones then get none. It suffices for two usual replays in a row.
	examinationFair = 80 * time.Second
	// examinationMin is the least time in which a replay is likely to end.
	examinationMin = 30 * time.Second
	// windUp is the part of a find's time in which the last clusters are removed, and the result is stored.
	// The search needs such a time too.
	windUp = 8 * time.Second
)

// examines reports whether the hunt replays its new finds.
func (c *Campaign) examines() bool { return c.examiner != nil && !c.Spec.Search.NoShrink }

// unexamined returns the new finds that have a run, the most frequent first. A standstill has no anomaly that a replay could show.
func (c *Campaign) unexamined() []hunts.Group {
	return slices.DeleteFunc(c.recorder.Groups(), func(g hunts.Group) bool { return g.Known || g.Standstill || g.Run == "" || g.Examination != nil })
}

// allowance returns the time for the examination of some finds, in a hunt that takes the time whole.
func allowance(finds int, whole time.Duration) time.Duration {
	if d := min(time.Duration(finds)*examinationMax, whole/4); d >= examinationMin+windUp {
		return d
	}
	return 0
}

// examinationTime returns the time that is left for the examination of some finds, after a search that took the time searched.
func (c *Campaign) examinationTime(finds int, searched time.Duration) time.Duration {
	search, left := c.Spec.Search, time.Duration(finds)*examinationMax
	if search.KeepGoing {
		left = allowance(finds, searched*4/3)
	}
	if search.For > 0 {
		left = min(left, search.For-searched)
	}
	return left
}

// Examine replays the new finds of a hunt in containers, as far as its time allows. It notes the results in the record,
// which End saves, and gives t the shrunk run of its first find. It reports whether it has replayed any.
//
// An error is only told to the user, since the finds stand without their examination.
func (c *Campaign) Examine(ctx context.Context, t *hunt.Tally) (examined bool) {
	if !c.examines() {
		return false
	}
	finds := c.unexamined()
	end := time.Now().Add(c.examinationTime(len(finds), t.Elapsed))
	for i, g := range finds {
		left := time.Until(end)
		limit := min(left, examinationMax, max(examinationFair, left/time.Duration(len(finds)-i)))
		if ctx.Err() != nil {
			break
		}
		if limit < examinationMin {
			c.warn("no time is left to replay and shrink " + plural.Count(len(finds)-i, "find"))
			break
		}
		name := c.settings.Heading(g)
		c.warn(fmt.Sprintf("replaying and shrinking the find %q, for up to %v. Ctrl-C ends the hunt with its results; --no-shrink omits this step", name, limit.Round(time.Second)))
		small, err := c.examine(ctx, g, limit-windUp)
		if err != nil && !errors.As(err, new(reduce.Unrepeated)) && !errors.Is(err, conduct.ErrInterrupted) {
			c.warn(fmt.Sprintf("replaying and shrinking the find %q failed: %v", name, err))
		}
		if small.Shrinking.Replays > 0 {
			c.recorder.Examined(g, small.Shrinking.Examination)
			examined = true
		}
		if t.Shrunk == nil && t.Run != nil && t.Run.Run == g.Run && !small.Shrinking.Original {
			t.Shrunk = small.Outcome
		}
	}
	return examined
}

func (c *Campaign) examine(ctx context.Context, g hunts.Group, limit time.Duration) (reduce.Shrunk, error) {
	conductor := *c.examiner
	conductor.Say = func(line string) { c.warn("  " + line) }
	tr, opened, err := conductor.Open(g.Run)
	if err != nil {
		return reduce.Shrunk{}, err
	}
	failing, err := reduce.Open(&conductor, tr, opened.History, g.Run, reduce.Options{Find: &g, Clusters: c.Spec.Search.Workers})
	if err != nil {
		return reduce.Shrunk{}, err
	}
	return failing.Shrink(ctx, limit)
}
