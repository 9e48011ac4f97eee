package story

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// unrecovered tells which final requests a node did not serve, and when it last served one.
func unrecovered(s *scene) []string {
	asked := slices.DeleteFunc(slices.Clone(s.ops), func(i int) bool { return !s.h.Process(i).Client() })
	if len(asked) == 0 || fact.WholeSystem.In(s.Facts) {
		return nil
	}
	first, last := s.begin(asked[0]), asked[len(asked)-1]
	last = max(last, s.h.Pair(last))
	told := fmt.Sprintf("%s served no final %s between %s and %s%s", s.actor(last), s.request(last), s.time(first), s.time(last), s.quotedError(last))
	if healed := s.ops[0]; healed < first && fact.Healed.In(s.Facts) {
		told += ", although all faults had ended " + s.at(healed)
	}
	for i := first - 1; i >= 0; i-- {
		if s.h.Type(i) == histories.OK && s.h.Process(i).Client() && s.h.KeyID(i) == s.h.KeyID(last) && s.node(i) == s.node(last) {
			s.first, s.ops = min(s.first, i), []int{i, s.last} // the faults around its last success matter
			return []string{capital(told), fmt.Sprintf("Its last success on that object was %s %s", s.request(i), s.at(i))}
		}
	}
	return []string{capital(told), "It had served no request on that object before"}
}

// restartNear is the time within which a restart is mentioned before a crash that the log explains.
const restartNear = 5 * time.Second

// ended tells how the process of a node ended by itself, and what it last logged or was last asked.
func ended(s *scene) []string {
	if len(s.ops) != 1 || s.onlyClients() {
		return nil
	}
	n, exit := s.node(s.last), clip(decode[histories.Crash](s.h.Value(s.last)).Kind, 40)
	how := "ended by itself (" + exit + ")"
	if text, ok := fact.Panic.In(s.Facts); ok {
		how = "panicked with “" + clip(text, 200) + "”"
	} else if name, _ := fact.Crash.In(s.Facts); name != "" {
		how = "crashed with " + s.crashName(name) + " (" + exit + ")"
	}
	who := s.mention(n, s.roleAt(n, s.last-1))
	told := []string{fmt.Sprintf("The process of %s %s %s", who, how, s.at(s.last))}
	var lastWords []string
	quotes, _ := fact.Quotes.In(s.Facts)
	for _, line := range s.Log {
		if quotes == nil && line == strings.TrimLeft(line, " \t") && s.traits().Crash != kinds.Panic { // frames of a stack are indented
			lastWords = []string{"The last message in its log is “" + clip(line, 200) + "”"}
		}
	}
	if restart, ok := s.starting(n, s.last); ok {
		failed := fmt.Sprintf("%s failed to start: its process was restarted %s, and %s %s", who, s.at(restart), how, s.at(s.last))
		return append([]string{failed}, lastWords...)
	}
	for i := s.last - 1; i >= 0; i-- {
		switch {
		case s.node(i) != n:
		case slices.Contains(s.line.Restarts[n], i):
			return slices.Concat(told, []string{"It had restarted " + s.at(i)}, lastWords)
		case s.h.Process(i).Client() && s.h.Type(i) == histories.Invoke:
			if lastWords == nil && quotes == nil { // the log says more than a request that may be unrelated
				return append(told, fmt.Sprintf("The last request sent to it was %s %s", s.request(i), s.at(i)))
			}
			if s.h.Time(s.last)-s.h.Time(i) > histories.Time(restartNear) {
				return append(told, lastWords...)
			}
		}
	}
	return append(told, lastWords...)
}

// crashName returns the name of a crash. It has quotation marks only if a quoted line of the log has these words.
func (s *scene) crashName(name string) string {
	quotes, _ := fact.Quotes.In(s.Facts)
	if slices.ContainsFunc(quotes, func(q fact.Quote) bool { return strings.Contains(q.Text, name) }) {
		return "“" + clip(name, 250) + "”"
	}
	return clip(name, 250)
}

// logged quotes a line of a node's log. A line without a record in the history has no time and no role.
func logged(s *scene) []string {
	line, ok := fact.Logged.In(s.Facts)
	if !ok || s.Key == "" {
		return nil
	}
	s.nodes = []string{s.Key}
	if len(s.ops) > 0 {
		return []string{fmt.Sprintf("%s wrote “%s” %s, in line %d of its log", s.mention(s.Key, s.roleAt(s.Key, s.last)), clip(line.Text, 200), s.at(s.last), line.Number)}
	}
	return []string{fmt.Sprintf("%s wrote “%s” in line %d of its log", s.mention(s.Key, role{}), clip(line.Text, 200), line.Number)}
}
