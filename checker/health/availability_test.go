package health

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// The checker agrees with the definition: which requests must be served, and which were
// not. The definition looks at every op between a request and the last change before it.
func TestAvailabilityAgreesWithDefinition(t *testing.T) {
	roles := map[string]string{"n1": "router", "n2": "owner", "n3": "owner", "n4": "owner"}
	services := []Service{
		{Doc: "reads", Ops: []string{"read"}},
		{Doc: "with a majority", Needs: map[string]string{"owner": "majority"}, Settles: 2 * time.Second},
		{Doc: "with the router and one owner", At: []string{"owner"}, Needs: map[string]string{"router": "all", "owner": "one"}, Settles: time.Second},
		{Doc: "with all nodes", Needs: map[string]string{"router+owner": "all"}, Settles: 3 * time.Second},
		{Doc: "keys", At: []string{"router"}, Holder: "by"},
	}
	counted, refused, proven := 0, 0, 0
	checkertest.Sample(t, 1000, func(t *testing.T, r *rand.Rand) {
		h := checkertest.History(t, outages(r))
		o := AvailabilityOptions{Nodes: roles, Services: services, Answers: []string{"mismatch"}}
		nodes := slices.Sorted(maps.Keys(roles))
		a := availability{o: o, h: h, nodes: nodes, contact: timeline.Of(h).Contact(nodes), pools: map[pool]*refusals{}, silence: silence{by: map[station]*silent{}}}
		known := map[int]at{}
		for i, s := range services {
			a.read(i, s)
			got, want := map[string][2]int{}, map[string][2]int{}
			for p, c := range a.pools {
				if p.service == i && p.away != others {
					got[fmt.Sprintf("%s %s without %s", nodes[p.node], p.f, p.away)] = [2]int{c.all, c.refused}
				}
			}
			d := definition{h, roles, nodes, s, known}
			for c := range h.Spans() {
				away, must, early := d.must(c)
				if !must {
					continue
				}
				name := fmt.Sprintf("%s %s without %s", h.Node(c.Begin), h.F(c.Begin), away)
				n := want[name]
				n[0]++
				if c.Outcome != histories.OK && h.Error(c.End) != "mismatch" {
					n[1]++
					refused++
				}
				if early {
					proven++
				}
				want[name] = n
				counted++
			}
			if !maps.Equal(got, want) {
				t.Fatalf("%s:\ngot  %v\nwant %v%s", s.Doc, got, want, checkertest.Show(h))
			}
		}
	})
	if least := checkertest.Due(1000); counted < least || refused < least/2 || proven < least/10 {
		t.Errorf("%d requests had to be served, %d of them were not, and %d had to be served early: want %d", counted, refused, proven, least)
	}
}

// Slow answers are no refusals: neither if clients give up early, nor if the node answers late
// even while all nodes are in contact.
func TestSlowClusterIsAvailable(t *testing.T) {
	for _, c := range []struct {
		name                 string
		timeout, latency     time.Duration
		undisturbed, without bool // n1 answers while n2 is up, and while it is down
		want                 int
	}{
		{"n1 needs n2", time.Second, 0, true, false, 1},
		{"clients give up early", 300 * time.Millisecond, 0, true, false, 0},
		{"n1 is overloaded", time.Second, 0, false, false, 0},
		{"answers take long", time.Second, 200 * time.Millisecond, true, false, 0},
	} {
		var ops []histories.Op
		now := histories.Time(0)
		requests := func(answered bool) {
			for range 10 {
				now = now.Add(time.Second)
				client := histories.Process(len(ops))
				ops = append(ops, histories.Op{Time: now, Process: client, Type: histories.Invoke, F: "read", Node: "n1"})
				if answered {
					now = now.Add(c.latency)
					ops = append(ops, histories.Op{Time: now, Process: client, Type: histories.OK, F: "read", Node: "n1"})
				} else {
					now = now.Add(c.timeout)
					ops = append(ops, histories.Op{Time: now, Process: client, Type: histories.Info, F: "read", Node: "n1", Error: "timeout"})
				}
			}
		}
		requests(c.undisturbed)
		ops = append(ops, histories.Op{Time: now, Process: histories.Named("n2"), Type: histories.Info, F: histories.CrashRecord})
		requests(c.without)
		ops = append(ops, histories.Op{Time: now, Process: 1000, Type: histories.Invoke, F: "read", Node: "n3"}, histories.Op{Time: now, Process: 1000, Type: histories.OK, F: "read", Node: "n3"})
		o := AvailabilityOptions{Nodes: map[string]string{"n1": "", "n2": "", "n3": ""}, Services: []Service{{Doc: "reads"}}}
		if r := Availability(o).Check(t.Context(), checkertest.History(t, ops)); len(r.Anomalies) != c.want {
			t.Errorf("%s: got %v, want %d anomalies", c.name, r.Anomalies, c.want)
		}
	}
}

