package run

import (
	"errors"
	"fmt"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/nemesis"
)

// can returns the abilities of p. Each of torture's worlds has its own in the package worldkind. Any
// other place has those that follow from Exact and External, even if it shares a name with such a world.
func (p Place) can() worldkind.Traits {
	if w := worldkind.Named(p.Name); w.Name != "" && w.Title == p.Title && w.Repeatable == p.Exact && w.External == p.External {
		return w
	}
	if p.Exact {
		return worldkind.Traits{Repeatable: true, InProcess: true, VirtualTime: true, CrashPoints: true, Cost: worldkind.Simulator.Cost}
	}
	return worldkind.Traits{SlowsDisks: !p.External, Cost: worldkind.Containers.Cost}
}

// Repeatable reports whether a manifest and its schedule decide the whole history of a run in p.
// Only such a run can be shrunk by Shrink, or compared with its replay.
func (p Place) Repeatable() bool { return p.can().Repeatable && !p.paced }

// InProcess reports whether the nodes of p run inside this process, or as its children with --bin. They then
// need no engine, and leave nothing behind if the process dies.
func (p Place) InProcess() bool { return p.can().InProcess }

// realSyncMax is the longest time of a sync at a real system. It lasts through the recovery, in which nodes must answer in time.
const realSyncMax = 100 * time.Millisecond

// unsupported returns an error for each setting of m and each fault of script that p cannot enact.
func (p Place) unsupported(m store.Manifest, script []histories.Op) (errs []error) {
	can := p.can()
	if m.ServiceTime > 0 && can.Cost.Service == 0 {
		errs = append(errs, errors.New("--service-time works only in the simulator. Leave it out, or use --world sim"))
	}
	switch {
	case m.SyncTime == 0 || can.Cost.Sync > 0:
	case !m.System || !can.SlowsDisks:
		errs = append(errs, errors.New("--sync-time works only in the simulator, and for a real system that torture starts. Leave it out"))
	case m.SyncTime > realSyncMax:
		errs = append(errs, fmt.Errorf("--sync-time %v: want at most %v for a real system. For slower syncs, use the fault disk", m.SyncTime, realSyncMax))
	}
	if m.CPUs > 0 && can.Cost.CPUs == 0 {
		errs = append(errs, errors.New("--cpus works only in containers. In the simulator, use --service-time"))
	}
	if p.External && (!targetkind.Of(m).UserDeclared || len(m.Nemesis)+len(script) > 0) {
		errs = append(errs, fmt.Errorf("the world %s is only for the nodes of --at, and has neither faults nor schedules", p.Name))
	}
	if can.CrashPoints {
		return errs
	}
	for _, op := range script {
		if !op.Process.Nemesis() || op.F != histories.Inject {
			continue
		}
		if f, err := nemesis.Decode(op); err == nil && f.Params.At != nil {
			errs = append(errs, fmt.Errorf("op %d: fault %s: params.at sets a crash point, which only the simulator supports. Remove params.at, or use --world sim", op.Index, f.ID))
		} else if err == nil && f.Params.Then != nil {
			errs = append(errs, fmt.Errorf("op %d: fault %s: params.then sets further crashes, which only the simulator supports. Inject each as a fault, or use --world sim", op.Index, f.ID))
		}
	}
	return errs
}

// Moved returns the manifest and the script of a run for another world, which is the simulator or
// one of places. That world's timeout applies, and nodes have no cost. Crash points are removed
// unless it supports them.
func Moved(m store.Manifest, script []histories.Op, world string, places ...Place) (store.Manifest, []histories.Op, error) {
	p, err := placeOf(world, places)
	if err != nil {
		return m, script, err
	}
	m.World, m.Timeout, m.ServiceTime, m.SyncTime, m.CPUs = p.Name, 0, 0, 0, 0
	if !p.can().CrashPoints {
		script = WithoutPlaces(script)
	}
	return m, script, nil
}
