package failover

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/replica"
)

const (
	loadSeconds = 5
	patience    = 10 * time.Second
)

var noon = time.Date(2027, 1, 9, 12, 0, 0, 0, time.UTC)

// A course returns the state of a server in each second of a run.
type course func(second int) replica.Server

func primary(position uint64, digest string) replica.Server {
	return replica.Server{Role: replica.Primary, Position: position, Digest: digest}
}

func standby(position uint64, digest string) replica.Server {
	return replica.Server{Role: replica.Replica, Position: position, Digest: digest, Behind: digest != "all"}
}

func always(s replica.Server) course { return func(int) replica.Server { return s } }

// then returns c until a second, and s from then on.
func (c course) then(from int, s replica.Server) course {
	return func(second int) replica.Server {
		if second < from {
			return c(second)
		}
		return s
	}
}

// surveyed returns a history with a survey in each second, of servers with the addresses a, b and so on. As a run
// does, it ends when its account is done.
func surveyed(t *testing.T, o Options, servers ...course) histories.History {
	var b histories.Builder
	a := NewAccount(o)
	for second := 0; second <= loadSeconds || !a.Done(); second++ {
		at := time.Duration(second) * time.Second
		survey := replica.Survey{Began: histories.Time(at), Clock: noon.Add(at), Final: second >= loadSeconds}
		for i, c := range servers {
			s := c(second)
			s.Address = string(rune('a' + i))
			survey.Servers = append(survey.Servers, s)
		}
		op := survey.Op()
		op.Index, op.Time = second, survey.Began
		a.Add(op)
		err := b.Add(op)
		if err != nil || at > 2*patience {
			t.Fatalf("survey %d: the run does not end, or has the error %v", second, err)
		}
	}
	return b.History()
}