// A node that refuses many requests anyway does not need the nodes that are out of contact.
func TestUsualRefusalsAreNoAnomaly(t *testing.T) {
	for _, c := range []struct{ with, without, want int }{{0, 6, 1}, {1, 6, 1}, {2, 6, 0}, {3, 10, 0}} {
		var ops []histories.Op
		now := histories.Time(0)
		request := func(refused bool) {
			now = now.Add(time.Second)
			for _, typ := range []histories.Type{histories.Invoke, histories.OK} {
				op := histories.Op{Time: now, Process: 1, Type: typ, F: "read", Node: "n1"}
				if typ == histories.OK && refused {
					op.Type, op.Error = histories.Fail, "busy"
				}
				ops = append(ops, op)
			}
		}
		for i := range 10 {
			request(i < c.with)
		}
		ops = append(ops, histories.Op{Time: now, Process: histories.Named("n2"), Type: histories.Info, F: histories.CrashRecord})
		for i := range 10 {
			request(i >= 10-c.without)
		}
		o := AvailabilityOptions{Nodes: map[string]string{"n1": "", "n2": ""}, Services: []Service{{Doc: "reads"}}}
		if r := Availability(o).Check(t.Context(), checkertest.History(t, ops)); len(r.Anomalies) != c.want {
			t.Errorf("%d of 10 refused with n2, %d without: got %v, want %d anomalies", c.with, c.without, r.Anomalies, c.want)
		}
	}
}

// injection returns the ops of a verified injection, from a nemesis of its own.
func injection(at histories.Time, id, kind, victim string) (begin, end histories.Op) {
	begin = histories.Op{Time: at, Process: histories.Named("nemesis/" + id), Type: histories.Invoke, F: histories.Inject,
		Value: checkertest.Raw(`{"id":%q,"kind":%q,"targets":[%q]}`, id, kind, victim)}
	end = begin
	end.Type, end.Value = histories.OK, checkertest.Raw(`{"id":%q,"verified":true}`, id)
	return begin, end
}

// If a node's second pause may have begun after its first had ended, it may have become the leader in between.
// The others then need time for an election.
func TestGapBetweenFaultsIsAChange(t *testing.T) {
	const second = histories.Time(time.Second)
	first, firstDone := injection(0, "1", "pause", "n2")
	next, nextDone := injection(10*second, "2", "pause", "n2")
	cure, cured := first, firstDone
	cure.F, cure.Time, cured.F, cured.Time = histories.Cure, 10*second, histories.Cure, 10*second
	unverified, nextUnverified, failed := firstDone, nextDone, nextDone
	nextUnverified.Value = checkertest.Raw(`{"id":"2","verified":false}`)
	failed.Type, failed.Value = histories.Fail, checkertest.Raw(`{"id":"2"}`)
	unverified.Value = checkertest.Raw(`{"id":"1","verified":false}`)
	for name, c := range map[string]struct {
		order []histories.Op // the ops after the first pause's invocation
		want  int
	}{
		"the cure ends first":             {[]histories.Op{firstDone, cure, cured, next, nextDone}, 0},
		"the injection begins during it":  {[]histories.Op{firstDone, cure, next, cured, nextDone}, 0},
		"the injection lies within it":    {[]histories.Op{firstDone, cure, next, nextDone, cured}, 0},
		"it lies within the injection":    {[]histories.Op{firstDone, next, cure, cured, nextDone}, 0},
		"the injection ends during it":    {[]histories.Op{firstDone, next, cure, nextDone, cured}, 0},
		"the cure is never confirmed":     {[]histories.Op{firstDone, cure, next, nextDone}, 0},
		"it begins during the injection":  {[]histories.Op{firstDone, next, cure, nextDone}, 0},
		"the injection fails":             {[]histories.Op{firstDone, next, failed}, 1},
		"the first pause is not verified": {[]histories.Op{unverified, next, nextDone}, 0},
		"only the first one is verified":  {[]histories.Op{firstDone, next, nextUnverified}, 1},
		"the injection is complete first": {[]histories.Op{firstDone, next, nextDone, cure, cured}, 1},
	} {
		ops := slices.Concat([]histories.Op{first, c.order[0]}, servedReads(9*second), c.order[1:], lostReads(11*second))
		if !slices.ContainsFunc(c.order, func(op histories.Op) bool { return op.F == histories.Cure }) { // the first pause ends later
			begin, end := cure, cured
			begin.Time, end.Time = 20*second, 20*second
			ops = append(ops, begin, end)
		}
		if r := Availability(majorityOfThree).Check(t.Context(), checkertest.History(t, ops)); len(r.Anomalies) != c.want {
			t.Errorf("%s: got %v, want %d anomalies", name, r.Anomalies, c.want)
		}
	}
}

