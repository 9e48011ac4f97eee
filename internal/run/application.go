package run

import (
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/targets/canary"
)

// dependencies returns the nodes of each service behind those that take clients. It returns nil
// unless the run is performed as an application.
func (tr *Trial) dependencies() map[string][]string {
	if !tr.Manifest.Application || tr.System == nil {
		return nil
	}
	return realsystem.Dependencies(*tr.System)
}

// recognizeApplication sets Manifest.Application of a new run, and adapts the faults of any application.
func (tr *Trial) recognizeApplication(isNew bool) {
	if isNew {
		tr.Manifest.Application = realsystem.Dependencies(*tr.System) != nil && !tr.Place.External
	}
	tr.faults.Pace.Dependencies = tr.dependencies()
}

// underLoad returns the time within which the system must serve its load after the last cure. It equals the time that
// final operations leave a system. It is 0 unless the system is an application, or the run is a drill or limits
// outages. Only the load can show the end of an outage.
func (tr *Trial) underLoad() time.Duration {
	limitsOutages := tr.Manifest.MaxOutage != nil && tr.Manifest.Quiet == 0
	if tr.dependencies() == nil && !tr.drills() && !limitsOutages {
		return 0
	}
	return tr.Manifest.Recovery + tr.finalPatience()
}

// withAftermath returns the phases before the recovery. Unless underLoad is 0, the load of the main phase goes
// on until the system has recovered.
func (tr *Trial) withAftermath(start histories.Time, main gen.Generator, canaries *canary.Phase) []gen.Generator {
	if tr.underLoad() == 0 {
		return []gen.Generator{main}
	}
	l := canary.Load{Shape: tr.rationed, Begins: func(main gen.Generator, now histories.Time) bool { return tr.expired(start, main, now) }}
	return []gen.Generator{canaries.Prolong(main, l), canaries.Pause()}
}
