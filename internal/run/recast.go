package run

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
)

// recast replays a schedule in a world that does not repeat the original run exactly,
// such as containers. It adapts the schedule in three ways:
//
//   - An operation that began under a leader waits until there is a leader.
//   - A fault that struck the leader n2 strikes n4 if n4 leads now. The two nodes
//     exchange their names for the rest of the schedule, provided that it has treated
//     both alike so far. See following.
//   - The schedule's clock stops at the completion of each injection and cure until that
//     has completed here too. A container takes longer to start and to end than a
//     simulated node.
type recast struct {
	schedule gen.Generator // with the times of the original run
	primary  string        // the role of a leader
	reigns   []store.Reign
	undone   []store.Done // injections and cures that have not completed here, by original time

	late   time.Duration  // the delay relative to the original run
	naps   time.Duration  // the part of late spent on waiting for leaders
	look   histories.Time // when to look for leaders again
	missed int            // the index in reigns of leaders that were not found in time; -1: none
}

const (
	// recastNap is the pause before recast looks for leaders again.
	recastNap = 10 * time.Millisecond
	// recastWait limits the time that a replay spends on waiting for leaders.
	recastWait = 5 * time.Second
	// recastLinger is how much longer than the original a replay lasts, so that nodes can
	// finish restarts, elections and retries.
	recastLinger = time.Second
)

// newRecast returns a generator that replays script. m holds the leaders and the
// completed faults of the original run, and primary is the role of a leader.
func newRecast(script []histories.Op, m store.Manifest, primary string) gen.Generator {
	undone := awaited(script, m.Done)
	end := histories.Time(m.End)
	if len(undone) > 0 {
		end = max(end, undone[len(undone)-1].At)
	}
	schedule := &following{
		script: gen.Any(gen.Replay(script), lasting{end.Add(recastLinger)}), primary: primary, whole: true,
		led: func(op gen.Op) []string {
			_, leaders := leadersAt(m.Reigns, op.Time)
			return leaders
		},
	}
	return &recast{schedule: schedule, primary: primary, reigns: m.Reigns, undone: undone, missed: -1}
}

// awaited returns those entries of done whose operation is in script, by time. A user may
// have edited the script: operations may be missing, or begin later than the original
// completed.
func awaited(script []histories.Op, done []store.Done) (known []store.Done) {
	begun := map[[2]string][]histories.Time{}
	for _, op := range script {
		if op.Process.Nemesis() {
			what := [2]string{op.F, faultID(op)}
			begun[what] = append(begun[what], op.Time)
		}
	}
	for _, d := range done {
		what := [2]string{d.F, d.Fault}
		if times := begun[what]; len(times) > 0 {
			d.At = max(d.At, times[0])
			known, begun[what] = append(known, d), times[1:]
		}
	}
	slices.SortStableFunc(known, func(a, b store.Done) int { return cmp.Compare(a.At, b.At) })
	return known
}

func (r *recast) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	if ctx.Time < r.look {
		return nil, r, r.look
	}
	op, rest, at := r.schedule.Op(r.then(ctx))
	next := *r
	next.schedule = rest
	switch {
	case op == nil && rest == nil:
		return nil, nil, 0
	case op == nil && (at == 0 || len(r.undone) > 0 && at > r.undone[0].At):
		return nil, &next, 0 // until that is complete
	case op == nil:
		return nil, &next, at.Add(r.late)
	}
	reign, leaders := leadersAt(r.reigns, op.Time)
	if len(ctx.Playing(r.primary)) < len(leaders) && r.missed != reign {
		return r.wait(ctx.Time, reign)
	}
	op.Time = ctx.Time
	return op, &next, 0
}

// then returns ctx with the schedule's time in place of the world's.
func (r *recast) then(ctx gen.Context) gen.Context {
	ctx.Time = ctx.Time.Add(-r.late)
	if len(r.undone) > 0 {
		ctx.Time = min(ctx.Time, r.undone[0].At)
	}
	return ctx
}