// The election may begin at any time in a gap between two pauses, even if the gap is longer than the settling time.
func TestNoDutyWithinAGap(t *testing.T) {
	const second = histories.Time(time.Second)
	first, firstDone := injection(0, "1", "pause", "n2")
	next, nextDone := injection(10*second, "2", "pause", "n2")
	cure, cured := first, firstDone
	cure.F, cure.Time, cured.F, cured.Time, nextDone.Time = histories.Cure, 10*second, histories.Cure, 20*second, 20*second
	ops := slices.Concat([]histories.Op{first, firstDone}, servedReads(9*second), []histories.Op{cure, next}, lostReads(16*second), []histories.Op{cured, nextDone})
	if r := Availability(majorityOfThree).Check(t.Context(), checkertest.History(t, ops)); len(r.Anomalies) > 0 {
		t.Errorf("got %v, want no anomaly", r.Anomalies)
	}
}

var majorityOfThree = AvailabilityOptions{
	Nodes:    map[string]string{"n1": "", "n2": "", "n3": ""},
	Services: []Service{{Doc: "reads", Needs: map[string]string{"": "majority"}, Settles: 5 * time.Second}},
}

// servedReads returns ten reads that n1 serves at once.
func servedReads(at histories.Time) []histories.Op {
	return slices.Repeat([]histories.Op{
		{Time: at, Type: histories.Invoke, F: "read", Node: "n1"},
		{Time: at, Type: histories.OK, F: "read", Node: "n1"},
	}, 10)
}

// lostReads returns two successive reads at n1 that time out after a second each.
func lostReads(at histories.Time) (ops []histories.Op) {
	for _, client := range []histories.Process{1, 2} {
		ops = append(ops, histories.Op{Time: at, Process: client, Type: histories.Invoke, F: "read", Node: "n1"})
		at = at.Add(time.Second)
		ops = append(ops, histories.Op{Time: at, Process: client, Type: histories.Info, F: "read", Node: "n1"})
	}
	return ops
}

// outages returns the history of a random cluster of four nodes, with faults and requests.
func outages(r *rand.Rand) (ops []histories.Op) {
	now, id := histories.Time(0), 0
	names := []string{"n1", "n2", "n3", "n4"}
	active, down := map[string]string{}, map[string]bool{} // faults by id; crashed nodes
	free := []histories.Process{0, 1, 2, 3, 4, 5}
	type open struct{ histories.Op }
	var waiting []open
	kinds := []string{"kill", "pause", "partition", "partition", "client", "duplicate", "loss", "membership"}
	step := int([]time.Duration{60, 400}[r.IntN(2)] * time.Millisecond)
	for range 40 + r.IntN(60) {
		now += histories.Time(r.IntN(step))
		op := histories.Op{Time: now}
		switch luck := r.IntN(12); {
		case luck == 0 && len(active) < 3:
			id++
			kind, victim := kinds[r.IntN(len(kinds))], names[r.IntN(4)]
			value := map[string]any{"id": fmt.Sprint(id), "kind": kind, "targets": []string{victim}}
			if kind == "loss" {
				value["params"] = map[string]any{"probability": 0.3}
			}
			if kind == "partition" {
				drop := map[string][]string{}
				for _, n := range names {
					if n != victim && r.IntN(4) > 0 {
						drop[victim] = append(drop[victim], n)
						if r.IntN(4) > 0 {
							drop[n] = []string{victim}
						}
					}
				}
				value["params"] = map[string]any{"drop": drop}
			}
			op.Process, op.Type, op.F, op.Value = histories.Named("nemesis/"+kind), histories.Invoke, histories.Inject, histories.Encode(value)
			active[fmt.Sprint(id)] = kind
			ops = append(ops, op)
			op.Type = histories.OK
			op.Value = histories.Encode(map[string]any{"id": fmt.Sprint(id), "verified": r.IntN(8) > 0})
			ops = append(ops, op)
		case luck == 1 && len(active) > 0:
			ids := slices.Sorted(maps.Keys(active))
			which := ids[r.IntN(len(ids))]
			op.Process, op.Type, op.F, op.Value = histories.Named("nemesis/"+active[which]), histories.Invoke, histories.Cure, histories.Encode(map[string]any{"id": which, "kind": active[which]})
			ops = append(ops, op)
			op.Type, op.Value = histories.OK, histories.Encode(map[string]any{"id": which, "verified": r.IntN(8) > 0})
			if r.IntN(3) > 0 {
				ops = append(ops, op)
			} else { // a pause begins during the cure
				id++
				active[fmt.Sprint(id)] = "pause"
				begin, end := injection(now, fmt.Sprint(id), "pause", names[r.IntN(4)])
				ops = append(ops, begin, op, end)
			}
			delete(active, which)
		case luck == 2:
			n := names[r.IntN(4)]
			op.Process, op.Type, op.F = histories.Named(n), histories.Info, histories.CrashRecord
			if down[n] {
				op.F = histories.RestartRecord
			}
			down[n] = !down[n]
			ops = append(ops, op)
		case luck < 8 && len(free) > 0:
			op.Process, op.Type, op.Node = free[0], histories.Invoke, names[r.IntN(4)]
			free = free[1:]
			op.F, op.Key = []string{"read", "write"}[r.IntN(2)], histories.Encode(r.IntN(2))
			waiting = append(waiting, open{op})
			ops = append(ops, op)
		case len(waiting) > 0:
			k := r.IntN(len(waiting))
			end := waiting[k].Op
			waiting = slices.Delete(waiting, k, k+1)
			free = append(free, end.Process)
			end.Time, end.Type = now, []histories.Type{histories.OK, histories.OK, histories.Fail, histories.Info}[r.IntN(4)]
			switch {
			case end.Type == histories.OK && r.IntN(4) > 0:
				end.Ext = map[string]json.RawMessage{"by": histories.Encode(names[r.IntN(4)])}
			case end.Type == histories.Fail:
				end.Error = []string{"busy", "mismatch"}[r.IntN(2)]
			}
			if end.Type == histories.Info {
				free = free[:len(free)-1] // such a client has a new process
				end.Error = "timeout"
			}
			ops = append(ops, end)
		}
	}
	return ops
}

