package report

import (
	"fmt"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/internal/run/verdict"
)

// sentenceMax is the maximum size of a checker's words in a conclusion, in bytes.
const sentenceMax = 300

// conclusionOf returns the verdict of a result, and one sentence about it. The caller adds the next command.
func conclusionOf(in Input) layout.Conclusion {
	c := layout.Conclusion{Verdict: strings.ToUpper(in.Result.Verdict.String()), Subject: plain(in.title())}
	switch r := in.Result; {
	case r.Verdict == checker.Valid:
		c.Sentence = validSentence(in)
	case r.Verdict == checker.Invalid:
		c.Sentence = invalidSentence(in)
	case r.Verdict == checker.Vacuous && len(r.Anomalies) > 0:
		c.Sentence = "Too little happened: " + oneLine(in.why(r.Anomalies[0]))
	case r.Verdict == checker.Vacuous:
		c.Sentence = "Too little happened: " + firstReason(in)
	default:
		c.Sentence = "There is no verdict: " + firstReason(in)
	}
	return c
}

func validSentence(in Input) string {
	r := in.Result
	s := "No anomaly was found in " + plural(censusOf(in.History).calls, "operation")
	if len(r.Permitted) > 0 {
		s = "The only anomalies are permitted ones: " + plain(strings.Join(kindCounts(r, r.Permitted), ", "))
	}
	if unproven(r) != "" {
		s += ", but validity is not proven"
	}
	return s
}

// invalidSentence returns the sentence of the anomaly that the explanation is about.
func invalidSentence(in Input) string {
	anomalies := asEvidence(in, withoutStats(in.Result).Anomalies)
	if len(anomalies) == 0 {
		return "A guarantee was broken: " + firstReason(in)
	}
	s := in.kindTitle(anomalies[0]) + ": " + oneLine(in.why(anomalies[0]))
	if len(in.Unpromised) > 0 {
		s += fmt.Sprintf("; but %s promises nothing under %s", plain(in.Manifest.Target), plain(strings.Join(in.Unpromised, ", ")))
	}
	return s
}

// firstReason returns the first of the reasons for the verdict.
func firstReason(in Input) string {
	reasons := verdict.Reasons(in.Result)
	if len(reasons) == 0 {
		return "the checker names no reason"
	}
	return oneLine(in.services().Annotate(reasons[0].Why))
}

// oneLine returns a checker's sentence as a part of one line.
func oneLine(why string) string {
	return plain(clip(strings.Join(strings.Fields(why), " "), sentenceMax))
}