func TestRedundancy(t *testing.T) {
	leader, current, down := always(primary(100, "all")), always(standby(100, "all")), replica.Server{Error: "connection refused"}
	unlinked := replica.Server{Role: replica.Replica, Detached: "has no link"}
	inShard := func(shard string, s replica.Server) course { s.Shard = shard; return always(s) }
	growing := func(from uint64, digest string) course {
		return func(second int) replica.Server { return standby(from+uint64(second), digest) }
	}
	for _, c := range []struct {
		name    string
		started bool // by torture
		servers []course
		want    checker.Verdict
		says    string
		waits   bool // until the deadline
	}{
		{"current", false, []course{leader, current}, checker.Valid, "the primary's data is at b", false},
		{"late", false, []course{leader, always(standby(50, "some")).then(9, standby(100, "all"))}, checker.Valid, "data is at b", false},
		{"paused", false, []course{leader, always(standby(50, "some"))}, checker.Invalid, "b stands still: it has some, but the primary a has all", true},
		{"outnumbers its primary", false, []course{leader, always(standby(50, "some")), always(standby(50, "some"))}, checker.Invalid, "c stands still", true},
		{"loses its link", false, []course{leader, current.then(2, unlinked)}, checker.Invalid, "it has no link", true},
		{"replays the writes of others", false, []course{leader, growing(10, "some")}, checker.Unknown, "b was still catching up", true},
		{"has passed the position, but lacks data", false, []course{leader, growing(100, "some")}, checker.Invalid, "b stands still", true},
		{"advances without a position", false, []course{leader, func(second int) replica.Server { return standby(0, fmt.Sprint(second)) }}, checker.Unknown, "still catching up", true},
		{"advances only at first", false, []course{leader, growing(10, "some").then(8, standby(18, "some"))}, checker.Invalid, "b stands still", true},
		{"copies all data", false, []course{leader, current.then(2, replica.Server{Role: replica.Replica, Detached: "has no link", Copying: true})}, checker.Unknown, "still catching up", true},
		{"is delayed", false, []course{leader, always(replica.Server{Role: replica.Replica, Digest: "some", Delay: "1h"})}, checker.Valid, "b is configured to lag by 1h", false},
		{"never replicated", true, []course{leader, always(unlinked)}, checker.Valid, "b has not replicated at any time", false},
		{"is removed in a drill", false, []course{leader.then(2, down), current.then(2, primary(100, "all"))}, checker.Valid, "a has not returned", false},
		{"stays down in a container", true, []course{leader, current.then(2, down)}, checker.Unknown, "b could not be compared with its primary (connection refused)", true},
		{"returns late in a container", true, []course{leader, current.then(2, down).then(12, standby(100, "all"))}, checker.Valid, "data is at b", false},
		{"answers only after the load", false, []course{always(down).then(5, primary(100, "all")), always(down).then(5, standby(50, "some"))}, checker.Invalid, "b stands still", true},
		{"never answers", false, []course{leader, always(down)}, checker.Valid, "b has never told its role (connection refused)", false},
		{"misses one survey", false, []course{leader, current.then(5, down).then(6, standby(100, "all"))}, checker.Valid, "data is at b", false},
		{"has no primary in sight", false, []course{current, current}, checker.Valid, "b has no primary that torture can reach", false},
		{"is deposed, and learns it late", false, []course{always(primary(60, "some")).then(9, standby(100, "all")), leader}, checker.Valid, "data is at a", false},
		{"is deposed, and never learns it", false, []course{always(primary(60, "some")), leader}, checker.Invalid, "a stands still", true},
		{"has the data of another shard", false, []course{inShard("x", primary(9, "all")), inShard("y", primary(9, "other")), inShard("y", standby(9, "all"))}, checker.Invalid, "the primary b has other", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := Options{Asks: true, Patience: patience, External: !c.started}
			h := surveyed(t, o, c.servers...)
			r := Checker(o).Check(t.Context(), h)
			said := slices.Concat(r.Checked, r.Unchecked, []string{r.Why})
			for _, a := range r.Anomalies {
				said = append(said, a.Why)
			}
			if r.Verdict != c.want || !strings.Contains(strings.Join(said, "\n"), c.says) {
				t.Errorf("the result is %v with %q, want %v with %q", r.Verdict, said, c.want, c.says)
			}
			if waited := h.Time(h.Len()-1).Duration() - loadSeconds*time.Second; waited >= patience != c.waits {
				t.Errorf("the run has waited for %v of %v", waited, patience)
			}
		})
	}
}

func TestSummary(t *testing.T) {
	named := func(name string) replica.Server { return replica.Server{Role: replica.Primary, Name: name} }
	at := func(second time.Duration) time.Time { return noon.Add(second * time.Second) }
	leader, down := always(primary(100, "all")), replica.Server{Error: "timeout"}
	for _, c := range []struct {
		name    string
		servers []course
		want    Summary
	}{
		{
			"a failover",
			[]course{leader.then(1, down).then(3, standby(50, "some")).then(4, standby(100, "all")), always(standby(100, "all")).then(2, primary(100, "all"))},
			Summary{Before: []string{"a"}, After: []string{"b"}, Promotions: []Promotion{{"b", at(2)}}, Replicas: []Copy{{Server: "a", State: "a has the primary's data", CaughtUp: at(4)}}},
		},
		{"a restart", []course{leader.then(1, down).then(3, primary(100, "all"))}, Summary{Before: []string{"a"}, After: []string{"a"}}},
		{
			"a failover behind one address",
			[]course{always(named("x")).then(2, named("y"))},
			Summary{Before: []string{"a (x)"}, After: []string{"a (y)"}, Promotions: []Promotion{{"a (y)", at(2)}}},
		},
	} {
		o := Options{Asks: true, Patience: patience, External: true}
		got, _ := Summarize(surveyed(t, o, c.servers...), checker.Result{}, o)
		c.want.Start = noon
		if got, want := string(histories.Encode(got)), string(histories.Encode(c.want)); got != want {
			t.Errorf("%s has the summary\n%s, want\n%s", c.name, got, want)
		}
	}
}