// definition says in the obvious way which requests of a service must be served.
type definition struct {
	h     histories.History
	roles map[string]string
	nodes []string
	Service
	known map[int]at // results of at
}

// at is what matters at one op: the faults in force and the nodes that are down.
type at struct {
	out, mute, deaf map[string]bool // deaf: "n1 n2" if n1 does not hear n2
	rough, moved    bool
	turns           int // crashes and restarts until then
}

// gap reports whether after op i one fault that separates nodes may be over, while another may not be in force yet.
func (d definition) gap(i int) bool {
	var ending, beginning []int
	for _, v := range d.h.Intervals() {
		if v.Inject > i || v.CuredWell && v.Over <= i || !slices.Contains([]string{"kill", "pause", "membership", "partition"}, v.Kind) {
			continue
		}
		if !v.Verified || v.Cure >= 0 && v.Cure <= i {
			ending = append(ending, v.Inject)
		}
		if !v.Verified || v.InForce > i {
			beginning = append(beginning, v.Inject)
		}
	}
	return len(ending) > 0 && len(beginning) > 0 && (len(ending) > 1 || !slices.Equal(ending, beginning))
}

func (d definition) at(i int) at {
	if s, ok := d.known[i]; ok {
		return s
	}
	s := at{map[string]bool{}, map[string]bool{}, map[string]bool{}, false, false, 0}
	for k := range i + 1 {
		if p := d.h.Process(k); d.h.F(k) == histories.CrashRecord || d.h.F(k) == histories.RestartRecord {
			s.out[p.String()] = d.h.F(k) == histories.CrashRecord
			s.turns++
		}
	}
	for _, v := range d.h.Intervals() {
		if v.Inject > i {
			continue
		}
		s.moved = s.moved || v.Kind == "membership"
		if v.Over >= 0 && v.CuredWell && v.Over <= i {
			continue
		}
		var f struct {
			Targets []string
			Params  struct{ Drop map[string][]string }
		}
		if err := json.Unmarshal(v.Value, &f); err != nil {
			panic(err)
		}
		switch v.Kind {
		case "kill", "pause", "membership":
			s.out[f.Targets[0]] = true
			s.rough = s.rough || v.Kind == "membership"
		case "client":
			s.mute[f.Targets[0]] = true
		case "loss":
			s.rough = true
		case "partition":
			for n, from := range f.Params.Drop {
				for _, m := range from {
					s.deaf[n+" "+m] = true
				}
			}
		}
	}
	d.known[i] = s
	return s
}

