package story

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// quoteMax limits the length of a quoted line of a log, in bytes.
const quoteMax = 200

// fromLogs returns a sentence for each passage that the anomaly quotes from the logs of nodes.
func (s *scene) fromLogs() (told []Sentence) {
	quotes, _ := fact.Quotes.In(s.Facts)
	for len(quotes) > 0 {
		first, n := quotes[0], 1 // a node has at most one crash or error, which its silence may follow
		for n < len(quotes) && quotes[n].Node == first.Node && quotes[n].Shows != fact.SignSilence {
			n++
		}
		if first.Shows == fact.SignSilence {
			told = append(told, sentences(s.silence(first))...)
		} else {
			told = append(told, sentences(s.passage(quotes[:n]))...)
		}
		quotes = quotes[n:]
	}
	return told
}

// surge returns a sentence about the error that began to fill the logs, or "".
func (s *scene) surge() string {
	e, ok := fact.Surge.In(s.Facts)
	if !ok || len(e.Nodes) == 0 {
		return ""
	}
	told := fmt.Sprintf("An error began to fill the log of %s at %s (line %d): %s", s.mentionVictim(e.Nodes[0], role{}), logTime(e.From), e.Number, inQuotes(fact.Quote{Text: e.Text}))
	if e.Frame != "" {
		told += ", in " + inQuotes(fact.Quote{Text: e.Frame})
	}
	loggers, earlier := "It was logged", "never"
	if len(e.Nodes) > 1 {
		loggers = s.names(e.Nodes, -1) + " logged it"
	}
	if e.Earlier > 0 {
		earlier = plural.Count(e.Earlier, "time")
	}
	return told + fmt.Sprintf(". %s %s until %s, and %s before", loggers, plural.Number(e.Count)+" times", logTime(e.To), earlier)
}

// silence returns the sentence about the last line before a silence.
func (s *scene) silence(q fact.Quote) string {
	told := fmt.Sprintf("The last log line of %s is at %s: %s", s.mentionVictim(q.Node, role{}), logTime(q.Time), inQuotes(q))
	if s.h.Len() == 0 {
		return told
	}
	rest := time.Duration(s.h.Time(s.h.Len()-1) - histories.Time(q.Time))
	return told + fmt.Sprintf(". It had logged steadily under load, but was silent for the remaining %s of the run", brief(rest))
}

// passage returns the sentence about the lines of one crash or error.
func (s *scene) passage(quotes []fact.Quote) string {
	var message, frames []string
	for _, q := range quotes {
		if q.Shows == fact.SignFrame {
			frames = append(frames, inQuotes(q))
		} else {
			message = append(message, inQuotes(q))
		}
	}
	first := quotes[max(0, slices.IndexFunc(quotes, func(q fact.Quote) bool { return q.Shows != fact.SignFrame }))]
	told := s.mention(first.Node, role{}) + " logged "
	if slices.ContainsFunc(quotes, showsCrash) && s.traits().Crash != kinds.Exit {
		told = s.mention(first.Node, role{}) + " ended by itself, after it had logged "
	}
	if message == nil {
		told += "a stack"
	}
	if told += list(message); first.Time != 0 {
		told += " at " + logTime(first.Time)
	}
	told += fmt.Sprintf(" (line %d)", first.Number)
	if frames != nil {
		told += ", in " + strings.Join(frames, ", called from ")
	}
	return told
}

func showsCrash(q fact.Quote) bool { return q.Shows == fact.SignCrash }

func inQuotes(q fact.Quote) string {
	return "“" + clip(strings.Join(strings.Fields(q.Text), " "), quoteMax) + "”"
}

// logTime returns the time of a line. It has few digits, since a line reaches torture with some delay.
func logTime(t time.Duration) string { return fmt.Sprintf("%.1fs", t.Seconds()) }
