package report

import (
	"fmt"
	"html/template"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/nodename"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/report/cast"
	"github.com/torture-harness/torture/internal/report/story"
)

// A drawing is the evidence of one anomaly. It needs no script. The zero drawing shows nothing.
type drawing struct {
	Caption string
	SVG     template.HTML
	Log     []string // of a crash, in place of SVG

	Unshown      []string // the latest messages that a space-time diagram lacks
	UnshownCount int      // number of all that it lacks
}

// crashLogLines is the number of lines of a log in a drawing.
const crashLogLines = 16

// crashLogLine is the maximum size of such a line, in bytes. The anomaly below the drawing has the whole line.
const crashLogLine = 400

// A subject is an anomaly with all that its drawing needs.
type subject struct {
	checker.Anomaly
	cast.Scene
	clock
	calls    []histories.Span // of the anomaly's ops, in the order of their beginnings
	culprit  int              // index of the call at which the anomaly shows
	words    map[string]bool  // of the checker's sentences
	services nodename.Services
	digits   int // decimals of times
}

// drawAnomaly returns the drawing that fits a.
func drawAnomaly(in Input, a checker.Anomaly) (d drawing) {
	h := in.History
	s := subject{Anomaly: a, Scene: story.Involved(storyRun(in), a), clock: clockOf(h), calls: callsOf(h, a), services: in.services()}
	s.words = wordsOf(a.Why + " " + strings.Join(a.Steps, " "))
	slices.SortFunc(s.calls, func(a, b histories.Span) int { return a.Begin - b.Begin })
	s.culprit, s.digits = s.findCulprit(), cast.Digits(h, a.Ops)
	if d = s.crashLog(); d.Log != nil || len(s.calls) == 0 {
		return d
	}
	for _, draw := range []func() drawing{s.cycle, s.chain, func() drawing { return s.spaceTime(readTrace(in.Dir)) }} {
		if d = draw(); d.SVG != "" {
			return d
		}
	}
	return s.intervals()
}

// findCulprit returns the index of the call that the checker could not place. Otherwise the culprit is
// the last record or successful call, since a call that fails late shows nothing.
func (s subject) findCulprit() (culprit int) {
	unplaced, stated := fact.Unplaced.In(s.Facts)
	rank := func(c histories.Span) int {
		switch {
		case stated && (c.Begin == unplaced || c.End == unplaced):
			return 2*s.h.Len() + lastOp(c)
		case c.Outcome == histories.OK || !s.h.Process(c.Begin).Client():
			return s.h.Len() + lastOp(c)
		}
		return lastOp(c)
	}
	for i, c := range s.calls {
		if rank(c) > rank(s.calls[culprit]) {
			culprit = i
		}
	}
	return culprit
}

// crashLog returns the drawing of a crash or of a fatal line, or the zero drawing for another anomaly.
func (s subject) crashLog() (d drawing) {
	node := "the node"
	if len(s.Nodes) > 0 {
		node = s.services.Label(Plain(s.Nodes[0], 60))
	}
	lines := s.Log
	d.Caption = "The log of " + node + " ends with:"
	if quotes, _ := fact.Quotes.In(s.Facts); len(quotes) > 0 && kinds.TraitsOf(s.Kind).Crash == kinds.Exit {
		lines, d.Caption = nil, "From the log of "+node+":"
		for _, q := range quotes {
			lines = append(lines, fmt.Sprintf("%6d  %s", q.Number, q.Text))
		}
	} else if line, ok := fact.Logged.In(s.Facts); ok && lines == nil {
		lines, d.Caption = []string{line.Text}, fmt.Sprintf("Line %s of the log of %s:", number(line.Number), node)
	} else if text, ok := fact.Panic.In(s.Facts); ok && lines == nil {
		lines, d.Caption = strings.Split(text, "\n"), "The panic of "+node+":"
	}
	for _, line := range lines[max(0, len(lines)-crashLogLines):] {
		d.Log = append(d.Log, logLine(clip(line, crashLogLine)))
	}
	return d
}

// actor returns the node of a call, in its role, or "".
func (s subject) actor(c histories.Span) string {
	for _, i := range []int{c.End, c.Begin} {
		if s.Actors[i] != "" {
			return plain(s.Actors[i])
		}
	}
	return Plain(s.node(c.Begin), 60)
}

// node returns the node that has recorded op i, or was asked by it.
func (s subject) node(i int) string {
	if p := s.h.Process(i); !p.Client() && !p.Nemesis() && p != histories.World {
		return p.String()
	} else if j := s.h.Pair(i); s.h.Node(i) == "" && j >= 0 {
		return s.h.Node(j)
	}
	return s.h.Node(i)
}

