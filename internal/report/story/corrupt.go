package story

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/histories/corruption"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// damagesMax is the number of corruptions that an explanation describes.
const damagesMax = 4

// damages returns a sentence about the corruptions before the anomaly, or "". Damage may lie unread
// for any time, so no later fault displaces it. Damage that a restore has undone is left out.
func (s *scene) damages() string {
	if !s.recorded[corruption.DamageRecord] {
		return ""
	}
	var ops []int
	for i := 0; i < s.h.Len() && s.matters(i); i++ {
		switch f := s.h.F(i); {
		case s.h.Process(i).Client():
		case f == corruption.DamageRecord:
			ops = append(ops, i)
		case f == corruption.RefusalRecord:
			r := decode[corruption.Refusal](s.h.Value(i))
			ops = slices.DeleteFunc(ops, func(j int) bool {
				return r.Restored && s.node(j) == s.node(i) && decode[corruption.Damage](s.h.Value(j)).Fault == r.Fault
			})
		}
	}
	if len(ops) == 0 {
		return ""
	}
	more := ""
	if len(ops) > damagesMax {
		more, ops = fmt.Sprintf(" (the last %d of %d)", damagesMax, len(ops)), ops[len(ops)-damagesMax:]
	}
	var clauses []string
	for _, i := range ops {
		d := decode[corruption.Damage](s.h.Value(i))
		d.File = clip(d.File, 200)
		clauses = append(clauses, fmt.Sprintf("on the disk of %s, %s %s", s.mention(s.node(i), role{}), d, s.at(i)))
	}
	return "Corruptions until then" + more + ": " + strings.Join(clauses, "; ")
}

// toldAsDamage reports whether the records of its crash and its damage tell the fault iv.
func toldAsDamage(iv timeline.Fault) bool { return iv.Kind == "corrupt" && iv.Verified }

// exitedDamaged reports whether o began with the exit of a node that had a damaged file.
func (s *scene) exitedDamaged(o outage) bool {
	return strings.HasPrefix(o.Kind, "exit ") && s.line.Damage.Damaged(o.node, o.crash)
}
