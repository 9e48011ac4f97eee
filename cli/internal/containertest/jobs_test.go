//go:build unix

package containertest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

// usherCluster needs a job before its nodes, and another one before they are ready. Only a client that
// resolves the name "first" can follow the redirections of beta.
const usherCluster = `services:
  keys: {image: IMAGE, command: keys, volumes: ["keys:/keys"]}
  alpha: &node
    image: IMAGE
    command: node
    volumes: ["keys:/keys:ro"]
    depends_on: {keys: {condition: service_completed_successfully}}
    networks: {default: {aliases: [first]}}
    x-torture: {alive: /alive, ready: /ready}
  beta:
    <<: *node
    environment: {LEADER: first}
    networks: [default]
  init:
    image: IMAGE
    command: init http://alpha:4000/init http://beta:4000/init http://page:4000
    restart: on-failure
    depends_on: {alpha: {condition: service_started}, beta: {condition: service_started}, page: {condition: service_healthy}}
    x-torture: {treat: job}
  page:
    image: IMAGE
    command: page
    healthcheck: {test: [CMD, /usher, exists, /usher]}
    x-torture: {treat: bystander}
  exporter: {image: IMAGE, command: exit 7, x-torture: {treat: bystander}}
volumes: {keys: {}}
`

// usherOverlap has a job that is healthy when it has written its files, and ends only after the nodes
// have started. Its nodes keep those files among their data.
const usherOverlap = `services:
  keys:
    image: IMAGE
    command: keys http://alpha:4000/alive http://alpha:4000/init
    healthcheck: {test: [CMD, /usher, exists, /keys/link]}
    volumes: ["keys:/keys"]
    x-torture: {treat: job}
  alpha: &node
    image: IMAGE
    command: node
    restart: always
    volumes: ["keys:/keys"]
    depends_on: {keys: {condition: service_healthy}}
    x-torture: {alive: /alive}
  beta: {<<: *node, environment: {LEADER: alpha}}
volumes: {keys: {}}
`

// usherSchedule returns the flags for one fault after the other, each of two seconds.
func usherSchedule(t *testing.T, faults ...string) []string {
	var schedule strings.Builder
	for i, f := range faults {
		kind := strings.Split(f, `"`)[1]
		fmt.Fprintf(&schedule, `{"time":"%dms","process":"nemesis/%s","f":"inject","value":{"id":"f%d","kind":%s}}`+"\n", 3000*i+500, kind, i, f)
		fmt.Fprintf(&schedule, `{"time":"%dms","process":"nemesis/%s","f":"cure","value":{"id":"f%d","kind":%[2]q}}`+"\n", 3000*i+2500, kind, i)
	}
	return []string{"--schedule", clitest.Write(t, "faults.jsonl", schedule.String()), "--time-limit", fmt.Sprintf("%ds", 3*len(faults))}
}

// outcomesUnder counts the outcomes of the operations at each node that lie within a verified fault.
func outcomesUnder(t *testing.T, dir, kind string) map[string]int {
	opened, err := store.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	h, counts, from := opened.History, map[string]int{}, -1
	for i, op := range h.All() {
		switch ofKind := op.Process.String() == "nemesis/"+kind; {
		case ofKind && op.F == histories.Inject && op.Type == histories.OK:
			from = i
		case ofKind && op.F == histories.Cure:
			return counts
		case from >= 0 && op.Process.Client() && op.Type != histories.Invoke && h.Pair(i) > from:
			counts[op.Node+" "+op.Type.String()]++
		}
	}
	return counts
}

