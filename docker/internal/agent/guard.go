//go:build linux

package agent

import (
	"errors"
	"fmt"

	"github.com/google/nftables"
	"golang.org/x/sys/unix"
)

// disturbs reports whether r affects any packet.
func (r Rules) disturbs() bool {
	return r.Client || len(r.Deaf)+len(r.Loss)+len(r.Hold)+len(r.Duplicate)+len(r.Rate) > 0
}

// inspect returns Response.Tampered. It compares the number of rules in each chain, which reveals what
// a start script does by accident, such as nft flush ruleset. Rules in other tables do no harm: they
// cannot accept a packet that these drop.
func (u *kernelRules) inspect() (tampered bool, err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	table := &nftables.Table{Name: tableName, Family: nftables.TableFamilyIPv4}
	for chain, size := range u.guarded {
		rules, err := new(nftables.Conn).GetRules(table, &nftables.Chain{Name: chain, Table: table})
		if err != nil && !errors.Is(err, unix.ENOENT) {
			return u.tampered, fmt.Errorf("read the kernel's rules: %w", err)
		}
		u.tampered = u.tampered || len(rules) != size
	}
	return u.tampered, nil
}
