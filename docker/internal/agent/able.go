//go:build linux

package agent

import (
	"cmp"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"

	"github.com/torture-harness/torture/docker/internal/control"
)

// abilities tries which rules the kernel accepts from this agent. It maps each ability,
// such as AbleFilter, to "" or to the error. The rules in force do not change, and no
// tried rule remains.
func (u *kernelRules) abilities() map[string]string {
	u.mu.Lock()
	defer u.mu.Unlock()
	why := func(err error) string {
		if err == nil {
			return ""
		}
		return err.Error()
	}
	queueErr := tryRule(u.queueExpression()(queueIn))
	if queueErr == nil && u.in == nil {
		u.in, queueErr = openQueue(queueIn)
	}
	return map[string]string{
		AbleFilter:      why(tryRule(verdict(expr.VerdictDrop)...)),
		AbleLoss:        why(tryRule(chance(0.5)...)),
		AbleDuplicate:   why(tryRule(&expr.Immediate{Register: 1, Data: []byte{127, 0, 0, 1}}, &expr.Dup{RegAddr: 1})),
		AbleQueue:       why(queueErr),
		control.AbleTap: why(cmp.Or(queueErr, tryRawSocket())),
	}
}

// tryRule returns the error of installing a rule with these expressions. The rule is
// removed at once, and no packet can meet it. That removal drops all queued packets, so
// tryRule must precede the first fault.
func tryRule(exprs ...expr.Any) error {
	conn, err := nftables.New()
	if err != nil {
		return err
	}
	s := addTable(conn, tableName+"-try", *nftables.ChainPriorityRaw)
	idle := s.conn.AddChain(&nftables.Chain{Name: "idle", Table: s.table})
	// The kernel accepts xtables targets only in chains that a hook can reach.
	s.add(s.in, protocol(255), jump(idle))
	s.add(idle, exprs)
	s.conn.DelTable(s.table)
	return s.conn.Flush()
}
