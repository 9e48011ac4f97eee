package report

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// linksMax is the number of calls in a drawing of a cycle or a chain. A longer one loses its middle.
const linksMax = 10

// A chainLink is a call of a cycle or a chain, with the reason why it precedes the next.
type chainLink struct {
	call   histories.Span
	reason string // "": no arrow leaves the call
}

// callOf returns the call of op i, and whether the history has it.
func (s subject) callOf(i int) (histories.Span, bool) {
	if calls := callsOf(s.h, checker.Anomaly{Ops: []int{i}}); len(calls) > 0 {
		return calls[0], true
	}
	return histories.Span{}, false
}

// cycle draws a cycle of transactions. It returns the zero drawing for another anomaly.
func (s subject) cycle() drawing {
	cycle, _ := fact.Cycle.In(s.Facts)
	var links []chainLink
	for _, d := range cycle {
		call, ok := s.callOf(d.Op)
		if !ok {
			return drawing{}
		}
		links = append(links, chainLink{call: call})
	}
	for i, d := range cycle {
		links[i].reason = dependencyText(d, s.name(links[i].call), s.name(links[(i+1)%len(links)].call))
	}
	if len(links) < 2 {
		return drawing{}
	}
	return s.drawLinks("cycle", links, "Each transaction must precede the one that its arrow points to. The arrows form a cycle, so no order satisfies them all.")
}

// dependencyText returns the reason why the transaction this precedes next.
func dependencyText(d fact.Dependency, this, next string) string {
	key, write := "key "+value([]byte(d.Key), 60), value([]byte(d.Write), 60)
	switch d.Type {
	case "wr":
		return fmt.Sprintf("wr: %s read the %s that %s wrote to %s", next, write, this, key)
	case "ww":
		return fmt.Sprintf("ww: %s wrote %s to %s after the write of %s", next, write, key, this)
	case "rw":
		return fmt.Sprintf("rw: %s read %s without the %s that %s wrote", this, key, write, next)
	case "process":
		return fmt.Sprintf("process: one process ran %s, and later %s", this, next)
	}
	return fmt.Sprintf("%s: %s had completed before %s began", Plain(d.Type, 20), this, next)
}

// chain draws the steps from a cause to its effect. It returns the zero drawing for an anomaly without them.
func (s subject) chain() drawing {
	hops, _ := fact.Hops.In(s.Facts)
	var links []chainLink
	for _, hop := range hops {
		from, ok1 := s.callOf(hop.From)
		to, ok2 := s.callOf(hop.To)
		if !ok1 || !ok2 {
			return drawing{}
		}
		if len(links) == 0 || links[len(links)-1].call != from {
			links = append(links, chainLink{call: from})
		}
		if links[len(links)-1].reason = "the same session goes on"; hop.Read {
			links[len(links)-1].reason = "the next call reads this write"
		}
		links = append(links, chainLink{call: to})
	}
	if links == nil {
		return drawing{}
	}
	for _, c := range s.calls { // such as the write that the last read has returned instead
		if !slices.ContainsFunc(links, func(l chainLink) bool { return l.call == c }) {
			links = append(links, chainLink{call: c})
		}
	}
	return s.drawLinks("chain", links, "Each arrow leads from a cause to its effect. The text above says which further order contradicts these.")
}

// drawLinks draws calls below each other, with an arrow from each to the next. An arrow from the last leads to the first.
func (s subject) drawLinks(kind string, links []chainLink, caption string) drawing {
	const left, boxHeight, gap, arrowAt = 40.0, 44.0, 30.0, 70.0
	var c canvas
	y := 2.0
	for i, l := range links {
		if omitted := len(links) - linksMax; omitted > 0 && i >= linksMax-2 && i < len(links)-2 {
			if i == linksMax-2 {
				c.text(left+10, y+10, "soft", "… "+plural(omitted, "more call")+" …")
				y += gap
			}
			continue
		}
		class := ""
		if kind == "chain" && l.call == s.calls[s.culprit] && s.h.F(l.call.Begin) == "read" {
			class = "culprit"
		}
		c.box(left, y, drawingWidth-left-2, boxHeight, "card "+class)
		head := s.name(l.call) + " · " + s.party(l.call)
		if s.timed {
			head += " · " + s.label(citedOp(s.Anomaly, l.call))
		}
		c.text(left+10, y+13, "strong "+class, fit(head, drawingWidth-left-20))
		c.text(left+10, y+31, "", fit(s.content(l.call), drawingWidth-left-20))
		if y += boxHeight; l.reason != "" {
			c.text(arrowAt+14, y+gap/2, "", fit(l.reason, drawingWidth-arrowAt-20))
		}
		switch last := i == len(links)-1; {
		case l.reason != "" && last:
			c.shape(`<path class="order" d="M%.0f %.0fv%.0fH12V%.0f"/>`, arrowAt, y, gap/2, 2+boxHeight/2)
			c.arrow(12, 2+boxHeight/2, left-1, 2+boxHeight/2, "order")
		case l.reason != "":
			c.arrow(arrowAt, y, arrowAt, y+gap-1, "order")
		default:
			y -= gap - 8
		}
		y += gap
	}
	return c.done(kind, y, caption)
}
