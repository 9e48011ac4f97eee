package maelstrom

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"strconv"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/node"
)

// TrafficRecord names the record whose value is a Traffic.
const TrafficRecord = "traffic"

// Traffic counts all messages so far between nodes, and to and from services.
type Traffic struct {
	Messages int `json:"messages"`
}

// Names of figures in Result.Stats.
const (
	messagesStat     = "messages-per-operation"
	availabilityStat = "availability"
	laggedStat       = "final-read-lagged"
	latencyStat      = "stable-latency-ns" // of the checker set-full
)

const lowAvailability = "low-availability"

func declareShare() checker.Declaration {
	return checker.Declaration{
		Name: "share-of-ok", Doc: "the share of the operations that --availability demands succeeds", Kinds: kinds.Names("share-of-ok"),
		Looks: "the share of the operations that succeed",
	}
}

// parseShare returns the share that a value of --availability demands.
func parseShare(value string) (float64, error) {
	if value == "total" {
		return 1, nil
	}
	share, err := strconv.ParseFloat(cmp.Or(value, "0"), 64)
	if err != nil || !(0 <= share && share <= 1) {
		return 0, fmt.Errorf("--availability %s: want total, or a number from 0 to 1", value)
	}
	return share, nil
}

// counts are the numbers from which the figures follow.
type counts struct {
	messages int // -1: the history has no TrafficRecord
	calls    int
	load, ok int  // calls before the final phase, and those of them that succeeded
	firstBad int  // the last op of the first of them that did not
	reread   bool // a node's answer to the final read of the one set or counter has changed, so the first lagged
}

func count(h histories.History) counts {
	c, read := counts{messages: -1}, map[string]string{}
	for s := range h.Spans() {
		if s.End == histories.Never { // the run has ended early
			continue
		}
		if c.calls++; h.Final(s.Begin) { // final operations are repeated until they succeed
			if node := h.Node(s.Begin); s.Outcome == histories.OK && h.F(s.Begin) == "read" && h.Key(s.Begin) == nil {
				before, again := read[node]
				read[node] = string(h.Value(s.End))
				c.reread = c.reread || again && before != read[node]
			}
			continue
		}
		if s.Outcome == histories.OK {
			c.ok++
		} else if c.ok == c.load {
			c.firstBad = max(s.Begin, h.Pair(s.Begin))
		}
		c.load++
	}
	for i := h.Len() - 1; i >= 0 && c.messages < 0; i-- {
		var t Traffic
		if !h.Process(i).Client() && h.F(i) == TrafficRecord && json.Unmarshal(h.Value(i), &t) == nil {
			c.messages = t.Messages
		}
	}
	return c
}

// withFigures returns the checker of a workload with the figures in its statistics, and with the demand of --availability.
func withFigures(workload string, o node.Options, own checker.Checker) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		c, judge := count(h), own
		if least, err := parseShare(o.Flag(availabilityFlag)); err != nil {
			return checker.Find(declareShare()).Unknown(err)
		} else if least > 0 {
			judge = checker.All(workload, own, checker.Func(func(context.Context, histories.History) checker.Result { return c.judge(least) }))
		}
		r, stats := judge.Check(ctx, h), map[string]any{}
		maps.Copy(stats, r.Stats)
		if c.load > 0 {
			stats[availabilityStat] = float64(c.ok) / float64(c.load)
		}
		if c.calls > 0 && c.messages >= 0 {
			stats[messagesStat] = float64(c.messages) / float64(c.calls)
		}
		if c.reread && r.Verdict == checker.Valid {
			stats[laggedStat] = true
		}
		r.Stats = stats
		return r
	})
}

// judge reports an anomaly unless the share least of the load has succeeded.
func (c counts) judge(least float64) checker.Result {
	f := checker.Find(declareShare())
	if c.load > 0 && float64(c.ok)/float64(c.load) < least {
		f.Addf(lowAvailability, []int{c.firstBad}, "%d of %d operations succeeded, but --availability demands %s; op %d is the first that did not",
			c.ok, c.load, percent(least), c.firstBad)
	}
	return f.Result()
}

// percent returns a share as text. It rounds down, so that 100 % means all.
func percent(share float64) string {
	const epsilon = 1e-9 // 0.29 * 10000 is less than 2900
	return fmt.Sprint(math.Floor(share*10000+epsilon)/100, " %")
}

// Figures returns lines for the terminal about a judged run: messages per operation, stable latencies and availability.
// It leaves out those that r lacks.
func Figures(r checker.Result) (lines []string) {
	if n, ok := stat[float64](r, messagesStat); ok {
		lines = append(lines, fmt.Sprintf("messages per operation: %.2f", n))
	}
	if ns, ok := stat[map[string]time.Duration](r, latencyStat); ok {
		lines = append(lines, fmt.Sprintf("stable latency: median %d ms, maximum %d ms", ns["0.5"].Milliseconds(), ns["1"].Milliseconds()))
	}
	if share, ok := stat[float64](r, availabilityStat); ok {
		lines = append(lines, "availability: "+percent(share))
	}
	if lagged, _ := stat[bool](r, laggedStat); lagged {
		lines = append(lines, "a final read lagged until it was repeated, so Maelstrom, which reads once, may fail this run")
	}
	return lines
}

// stat returns the first statistic of this name in r or its parts. It goes through JSON, since r may come from a file.
func stat[T any](r checker.Result, name string) (value T, ok bool) {
	if v, has := r.Stats[name]; has && json.Unmarshal(histories.Encode(v), &value) == nil {
		return value, true
	}
	for _, part := range r.Parts {
		if value, ok = stat[T](part, name); ok {
			break
		}
	}
	return value, ok
}
