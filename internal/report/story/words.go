package story

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/report/cast"
)

// word matches a name, such as n1, k2, or the id n1.2.7.
var word = regexp.MustCompile(`\w+(?:[./-]\w+)*`)

// nodeIDPattern matches an id that begins with the name of the node that gave it, such as n1.2.7.
const nodeIDPattern = `n\d+(?:\.(?:term)?\d+)+`

var nodeID = regexp.MustCompile(`^` + nodeIDPattern + `$`)

// longTime matches a duration with more than three decimals.
var longTime = regexp.MustCompile(`^\d+\.\d{4,}m?s$`)

// timed reports whether the history has times that tell its ops apart.
func (c *cluster) timed() bool {
	return c.h.Len() > 0 && time.Duration(c.h.Time(c.h.Len()-1)) >= 10*time.Microsecond
}

// time returns the time of op i, or its index in a history without times. It has more digits if
// that tells two ops of the anomaly apart, and no lead-up gives their order.
func (s *scene) time(i int) string {
	if !s.timed() {
		return fmt.Sprintf("op %d", i)
	}
	format := func(i, digits int) string { return fmt.Sprintf("%.*fs", digits, time.Duration(s.h.Time(i)).Seconds()) }
	alike := func(digits int) bool {
		return slices.ContainsFunc(s.ops, func(j int) bool { return j != i && format(j, digits) == format(i, digits) })
	}
	switch digits := cast.Digits(s.h, s.ops); {
	case s.protocol.kinds != nil || !s.proves(i) || !alike(digits):
		return format(i, digits)
	case !alike(6):
		return format(i, 6)
	}
	return fmt.Sprintf("%s [op %d]", format(i, 3), i)
}

func (s *scene) at(i int) string { return "at " + s.time(i) }

// between returns the time from op i to op j.
func (c *cluster) between(i, j int) time.Duration { return time.Duration(c.h.Time(j) - c.h.Time(i)) }

// brief returns d with three digits.
func brief(d time.Duration) string {
	unit := time.Duration(1)
	for d.Abs() >= 1000*unit && unit < time.Second {
		unit *= 10
	}
	return d.Round(unit).String()
}

// rounded returns d to a tenth of a millisecond, if it is longer than a millisecond and has more
// than three decimals in its unit.
func rounded(d time.Duration) string {
	if d > time.Millisecond && longTime.MatchString(d.String()) {
		d = d.Round(100 * time.Microsecond)
	}
	return d.String()
}

func clip(s string, n int) string {
	if len(s) <= n {
		return s
	}
	return strings.ToValidUTF8(s[:n], "") + "…"
}

func null(raw json.RawMessage) bool { return len(raw) == 0 || string(raw) == "null" }

// value returns a JSON value for display.
func value(raw json.RawMessage) string {
	if null(raw) {
		return "null"
	}
	return clip(string(raw), 70)
}

// list returns "a", "a and b", or "a, b and c".
func list(items []string) string {
	const most = 7
	if len(items) > most {
		items = append(items[:most-1:most-1], fmt.Sprintf("%d more", len(items)-most+1))
	}
	if len(items) < 2 {
		return strings.Join(items, "")
	}
	return strings.Join(items[:len(items)-1], ", ") + " and " + items[len(items)-1]
}

// capital returns a sentence with a capital letter, unless it begins with a name.
func capital(s string) string {
	first, _, _ := strings.Cut(s, " ")
	if slices.Contains(strings.Fields("a an at from on for the client clients reads messages torture transaction message call no process session thread request version update"), first) {
		return strings.ToUpper(s[:1]) + s[1:]
	}
	return s
}
