package external

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/drivers"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/targets/largevalues"
	"github.com/torture-harness/torture/system"
)

// These rates of operations replace a higher one in an estimate, since that stands for "no limit" and is not reached.
const clientRateMax, rateMax = 5000, 30000

// inspect returns the source of the run's clients, after a built-in client has found that the run harms no server. The servers
// are then watched until w.endGuard, which must follow the end of the clients.
func (w *world) inspect(ctx context.Context, setting run.Setting) (system.Connect, error) {
	s, m := *w.tr.System, w.tr.Manifest
	var lacksRoom atomic.Bool
	guard := database.NewGuard(loadOf(m), func(err error) {
		lacksRoom.Store(true)
		w.fail(err)
	})
	w.unguard = sync.OnceFunc(func() {
		guard.Close()
		if lacksRoom.Load() {
			makeRoom(s, m.FirstKey, setting)
		}
	})
	d, err := drivers.Guarded(s, m.FirstKey, guard)
	if err != nil {
		return nil, err
	}
	if d == nil {
		return realsystem.Connect(w.tr.Target, w.tr.Workload, s, store.Dir(setting.Dir)), nil
	}
	if inspector, ok := d.(database.Inspector); ok {
		var nodes []system.Endpoint
		for _, n := range s.Nodes {
			nodes = append(nodes, endpointOf(s, n))
		}
		err = inspector.Inspect(ctx, nodes)
	}
	if err != nil {
		guard.Close()
		return nil, errors.Join(err, database.NoteNoData(setting.Dir))
	}
	return drivers.Source(d), nil
}

// endGuard stops watching the servers, and removes the data of a run that has lacked room.
func (w *world) endGuard() {
	if w.unguard != nil {
		w.unguard()
	}
}

// makeRoom removes the data of a run that has lacked room, although that run is not valid.
func makeRoom(s system.System, firstKey int, setting run.Setting) {
	err := Remove(context.Background(), s, firstKey)
	if err == nil {
		setting.Say("the run's data has been removed, so that it does not fill the server")
		err = database.NoteNoData(setting.Dir)
	}
	if err != nil {
		setting.Say(fmt.Sprintf("remove the run's data: %v", err))
	}
}

// loadOf returns the load of the run m, at the rate of its busiest phase.
func loadOf(m store.Manifest) database.Load {
	rate := m.Rate
	for _, phase := range m.Load {
		rate = max(rate, phase.Rate)
	}
	load := database.Load{
		Workload: m.Workload, Variants: m.Variants, Clients: m.Clients,
		Rate: min(rate, float64(m.Clients*clientRateMax), rateMax), Duration: max(m.TimeLimit, m.End),
	}
	if slices.Contains(m.Variants, variant.LargeValues) {
		load.Padding = int64(largevalues.Mean(m.Rate, cmp.Or(m.SizedFor, m.TimeLimit)))
	}
	return load
}