// leadersAt returns the leaders at time t of the schedule, and their index in reigns; -1
// if there were none yet.
func leadersAt(reigns []store.Reign, t histories.Time) (reign int, names []string) {
	n, _ := slices.BinarySearchFunc(reigns, t, func(r store.Reign, t histories.Time) int { return cmp.Compare(r.From, t) })
	if n == 0 {
		return -1, nil
	}
	return n - 1, reigns[n-1].Leaders
}

// wait stops the schedule's clock for recastNap, after which it looks for leaders again.
func (r *recast) wait(now histories.Time, reign int) (*gen.Op, gen.Generator, histories.Time) {
	next := *r
	next.look = now.Add(recastNap)
	next.late += recastNap
	if next.naps += recastNap; next.naps > recastWait {
		next.missed = reign
	}
	return nil, &next, next.look
}

func (r *recast) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	next := *r
	next.schedule = gen.Tell(r.schedule, r.then(ctx), ev)
	if ev.Type != histories.Invoke && ev.Process.Nemesis() {
		next.done(ctx.Time, ev)
	}
	return &next
}

// done lets the schedule's clock go on if it waited for the completion op.
func (r *recast) done(now histories.Time, op histories.Op) {
	id := doneID(op)
	i := slices.IndexFunc(r.undone, func(d store.Done) bool { return d.F == op.F && d.Fault == id })
	if i < 0 {
		return
	}
	r.late = max(r.late, (now - r.undone[i].At).Duration())
	r.undone = slices.Delete(slices.Clone(r.undone), i, i+1)
}

// checkReigns returns an error unless reigns are in order and name only these nodes.
func checkReigns(reigns []store.Reign, nodes []string) error {
	var errs []error
	for i, r := range reigns {
		if i > 0 && r.From < reigns[i-1].From {
			errs = append(errs, fmt.Errorf("reigns[%d]: this period of leadership begins at %v, before the previous one. Sort the periods by time", i, r.From))
		}
		for _, n := range r.Leaders {
			if !slices.Contains(nodes, n) {
				errs = append(errs, fmt.Errorf("reigns[%d]: the leader %q is none of the nodes %v", i, n, nodes))
			}
		}
	}
	return errors.Join(errs...)
}

// Recorded returns m with the facts of h that a replay in another world needs: the
// leaders over time, and when injections and cures completed. primary is the role of a
// leader.
func Recorded(m store.Manifest, h histories.History, primary string) store.Manifest {
	m.Reigns, m.Done = reigns(h, primary), done(h)
	return m
}

func done(h histories.History) (all []store.Done) {
	for i, op := range h.All() {
		if op.Type != histories.Invoke && op.Process.Nemesis() {
			all = append(all, store.Done{F: op.F, Fault: doneID(op), At: h.Time(i)})
		}
	}
	return all
}

// doneID returns the ID of the fault whose injection or cure completed with op.
func doneID(op histories.Op) string {
	e, err := histories.Decode[nemesis.Evidence](op)
	if err != nil {
		return ""
	}
	return e.ID
}

// reigns returns the leaders in h over time: the nodes whose latest role was primary.
func reigns(h histories.History, primary string) []store.Reign {
	if primary == "" {
		return nil
	}
	var all []store.Reign
	var leaders []string
	for i := range h.Len() {
		f := h.F(i)
		if p := h.Process(i); p.Client() || p.Nemesis() || f != histories.RoleRecord && f != histories.SeenRoleRecord && f != histories.CrashRecord {
			continue
		}
		var value histories.Role
		_ = json.Unmarshal(h.Value(i), &value) // a record that is none of ours names no leader
		name := h.Process(i).String()
		at, led := slices.BinarySearch(leaders, name)
		switch leads := f != histories.CrashRecord && value.Role == primary; {
		case leads == led:
			continue
		case leads:
			leaders = slices.Insert(slices.Clone(leaders), at, name)
		default:
			leaders = slices.Delete(slices.Clone(leaders), at, at+1)
		}
		all = append(all, store.Reign{From: h.Time(i), Leaders: leaders})
	}
	return all
}
