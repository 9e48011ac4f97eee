//go:build unix

package externaltest

import (
	"context"
	"io"
	"net"
	"testing"
	"time"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

// withSecondNode returns d with a second address, which leads to the same store until the fault has noted itself in f.
// That address then drops all connections. If listens is false, it also takes no new one.
func withSecondNode(t *testing.T, d clitest.Depot, f trace, listens bool) (both clitest.Depot, second string) {
	l := loopback(t)
	serving, fail := context.WithCancel(t.Context())
	go func() {
		for f.String() == "" && serving.Err() == nil {
			time.Sleep(10 * time.Millisecond)
		}
		fail()
		if !listens {
			l.Close()
		}
	}()
	go func() {
		for {
			near, err := l.Accept()
			if err != nil {
				return
			}
			context.AfterFunc(serving, func() { near.Close() })
			far, err := new(net.Dialer).DialContext(serving, "tcp", d.Address)
			if err == nil {
				go func() { _, _ = io.Copy(far, near); far.Close() }()
				go func() { _, _ = io.Copy(near, far); near.Close() }()
			}
		}
	}()
	both, second = d, l.Addr().String()
	both.Address += "," + second
	return both, second
}

func TestANodeThatStaysAway(t *testing.T) {
	short.Skip(t, "runs in real time")
	t.Parallel()
	depot := strangertest.DepotExecutable(t)
	const listens, isGone = true, false
	t.Run("the other one serves", func(t *testing.T) {
		f := newTrace(t)
		d, second := withSecondNode(t, clitest.DepotAt(t, depot, ""), f, isGone)
		first := d.Address[:len(d.Address)-len(second)-1]
		d.Run(t, drillFlags(f.note("fault"), "", "--time-limit", "4s")...).
			Want(t, clitest.ExitValid, second+" has not returned", "writes at "+second+" before, none after", first+" before and after")
	})
	t.Run("the other one lacks writes", func(t *testing.T) {
		f := newTrace(t)
		d, _ := withSecondNode(t, clitest.DepotAt(t, depot, "dropped-adds"), f, isGone)
		d.Run(t, drillFlags(f.note("fault"), "")...).Want(t, clitest.ExitInvalid, "lost")
	})
	t.Run("it takes connections", func(t *testing.T) {
		f := newTrace(t)
		d, _ := withSecondNode(t, clitest.DepotAt(t, depot, ""), f, listens)
		d.Run(t, drillFlags(f.note("fault"), "", "--timeout", "400ms")...).Want(t, clitest.ExitUnknown, "n2")
	})
	t.Run("a hunt stops", func(t *testing.T) {
		f := newTrace(t)
		d, second := withSecondNode(t, clitest.DepotAt(t, depot, ""), f, isGone)
		d.Soak(t, t.TempDir(), drillFlags(f.note("fault"), "", "--seeds", "2")...).Want(t, clitest.ExitUnknown, "no drill followed seed 0, since "+second+" has not returned")
		f.want(t, "fault")
	})
}
