//go:build unix

package containertest

import (
	"fmt"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

// A depotCase is a short run of internal/testaid/stranger/depot, and its expected result.
type depotCase struct {
	workload string   // "": the flags name a generator
	defect   string   // "": the store is correct, and the run must be valid
	anomaly  string   // kind by which the defect must show
	finds    string   // a defect that the run must claim to have had a chance at; "": any
	nodes    int      // 0: one
	faults   []string // one after the other, such as killOne
	flags    []string
}

// testDepot performs the runs, through the depot's client program.
func testDepot(t *testing.T, cases ...depotCase) {
	clitest.Engine(t)
	program, err := clitest.Static()
	if err != nil {
		t.Fatal(err)
	}
	executable, image := strangertest.BuildDepot(t)
	s := strangers{program, executable + " client", image, make(chan struct{}, 3)}
	for _, c := range cases {
		s.part(t, c.workload+" "+c.defect, func(t *testing.T) {
			runs := t.TempDir()
			args := slices.Concat([]string{"run", "--json", "--client", s.client, "--store", runs}, c.cluster(t, image), c.flags)
			if c.workload != "" {
				args = append(args, "--workload", c.workload)
			}
			d := clitest.Start(t, s.torture, nil, args...).Wait(t)
			if d.Code == clitest.ExitUsage {
				t.Fatal(d)
			}
			clitest.NothingLeft(t, clitest.Engine(t), clitest.OnlyRun(t, runs))
			o := clitest.Decode[conduct.Outcome](t, d)
			skipIfLate(t, o)
			if c.defect == "" {
				d.Want(t, clitest.ExitValid)
			} else if d.Want(t, clitest.ExitInvalid); !slices.ContainsFunc(o.Result.Anomalies, func(a checker.Anomaly) bool { return a.Kind == c.anomaly }) {
				t.Errorf("no anomaly %s: %s", c.anomaly, d)
			}
			if c.finds != "" && !slices.Contains(o.Finds, c.finds) {
				t.Errorf("the run claims to find only %q", o.Finds)
			}
		})
	}
}

// cluster returns the flags for the nodes, faults and times of c.
func (c depotCase) cluster(t *testing.T, image string) []string {
	file := clitest.Write(t, "compose.yaml", fmt.Sprintf(`services:
  store:
    image: %s
    command: [-defect=%s]
    deploy: {replicas: %d}
    x-torture: {alive: {send: '{"f":"ping"}', want: pong}}
`, image, c.defect, max(1, c.nodes)))
	flags := []string{"--compose", file, "--timeout", "600ms", "--recovery", "500ms"}
	if len(c.faults) == 0 {
		return append(flags, "--nemesis", "none", "--time-limit", "2s")
	}
	return append(flags, scheduled(t, c.faults...)...)
}