func (s at) hear(a, b string) bool {
	return !s.out[a] && !s.out[b] && !s.deaf[a+" "+b] && !s.deaf[b+" "+a]
}

// group returns the nodes in contact with n, directly or not.
func (s at) group(nodes []string, n string) []string {
	if s.out[n] {
		return nil
	}
	all := map[string]bool{n: true}
	for range nodes {
		for a := range maps.Clone(all) {
			for _, b := range nodes {
				if !s.out[b] && (!s.deaf[a+" "+b] || !s.deaf[b+" "+a]) {
					all[b] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(all))
}

// serves reports whether node n can serve a request at op i, if holder stores the key.
func (d definition) serves(i int, n, holder string) bool {
	s := d.at(i)
	if s.out[n] || s.mute[n] || d.Holder != "" && (s.rough || s.moved || !s.hear(n, holder)) {
		return false
	}
	if len(d.Needs) == 0 {
		return true
	}
	group := s.group(d.nodes, n)
	for _, a := range group {
		for _, b := range group {
			if !s.hear(a, b) {
				return false
			}
		}
	}
	for roles, amount := range d.Needs {
		all, have := 0., 0.
		for _, m := range d.nodes {
			if strings.Contains(roles, d.roles[m]) {
				all++
				if slices.Contains(group, m) {
					have++
				}
			}
		}
		if amount == "all" && have < all || amount == "one" && have < 1 || amount == "majority" && have <= all/2 {
			return false
		}
	}
	return !s.rough && !d.gap(i)
}

// since returns the first op since which n can serve a request that ends at op i, with the
// same nodes in contact. It returns -1 if n cannot serve it.
func (d definition) since(i int, n, holder string) int {
	group := d.at(i).group(d.nodes, n)
	turns := d.at(i).turns
	for ; i >= 0 && d.serves(i, n, holder) && (len(d.Needs) == 0 || d.at(i).turns == turns && slices.Equal(d.at(i).group(d.nodes, n), group)); i-- {
	}
	return i + 1
}

// must reports whether the request c must be served, and the nodes that were away then.
// early means that this is so only because another node had served one.
func (d definition) must(c histories.Span) (away string, must, early bool) {
	n, holder := d.h.Node(c.Begin), ""
	if c.End == histories.Never || len(d.Ops) > 0 && !slices.Contains(d.Ops, d.h.F(c.Begin)) || len(d.At) > 0 && !slices.Contains(d.At, d.roles[n]) {
		return "", false, false
	}
	if c.Outcome == histories.Info && d.h.Time(c.End)-d.h.Time(c.Begin) < histories.Time(time.Second) {
		return "", false, false
	}
	if d.Holder != "" {
		for i := range c.Begin {
			if by := d.h.Ext(i, d.Holder); len(by) > 0 && string(d.h.Key(i)) == string(d.h.Key(c.Begin)) {
				holder = strings.Trim(string(by), `"`)
			}
		}
		if holder == "" {
			return "", false, false
		}
	}
	if !d.serves(c.End, n, holder) {
		return "", false, false
	}
	start := d.since(c.End, n, holder)
	if start > c.Begin {
		return "", false, false
	}
	wait := d.Settles
	if wait == 0 {
		wait = 500 * time.Millisecond
	}
	changed := histories.Time(0) // by the clock of the harness
	for i := range start + 1 {
		if (start > 0 || !d.h.Process(0).Client()) && (d.h.Process(i).Client() || d.h.Process(i).Nemesis()) {
			changed = d.h.Time(i)
		}
	}
	now := d.h.Time(c.Begin)
	if must = now >= changed.Add(wait); !must && len(d.Needs) > 0 {
		before, after := false, false
		for o := range d.h.Spans() {
			m := d.h.Node(o.Begin)
			if o.Outcome == histories.OK && m != n && slices.Contains(d.at(c.End).group(d.nodes, n), m) &&
				(len(d.Ops) == 0 || slices.Contains(d.Ops, d.h.F(o.Begin))) && (len(d.At) == 0 || slices.Contains(d.At, d.roles[m])) &&
				o.Begin >= start && d.serves(o.End, m, "") && d.since(o.End, m, "") == start && d.h.F(o.Begin) == d.h.F(c.Begin) {
				t := d.h.Time(o.End)
				before = before || t <= now && t >= now.Add(-500*time.Millisecond)
				after = after || t > now && t <= now.Add(500*time.Millisecond)
			}
		}
		must = before && after
		early = must
	}
	var names []string
	for _, m := range d.nodes {
		if !d.at(c.End).hear(n, m) {
			names = append(names, m)
		}
	}
	return strings.Join(names, ", "), must, early
}
