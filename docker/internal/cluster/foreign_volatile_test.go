package cluster

import (
	"testing"

	"github.com/torture-harness/torture/docker/agent"
	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/data/diskfault"
	"github.com/torture-harness/torture/internal/data/runclock"
	"github.com/torture-harness/torture/system"
)

// With --binary, the agents may be of an earlier revision, which knows no later version of the disks.
func TestAgentsGetAModelThatTheyKnow(t *testing.T) {
	answer := func(version int) agent.Response {
		return agent.Response{Control: string(histories.Encode(control.Response{Time: runclock.Read(), DiskVersion: version}))}
	}
	for agents, names := range [][]system.Writeback{{"none", "none", "none"}, {"former-none", "none", "none"}, {"former-none", "v1-none", "none"}} {
		cl := fakeCluster(t, nil, func(string, agent.Request) agent.Response {
			return []agent.Response{{Error: "unknown request"}, answer(0), answer(2)}[agents]
		})
		if err := cl.engineClock.measure(t.Context()); err != nil {
			t.Fatal(err)
		}
		for stored, want := range names {
			cl.Config.Foreign = &Foreign{Writeback: system.Writeback(diskfault.Versioned("none", stored))}
			if _, version := cl.DiskRules(); cl.agentsModel() != want || version != min(stored, agents) {
				t.Errorf("a run of version %d with agents of version %d has %s of version %d, want %s", stored, agents, cl.agentsModel(), version, want)
			}
		}
	}
}