func TestContainerJobs(t *testing.T) {
	clitest.Engine(t)
	program, err := clitest.Static()
	if err != nil {
		t.Fatal(err)
	}
	executable, image := strangertest.BuildUsher(t)
	s := strangers{program, "/usher client /usher", image, make(chan struct{}, 4)}
	begin := func(t *testing.T, compose string, args ...string) (p *clitest.Command, runs string) {
		runs = t.TempDir()
		file := clitest.Write(t, "compose.yaml", strings.ReplaceAll(compose, "IMAGE", image))
		common := []string{"run", "--compose", file, "--client", s.client, "--store", runs, "--timeout", "400ms", "--recovery", "500ms"}
		return clitest.Start(t, program, nil, append(common, args...)...), runs
	}
	end := func(t *testing.T, p *clitest.Command, runs string) (clitest.Result, string) {
		d := p.Wait(t)
		if d.Code == clitest.ExitUsage {
			t.Fatal(d)
		}
		dir := clitest.OnlyRun(t, runs)
		clitest.NothingLeft(t, clitest.Engine(t), dir)
		return d, dir
	}
	const split = `"partition","params":{"drop":{"n1":["n2"],"n2":["n1"]}}`

	s.part(t, "redirections", func(t *testing.T) {
		// The image has neither this executable nor this file, and no shell.
		client := executable + " client " + clitest.Write(t, "settings", "")
		p, runs := begin(t, usherCluster, append(usherSchedule(t, split, `"client","targets":["n2"]`), "--json", "--client", client, "--client-in", image, "--fatal-log", "^panic")...)
		d, dir := end(t, p, runs)
		skipIfLate(t, clitest.Decode[conduct.Outcome](t, d))
		d.Want(t, clitest.ExitValid, "bystander exporter ended with exit code 7")
		clitest.Run(t, "check", dir).Want(t, clitest.ExitValid, "the logs of 2 nodes")
		if seen := outcomesUnder(t, dir, "partition"); seen["n1 ok"] == 0 || seen["n2 ok"] == 0 {
			t.Errorf("a partition of the nodes cuts clients off: %v", seen)
		}
		if seen := outcomesUnder(t, dir, "client"); seen["n2 ok"] > 0 || seen["n2 info"] == 0 {
			t.Errorf("the fault client does not act on the container: %v", seen)
		}
		for file, want := range map[string]string{
			"init/log": "the first attempt fails\n", "page/log": "serving a page", "exporter/log": "my last words", "n2/client.log": "my node is at ",
		} {
			if log := clitest.Read(t, dir, "nodes", file); !strings.Contains(log, want) {
				t.Errorf("%s has %q, want %q", file, log, want)
			}
		}
		if log := clitest.Read(t, dir, "nodes", "init", "log"); strings.Count(log, "initialised") != 1 {
			t.Errorf("the job did not stay ended: %q", log)
		}
	})

	s.part(t, "fatal line", func(t *testing.T) {
		p, runs := begin(t, usherOverlap, append(usherSchedule(t, split), "--client-in", "beta", "--fatal-log", `lost contact with \w+$`)...)
		d, dir := end(t, p, runs)
		const why = "n2, line 1 of its log: lost contact with alpha" // the JSON has no name of a service
		told := []string{"log-pattern", "n2 (beta), line 1 of its log: lost contact with alpha"}
		d.Want(t, clitest.ExitInvalid, told...)
		o := clitest.Decode[conduct.Outcome](t, clitest.Run(t, "check", "--json", dir))
		// The node may repeat the line before the run has stopped. Only the first one has a time.
		i := slices.IndexFunc(o.Result.Anomalies, func(a checker.Anomaly) bool { return a.Kind == told[0] && a.Why == why })
		if i < 0 || len(o.Result.Anomalies[i].Ops) != 1 {
			t.Errorf("check finds no line with a time: %+v", o.Result.Anomalies)
		}
		again := t.TempDir()
		d, _ = end(t, clitest.Start(t, program, nil, "replay", dir, "--store", again), again)
		d.Want(t, clitest.ExitInvalid, append(told, "in a container of beta")...)
	})

	const node = "  alpha: {image: IMAGE, command: page, x-torture: {treat: node}}\n"
	for name, c := range map[string]struct {
		services string
		want     []string
	}{
		"failing job":   {"  setup: {image: IMAGE, command: exit 3, x-torture: {treat: job}}", []string{"job setup: it ended with exit code 3", "--treat setup=off", "my last words"}},
		"endless job":   {"  setup: {image: IMAGE, command: page, x-torture: {treat: job, boot: 2s}}", []string{"job setup: it has not ended after 2s", "--treat setup=bystander"}},
		"job as a node": {"  setup: {image: IMAGE, command: exit 0, restart: on-failure, x-torture: {treat: node}}", []string{"the process ended before", "--treat setup=job"}},
		"needed bystander": {
			"  gate: {image: IMAGE, command: exit 1, healthcheck: {test: [CMD, /usher, exists, /absent]}, x-torture: {treat: bystander}}\n" +
				"  beta: {image: IMAGE, command: page, depends_on: {gate: {condition: service_healthy}}, x-torture: {treat: node}}",
			[]string{"the system depends on gate", "before it was ready"},
		},
	} {
		s.part(t, name, func(t *testing.T) {
			p, runs := begin(t, "services:\n"+node+c.services, "--client", executable+" client /")
			d, _ := end(t, p, runs)
			d.Want(t, clitest.ExitFailed, c.want...)
		})
	}

	s.part(t, "interrupt", func(t *testing.T) {
		p, runs := begin(t, "services:\n"+node+"  setup: {image: IMAGE, command: page, x-torture: {treat: job}}", "--client-in", image)
		clitest.Eventually(t, "the job runs", func() bool {
			logs, _ := filepath.Glob(filepath.Join(runs, "*", "nodes", "setup", "log"))
			text, _ := os.ReadFile(strings.Join(logs, ""))
			return len(text) > 0
		})
		if err := p.Process.Signal(syscall.SIGINT); err != nil {
			t.Fatal(err)
		}
		d, _ := end(t, p, runs)
		d.Want(t, clitest.ExitUnknown, "interrupted")
	})
}
