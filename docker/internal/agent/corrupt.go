//go:build linux

package agent

import (
	"errors"
	"sync"

	"github.com/torture-harness/torture/docker/internal/damage"
)

// corrupter damages the files of a foreign node.
type corrupter struct {
	mu    sync.Mutex
	store *damage.Store // nil: not opened yet
}

func (a *agent) corrupt(h Hello, r damage.Request) (resp damage.Response, err error) {
	c := &a.corrupter
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case r.Open != nil:
		c.store, err = damage.Open(r.Open)
	case c.store == nil:
		err = errors.New("the agent has not been told the node's data directories")
	case r.Order != nil && a.sabotaged:
		resp.Damage, err = c.store.Pretend(*r.Order)
	case r.Order != nil:
		err = a.disks.changeBacking(func() (err error) {
			resp.Damage, err = c.store.Damage(*r.Order)
			return err
		})
	case r.Sample != nil:
		resp.Sample, err = c.store.Sample(*r.Sample)
	case r.Listen:
		err = startWitness(h)
	case r.Spoke:
		var packets int64
		packets, err = witnessed()
		resp.Spoke = packets > 0
	case r.Restore:
		err = a.disks.changeBacking(c.store.Restore)
	}
	return resp, err
}

// changeBacking lets change alter the backing directories of the mounted disks, if there are any. The
// sync before it empties the undo logs, which would revert the change at the next power loss. The
// power loss after it has nothing to discard but the kernel's cached pages and names.
func (d *disks) changeBacking(change func() error) error {
	d.sync()
	err := change()
	_, _, remount := d.losePower()
	return errors.Join(err, remount)
}
