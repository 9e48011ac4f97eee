package report

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// intervalsMax is the number of calls in a drawing of intervals.
const intervalsMax = 9

// Sizes in a drawing of intervals.
const (
	intervalsLeft = 300.0 // width of the column of names
	intervalRow   = 34.0
	axisHeight    = 22.0
)

// intervals draws the anomaly's calls and faults as bars. The axis has an equal step for each of their ends,
// so that a call of microseconds is as legible as a fault of seconds.
func (s subject) intervals() drawing {
	calls, culprit := s.nearCulprit(intervalsMax)
	last := 0
	var ops []int // on the axis
	for _, c := range calls {
		ops, last = append(ops, c.Begin, lastOp(c)), max(last, lastOp(c))
	}
	for _, f := range s.Faults {
		if ops = append(ops, f.From); f.To <= last || f.From > last && f.To != histories.Never {
			ops = append(ops, f.To)
		}
	}
	ops = slices.Compact(slices.Sorted(slices.Values(ops)))
	step := min(200, (drawingWidth-intervalsLeft-70)/float64(max(len(ops)-1, 1)))
	x := func(op int) float64 {
		if i, found := slices.BinarySearch(ops, op); found {
			return intervalsLeft + 30 + step*float64(i)
		}
		return drawingWidth - 4 // it outlasts the drawing
	}
	var c canvas
	height := axisHeight + intervalRow*float64(len(s.Faults)+len(calls)) + 6
	lacking, lacks := fact.Lacking.In(s.Facts)
	if lacks {
		height += intervalRow
	}
	for i, free := 0, 0.0; i < len(ops); i++ {
		c.line(x(ops[i]), axisHeight-4, x(ops[i]), height, "grid")
		if label := s.label(ops[i]); x(ops[i])-widthOf(label)/2 >= free {
			c.text(x(ops[i]), 8, "soft middle", label)
			free = x(ops[i]) + widthOf(label)/2 + 4
		}
	}
	y := axisHeight
	row := func(name, text, class string, from float64) {
		c.text(0, y+20, class, fit(name, intervalsLeft))
		text = fit(text, drawingWidth-intervalsLeft-10)
		c.text(max(intervalsLeft+10, min(from+6, drawingWidth-widthOf(text))), y+9, class, text)
		y += intervalRow
	}
	for _, f := range s.Faults {
		c.box(x(f.From), y+19, max(x(f.To)-x(f.From), 6), 9, fmt.Sprint("fault k", kindColour(f.Kind)))
		row(Plain(f.Kind, 40), plain(f.Effect), "", x(f.From))
	}
	top := y
	for i, call := range calls {
		bar, text := "call "+call.Outcome.String(), ""
		if !s.h.Process(call.Begin).Client() { // a record has no outcome
			bar = "call ok"
		}
		if i == culprit {
			bar, text = "call culprit", "culprit"
		}
		if call.Begin == call.End {
			c.dot(x(call.Begin), y+23, bar)
		} else {
			c.box(x(call.Begin), y+19, x(call.End)-x(call.Begin), 9, bar)
		}
		row(s.party(call), s.name(call)+": "+s.content(call), text, x(call.Begin))
	}
	if lacks {
		end := x(lastOp(calls[culprit]))
		c.shape(`<circle class="card culprit" cx="%.0f" cy="%.0f" r="5"/>`, end, y+23)
		row(Plain(lacking, 60), "has not stored the write of "+s.name(calls[culprit])+" yet", "culprit", end)
	}
	caption := "The calls and faults of this anomaly. Time runs to the right, with an equal step for each event."
	if len(s.Faults) > 0 {
		caption += " A fault's bar includes the time to inject and to heal it."
	}
	if i := s.predecessor(calls, culprit); i >= 0 {
		middle := func(row int) float64 { return top + intervalRow*float64(row) + 23 }
		corner := x(calls[i].End) // a slanted arrow would strike through the labels
		c.line(corner, middle(i)+5, corner, middle(culprit), "order")
		c.arrow(corner, middle(culprit), x(calls[culprit].Begin)-2, middle(culprit), "order")
		caption += " The arrow leads to the red call from one that had ended " + s.gap(calls[i].End, calls[culprit].Begin) + "before it began."
	}
	if more := len(s.calls) - len(calls); more > 0 {
		caption += fmt.Sprintf(" The explorer has %s.", plural(more, "more call"))
	}
	return c.done("intervals", height, caption)
}

// nearCulprit returns at most n calls: the first one, and those up to the culprit. It also returns the culprit's index.
func (s subject) nearCulprit(n int) (calls []histories.Span, culprit int) {
	if len(s.calls) <= n {
		return s.calls, s.culprit
	}
	from := max(1, s.culprit+2-n)
	calls = slices.Concat(s.calls[:1], s.calls[from:from+n-1])
	return calls, slices.Index(calls, s.calls[s.culprit])
}

// predecessor returns the index of the last successful call that ended before the culprit began, or -1. Real
// time orders only the calls of clients.
func (s subject) predecessor(calls []histories.Span, culprit int) int {
	found := -1
	for i, c := range calls {
		ofClients := s.h.Process(c.Begin).Client() && s.h.Process(calls[culprit].Begin).Client()
		if ofClients && c.Outcome == histories.OK && c.End < calls[culprit].Begin && (found < 0 || c.End > calls[found].End) {
			found = i
		}
	}
	return found
}

// gap returns the time from op i to op j with a space after it, or "" if that is not known.
func (s subject) gap(i, j int) string {
	if d := time.Duration(s.h.Time(j) - s.h.Time(i)); s.timed && d > 0 {
		return brief(d) + " "
	}
	return ""
}
