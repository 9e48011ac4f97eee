package cli

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/sim"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets/all"
)

// impossible lists faults that a way of sabotage does not change, and the reason.
var impossible = map[sim.Sabotage]map[nemesis.Kind]string{
	sim.OneWay: {
		nemesis.Kill:        "a process has no direction",
		nemesis.Stop:        "a process has no direction",
		nemesis.Power:       "a machine has no direction",
		nemesis.Pause:       "a process has no direction",
		nemesis.Clock:       "a clock has no direction",
		nemesis.Membership:  "who has left has left in both directions",
		nemesis.Maintenance: "an operation has no direction",
	},
	sim.Astray:  {nemesis.Maintenance: "it is for the node to say what it did"},
	sim.Endless: {nemesis.Maintenance: "nothing takes a transfer back"},
}

// confirmed lists faults that a node seems to have confirmed, although they had no effect. The
// history then shows a node that lies, so the run is also invalid.
var confirmed = map[sim.Sabotage]nemesis.Kind{sim.Idle: nemesis.Membership, sim.Endless: nemesis.Membership}

// For every kind of fault, a run is vacuous if the simulator only pretends to inject
// it, hits other nodes, affects one direction only, or does not cure it.
func TestSabotage(t *testing.T) {
	short.Skip(t, "a run for each kind of fault and sabotage")
	for _, kind := range nemesis.Kinds {
		for _, s := range []sim.Sabotage{"", sim.Idle, sim.Astray, sim.OneWay, sim.Endless} {
			t.Run(string(kind)+"/"+string(s), func(t *testing.T) {
				var out, errs bytes.Buffer
				a := &app{targets: all.Targets(), stdout: &out, stderr: &errs, sabotage: s, args: []string{
					"run", "raft", "--world", "sim", "--seed", "1", "--nemesis", string(kind), "--aim", "n1",
					"--interval", "1s", "--time-limit", "8s", "--recovery", "3s", "--rate", "40", "--store", t.TempDir(), "--json",
				}}
				code := a.execute()
				o := clitest.Decode[conduct.Outcome](t, clitest.Result{Args: a.args, Code: code, Stdout: out.String(), Stderr: errs.String()})
				why := impossible[s][kind]
				switch {
				case s == "" || why != "":
					if code != exitValid {
						t.Errorf("exit %d: %s; want a valid run %s", code, o.Result.Why, why)
					}
				case confirmed[s] == kind && (code != exitInvalid || kindsOf(o.Result)[0] != "early-ack"),
					confirmed[s] != kind && (code != exitVacuous || o.Verdict != checker.Vacuous):
					t.Errorf("exit %d, %s: %s", code, o.Verdict, o.Result.Why)
				default:
					want := "fault-not-verified:" + string(kind)
					if s == sim.Endless {
						want = "fault-not-cured:" + string(kind)
					}
					kinds := kindsOf(o.Result)
					if !slices.Contains(kinds, want) {
						t.Errorf("%s, and not %s", strings.Join(kinds, ", "), want)
					}
				}
			})
		}
	}
}

func kindsOf(r checker.Result) (kinds []string) {
	for _, a := range r.Anomalies {
		kinds = append(kinds, a.Kind)
	}
	return kinds
}
