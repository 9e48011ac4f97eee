package maelstrom

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/kafka"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// checkLogs is the checker kafka for the sends and polls of h. It expects no messages of a node that refuses
// all final polls. So it sees a refused poll only if that is final, and its node has served another.
func checkLogs(ctx context.Context, h histories.History) checker.Result {
	serves := map[string]bool{}
	for s := range h.Spans() {
		if s.Outcome == histories.OK && h.Final(s.Begin) && h.F(s.Begin) == "poll" {
			serves[h.Node(s.Begin)] = true
		}
	}
	rest, err := without(h, func(s histories.Span) bool {
		f, telling := h.F(s.Begin), h.Final(s.Begin) && serves[h.Node(s.Begin)]
		return f == commitOffsets || f == listOffsets || f == "poll" && s.Outcome == histories.Fail && !telling
	})
	if err != nil {
		return checker.Result{Checker: kafkaLogs, Why: err.Error()}
	}
	return kafka.New(kafka.Options{}).Check(ctx, rest)
}

const (
	uncommittedOffset = "uncommitted-offset"
	missingAtNode     = "missing-at-node"
)

func declareOffsets() checker.Declaration {
	return checker.Declaration{
		Name:  "offsets",
		Doc:   "no listed offset skips a message that no client committed, and in the end each node returns each log up to its last message",
		Kinds: kinds.Names("offsets"),
		Looks: "committed offsets, and the ends of the logs at each node",
	}
}

// A sent is an acknowledged message.
type sent struct {
	offset int64
	op     int
}

// checkOffsets reports what the checker kafka leaves open. A node may lack a message for the time lag.
func checkOffsets(h histories.History, lag time.Duration) checker.Result {
	f := checker.Find(declareOffsets())
	logs := map[string][]sent{}
	for s := range h.Spans() {
		if s.Outcome == histories.OK && h.F(s.Begin) == "send" {
			for _, p := range lastOffsets(h.At(s.End)) {
				key := strconv.Itoa(p.key)
				logs[key] = append(logs[key], sent{p.offset, s.End})
			}
		}
	}
	if checker.EndingOf(h).Judged {
		reportMissing(f, h, logs, lag)
	}
	uncommitted := map[string]int64{} // by key: the least offset that no commit so far may cover
	for i := range h.Len() {
		var offsets map[string]int64
		switch end := h.Pair(i); {
		case !h.Process(i).Client():
		case h.F(i) == commitOffsets && h.Type(i) == histories.Invoke && (end < 0 || h.Type(end) != histories.Fail):
			json.Unmarshal(h.Value(i), &offsets)
			for key, offset := range offsets { // the order makes no difference
				uncommitted[key] = max(uncommitted[key], offset+1)
			}
		case h.F(i) == listOffsets && h.Type(i) == histories.OK:
			json.Unmarshal(h.Value(i), &offsets)
			for _, key := range slices.Sorted(maps.Keys(offsets)) {
				skipped := func(m sent) bool { return uncommitted[key] <= m.offset && m.offset < offsets[key] }
				if n := slices.IndexFunc(logs[key], skipped); n >= 0 {
					m := logs[key][n]
					f.Key = key
					f.Addf(uncommittedOffset, []int{m.op, i}, "op %d lists the committed offset %d, but no client had committed the message that op %d sent to offset %d",
						i, offsets[key], m.op, m.offset)
				}
			}
		}
	}
	return f.Result()
}

// A replica is the log of one key at one node.
type replica struct{ node, key string }

// reportMissing reports each log that goes on beyond the last final poll of a node, if that poll returned nothing and is not provisional.
func reportMissing(f *checker.Findings, h histories.History, logs map[string][]sent, lag time.Duration) {
	polledLater := map[replica]bool{}
	for _, s := range slices.Backward(slices.Collect(h.Spans())) {
		if s.Outcome != histories.OK || h.F(s.Begin) != "poll" || !h.Final(s.Begin) {
			continue
		}
		var steps [][3]json.RawMessage
		json.Unmarshal(h.Value(s.Begin), &steps)
		returned := lastOffsets(h.At(s.End))
		for _, step := range steps {
			at := replica{h.Node(s.Begin), string(step[1])}
			last := !polledLater[at]
			polledLater[at] = true
			if !last || catchup.Provisional(h, s.Begin) || slices.ContainsFunc(returned, func(p position) bool { return strconv.Itoa(p.key) == at.key }) {
				continue
			}
			from, _ := jsontext.Integer(step[2])
			due := func(m sent) bool { return m.offset >= from && h.Time(m.op).Add(lag) <= h.Time(s.Begin) }
			if n := slices.IndexFunc(logs[at.key], due); n >= 0 {
				m := logs[at.key][n]
				f.Key = at.key
				f.Addf(missingAtNode, []int{m.op, s.End}, "op %d sent a message to offset %d, but the final poll op %d at %s returned nothing from offset %d on",
					m.op, m.offset, s.End, at.node, from)
			}
		}
	}
}
