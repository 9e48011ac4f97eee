package docker

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/probe"
	"github.com/torture-harness/torture/system"
)

// closedGuest has a server that does not listen at its address, as during a restart.
type closedGuest struct {
	cluster.Guest
	address string
}

func (g closedGuest) Reach(ctx context.Context, timeout time.Duration) error {
	return probe.Ask(ctx, g.address, system.Probe{}, timeout)
}

func (closedGuest) Alive(context.Context, time.Duration) error { return nil }

func TestRefusedConnectionShowsThatClientsAreNotCutOff(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
	m := &cluster.Member{Guest: closedGuest{address: l.Addr().String()}}
	for _, inForce := range []bool{false, true} {
		if check := checkUnreachable(t.Context(), m, inForce)[0]; check.OK == inForce {
			t.Errorf("the fault should be in force: %t: got %+v", inForce, check)
		}
	}
}
