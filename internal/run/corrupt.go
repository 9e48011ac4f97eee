package run

import (
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/corruption"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// Resolved gives the trial its system s, in which the images have supplied their volumes. It returns
// an error if the trial's faults are impossible in s.
func (tr *Trial) Resolved(s system.System) error {
	tr.System = &s
	if tr.Script != nil || !slices.ContainsFunc(tr.kinds, faultkind.NeedsFiles) {
		return nil
	}
	tr.faults.Replicas = realsystem.Replicas(s)
	return tr.faults.Validate()
}

// pinDamage makes each corruption of one node in script name the damage that it did in h.
func pinDamage(script []histories.Op, h histories.History) {
	done := map[string]corruption.Damage{}
	for i := range h.Len() {
		if h.F(i) != corruption.DamageRecord || h.Process(i).Client() {
			continue
		}
		if d, err := histories.Decode[corruption.Damage](h.At(i)); err == nil {
			done[d.Fault] = d
		}
	}
	for i, op := range script {
		if len(done) == 0 || op.F != histories.Inject || !op.Process.Nemesis() {
			continue
		}
		f, err := nemesis.Decode(op)
		d, ok := done[f.ID]
		if err != nil || !ok || len(f.Targets) != 1 {
			continue
		}
		p := &f.Params
		p.File, p.Byte, p.Length = corruption.Literal(d.File), &d.Byte, d.Length
		switch d.Shape {
		case corruption.Flip:
			p.Bit = &d.Bit
		case corruption.Misplace:
			p.Source = &d.Source
		}
		script[i].Value = histories.Encode(f)
	}
}
