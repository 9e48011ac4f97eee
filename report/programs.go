package report

import (
	"bytes"
	"io"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/report/story"
	"github.com/torture-harness/torture/internal/system/envsecret"
	"github.com/torture-harness/torture/internal/targets/maelstrom"
)

// This file has the parts of a report that only the run of a user's program has.

const (
	stderrLines = 12   // that an explanation quotes
	stderrBytes = 4096 // in which it looks for them
)

// aboutProgram returns the last sentences of an explanation. They quote the stderr of a node because of which the run
// has ended early, and say if Maelstrom would have let the anomaly pass.
func aboutProgram(in Input, anomalies []checker.Anomaly) (sentences []story.Sentence) {
	if in.Manifest.Program == nil || len(anomalies) == 0 {
		return nil
	}
	if last := in.History.Len() - 1; last >= 0 && in.History.Process(last) == histories.World && in.History.Node(last) != "" {
		sentences = append(sentences, stderrOf(in.Dir, in.History.Node(last))...)
	}
	if why := maelstrom.Stricter(in.Manifest.Workload, in.History, story.ExplainedFirst(storyRun(in), anomalies)[0]); why != "" {
		sentences = append(sentences, story.Sentence{Text: why})
	}
	return sentences
}

// stderrOf returns a sentence with the last lines in the log of a node, or none if the run's directory lacks that log.
func stderrOf(dir, node string) []story.Sentence {
	f, err := store.Dir(dir).OpenNode(node, store.NodeLogName)
	if err != nil {
		return nil
	}
	defer f.Close()
	size, _ := f.Seek(0, io.SeekEnd) // after an error, nothing is read
	end, _ := io.ReadAll(io.NewSectionReader(f, max(0, size-stderrBytes), stderrBytes))
	lines := bytes.FieldsFunc(end, func(r rune) bool { return r == '\n' || r == '\r' })
	if size > stderrBytes && len(lines) > 1 { // the cut may have taken the name from a secret
		lines = lines[1:]
	}
	if len(lines) == 0 {
		return []story.Sentence{{Text: node + " wrote nothing to stderr."}}
	}
	quote := story.Sentence{Text: "The stderr of " + node + " ends with:"}
	for _, line := range lines[max(0, len(lines)-stderrLines):] {
		quote.Steps = append(quote.Steps, story.Step{Text: clip(strings.ReplaceAll(envsecret.Set().Log(string(line)), "\t", " "), 300)})
	}
	return []story.Sentence{quote}
}

// programFigures returns the figures that Maelstrom gives too, such as the messages per operation.
func programFigures(in Input) []string {
	if in.Manifest.Program == nil || in.Manifest.Schedule {
		return nil
	}
	return maelstrom.Figures(in.Result)
}