// label returns the time of op i for display.
func (s subject) label(i int) string {
	if !s.timed {
		return "op " + number(i)
	}
	return secondsTo(s.h.Time(i), s.digits)
}

// name returns the name that the anomaly's sentence has for a call, such as "op 7".
func (s subject) name(c histories.Span) string { return fmt.Sprint("op ", citedOp(s.Anomaly, c)) }

// client returns the name of the client of a call, such as "process 3".
func (s subject) client(c histories.Span) string {
	return "process " + Plain(s.h.Process(c.Begin).String(), 30)
}

// party returns the client and the node of a call, or the process of a record.
func (s subject) party(c histories.Span) string {
	p := s.h.Process(c.Begin)
	switch actor := s.actor(c); {
	case p.Client() && actor != "":
		return s.client(c) + " → " + actor
	case p.Client():
		return s.client(c)
	case actor != "":
		return actor
	}
	return Plain(p.String(), 60)
}

// content returns the request and the result of a call. If the culprit lacks the element of the only
// other call, its text begins with that element.
func (s subject) content(c histories.Span) string {
	text := callText(s.h, c, s.words)
	request := callText(s.h, histories.Span{Begin: c.Begin, End: histories.Never}, s.words)
	if result, ok := strings.CutPrefix(text, strings.TrimSuffix(request, " [final]")+" "); ok && c.Outcome == histories.OK && s.h.Value(c.Begin) == nil {
		text = text[:len(text)-len(result)] + "→ " + result
	}
	if missing, ok := fact.Missing.In(s.Facts); ok && len(s.calls) == 2 && c == s.calls[s.culprit] && s.Facts[string(fact.Cycle)] == nil {
		text = "without " + value([]byte(missing), 60) + ": " + text
	}
	if s.h.Process(c.Begin).Client() && c.Outcome != histories.OK {
		text = map[histories.Type]string{histories.Fail: "failed: ", histories.Info: "outcome unknown: "}[c.Outcome] + text
	}
	return text
}

// Sizes in a drawing, in units of the SVG, which are pixels on a wide screen.
const (
	drawingWidth = 1120
	letterWidth  = 7.4 // of wide fonts, so that a text stays within its room
)

// A canvas is an SVG in the making. Its classes are those of page.css.
type canvas struct {
	shapes strings.Builder
	texts  strings.Builder // lie above all shapes
}

func (c *canvas) shape(format string, args ...any) { fmt.Fprintf(&c.shapes, format, args...) }

// fit shortens text to the given width.
func fit(text string, width float64) string {
	letters := int(width / letterWidth)
	if utf8.RuneCountInString(text) <= letters {
		return text
	}
	return string([]rune(text)[:max(letters-1, 0)]) + "…"
}

func widthOf(text string) float64 { return letterWidth * float64(utf8.RuneCountInString(text)) }

// text writes a text whose middle is at the height y.
func (c *canvas) text(x, y float64, class, text string) {
	fmt.Fprintf(&c.texts, `<text x="%.0f" y="%.0f" class="%s">%s</text>`, x, y+4, class, template.HTMLEscapeString(text))
}

func (c *canvas) line(x1, y1, x2, y2 float64, class string) {
	c.shape(`<path class="%s" d="M%.0f %.0fL%.0f %.0f"/>`, class, x1, y1, x2, y2)
}

func (c *canvas) box(x, y, width, height float64, class string) {
	c.shape(`<rect class="%s" x="%.0f" y="%.0f" width="%.0f" height="%.0f" rx="3"/>`, class, x, y, width, height)
}

func (c *canvas) dot(x, y float64, class string) {
	c.shape(`<circle class="%s" cx="%.0f" cy="%.0f" r="5"/>`, class, x, y)
}

// arrow draws a line with a head at its end.
func (c *canvas) arrow(x1, y1, x2, y2 float64, class string) {
	c.line(x1, y1, x2, y2, class)
	const length, spread = 8, 0.45
	back := math.Atan2(y1-y2, x1-x2)
	c.shape(`<path class="%s solid" d="M%.1f %.1fL%.0f %.0fL%.1f %.1f"/>`, class,
		x2+length*math.Cos(back-spread), y2+length*math.Sin(back-spread), x2, y2, x2+length*math.Cos(back+spread), y2+length*math.Sin(back+spread))
}

// done returns the drawing. kind names its type, for tests and styles.
func (c *canvas) done(kind string, height float64, caption string) drawing {
	svg := fmt.Sprintf(`<svg class="%s" viewBox="0 0 %d %.0f" role="group" aria-labelledby="caption">%s%s</svg>`, kind, drawingWidth, height, &c.shapes, &c.texts)
	return drawing{Caption: caption, SVG: template.HTML(svg)}
}
