package report

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

const (
	callsShown = 24   // maximum number of calls and of steps of an anomaly in a file
	callValue  = 2000 // maximum size of a value in a call, in bytes, after its lists were shortened
	listShown  = 12   // maximum length of a list that is not shortened
	listEnds   = 3    // number of elements that remain at each end of a shortened list
)

// callsOf returns the calls of an anomaly's ops, each once, in the order of a.Ops. A record
// counts as a call that takes no time. Ops that h lacks are left out.
func callsOf(h histories.History, a checker.Anomaly) (calls []histories.Span) {
	seen := map[int]bool{}
	for _, i := range a.Ops {
		if i < 0 || i >= h.Len() {
			continue
		}
		c := histories.Span{Begin: i, End: i, Outcome: h.Type(i)}
		if j := h.Pair(i); j >= 0 {
			c = histories.Span{Begin: min(i, j), End: max(i, j), Outcome: h.Type(max(i, j))}
		} else if c.Outcome == histories.Invoke {
			c.End, c.Outcome = histories.Never, histories.Info
		}
		if !seen[c.Begin] {
			seen[c.Begin], calls = true, append(calls, c)
		}
	}
	return calls
}

// lastOp returns the op by which sentences name a call: its completion, if it has one.
func lastOp(c histories.Span) int {
	if c.End == histories.Never {
		return c.Begin
	}
	return c.End
}

// citedOp returns the op by which an anomaly names its call c. Some checkers name a call of unknown outcome
// by its invocation.
func citedOp(a checker.Anomaly, c histories.Span) int {
	if slices.Contains(a.Ops, c.Begin) && !slices.Contains(a.Ops, c.End) {
		return c.Begin
	}
	return lastOp(c)
}

// calls writes a table of the calls of an anomaly, in the order of the history. If there are
// more than most, it prefers those that the text said names.
func (t text) calls(a checker.Anomaly, said string, most int) {
	h := t.in.History
	all := callsOf(h, a)
	if len(all) == 0 {
		return
	}
	words := wordsOf(said)
	named := func(c histories.Span) bool { return words[fmt.Sprint(lastOp(c))] || words[fmt.Sprint(c.Begin)] }
	var shown, others []histories.Span
	for _, c := range all {
		if named(c) {
			shown = append(shown, c)
		} else {
			others = append(others, c)
		}
	}
	shown = append(shown, others...)[:min(len(all), most)]
	slices.SortFunc(shown, func(a, b histories.Span) int { return cmp.Compare(lastOp(a), lastOp(b)) })

	table := &strings.Builder{}
	tw := tabwriter.NewWriter(table, 0, 0, 2, ' ', tabwriter.DiscardEmptyColumns)
	node := ""
	if slices.ContainsFunc(shown, func(c histories.Span) bool { return h.Node(lastOp(c)) != "" }) {
		node = "node"
	}
	fmt.Fprintf(tw, "  op\vinvoked\vtime\vprocess\v%s\vtype\vcontent\n", node)
	colours := []string{dim}
	for _, c := range shown {
		i, invoked := lastOp(c), "–"
		outcome, colour := typeCell(c.Outcome, h.Process(i))
		if h.Type(c.Begin) == histories.Invoke {
			invoked = fmt.Sprint(c.Begin)
		}
		if c.End == histories.Never {
			outcome = "open"
		}
		fmt.Fprintf(tw, "  %d\v%s\v%s\v%s\v%s\v%s\v%s\n", i, invoked, seconds(h.Time(i)), t.in.label(h.Process(i).String()), t.in.label(h.Node(i)), outcome, callText(h, c, words))
		colours = append(colours, colour)
	}
	tw.Flush()
	t.lines(table.String(), colours)
	if more := len(all) - len(shown); more > 0 {
		fmt.Fprintf(t, "  %s\n", t.paint(dim, "… and "+plural(more, "more call")))
	}
}

// callText returns the content of a call, such as "write k3 5" or "add 2 → 7", and its error.
// Long lists keep their ends, and the elements that are among words.
func callText(h histories.History, c histories.Span, words map[string]bool) string {
	op := h.At(lastOp(c))
	asked := h.Value(c.Begin)
	answered := op.Value
	parts := []string{plain(clip(op.F, textValue)), value(op.Key, textValue)}
	switch {
	case answered == nil || bytes.Equal(asked, answered):
		parts = append(parts, value(shortened(asked, words), callValue))
		if asked == nil {
			parts = append(parts, nullResult(c.Outcome, op.F))
		}
	case asked == nil || asked[0] == '[' && answered[0] == '[': // a transaction's answer repeats its request
		parts = append(parts, value(shortened(answered, words), callValue))
	default:
		parts = append(parts, value(shortened(asked, words), callValue), "→", value(shortened(answered, words), callValue))
	}
	if op.Error != "" {
		parts = append(parts, "("+plain(clip(op.Error, textValue))+")")
	}
	if op.Final {
		parts = append(parts, "[final]")
	}
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), " ")
}

// nullResult returns "null" if an op of this type and f, without a value, has found nothing. Otherwise it returns "".
func nullResult(t histories.Type, f string) string {
	if t == histories.OK && (kinds.Reads(f) || f == "dequeue" || f == "pop") {
		return "null"
	}
	return ""
}

var word = regexp.MustCompile(`[\pL\pN_-]+(?:\.[\pL\pN_-]+)*`)

// wordsOf returns the words and numbers of a text.
func wordsOf(text string) map[string]bool {
	words := map[string]bool{}
	for _, w := range word.FindAllString(text, -1) {
		words[w] = true
	}
	return words
}

// shortened returns a JSON value in which each long list has only its ends, and the elements
// that are among words. A note such as "…240 more…" stands for the others. The
// micro-operations of a transaction are all kept.
func shortened(raw json.RawMessage, words map[string]bool) json.RawMessage {
	return shortenedTo(raw, words, 4)
}

// shortenedTo is shortened for lists down to the given depth.
func shortenedTo(raw json.RawMessage, words map[string]bool, depth int) json.RawMessage {
	var elements []json.RawMessage
	if depth == 0 || len(raw) < 2*listShown || raw[0] != '[' || json.Unmarshal(raw, &elements) != nil {
		return raw
	}
	var kept []string
	for i := 0; i < len(elements); i++ {
		from := i
		for len(elements) > listShown && i >= listEnds && i < len(elements)-listEnds &&
			!bytes.HasPrefix(elements[i], []byte(`["`)) && !words[string(bytes.Trim(elements[i], `":`))] {
			i++
		}
		if i-from == 1 { // the note would be longer
			i--
		} else if i > from {
			kept = append(kept, fmt.Sprintf("…%s more…", number(i-from)))
		}
		kept = append(kept, string(shortenedTo(elements[i], words, depth-1)))
	}
	return json.RawMessage("[" + strings.Join(kept, ",") + "]")
}
