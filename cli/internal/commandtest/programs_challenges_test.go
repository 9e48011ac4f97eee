package commandtest

import (
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// A challenge is a published command of the Gossip Glomers (Fly.io and Kyle Kingsbury), without its --bin.
type challenge struct{ name, workload, flags string }

var challenges = []challenge{
	{"1", "echo", "--node-count 1 --time-limit 10"},
	{"2", "unique-ids", "--time-limit 30 --rate 1000 --node-count 3 --availability total --nemesis partition"},
	{"3a", "broadcast", "--node-count 1 --time-limit 20 --rate 10"},
	{"3b", "broadcast", "--node-count 5 --time-limit 20 --rate 10"},
	{"3c", "broadcast", "--node-count 5 --time-limit 20 --rate 10 --nemesis partition"},
	{"3d", "broadcast", "--node-count 25 --time-limit 20 --rate 100 --latency 100"},
	{"4", "g-counter", "--node-count 3 --rate 100 --time-limit 20 --nemesis partition"},
	{"5a", "kafka", "--node-count 1 --concurrency 2n --time-limit 20 --rate 1000"},
	{"5b", "kafka", "--node-count 2 --concurrency 2n --time-limit 20 --rate 1000"},
	{"6a", "txn-rw-register", "--node-count 1 --time-limit 20 --rate 1000 --concurrency 2n --consistency-models read-uncommitted --availability total"},
	{"6b", "txn-rw-register", "--node-count 2 --concurrency 2n --time-limit 20 --rate 1000 --consistency-models read-uncommitted --availability total --nemesis partition"},
	{"6c", "txn-rw-register", "--node-count 2 --concurrency 2n --time-limit 20 --rate 1000 --consistency-models read-committed --availability total --nemesis partition"},
}

// args returns the command line for a program, which gets the workload as its last argument.
func (c challenge) args(program []string, runs string) []string {
	args := append([]string{"maelstrom", "test", "-w", c.workload, "--seed", "1", "--store", runs}, strings.Fields(c.flags)...)
	return append(append(append(args, "--bin"), program...), c.workload)
}

func TestChallenges(t *testing.T) {
	t.Parallel()
	needVirtualTime(t)
	program := goNode(t)
	for _, c := range challenges {
		t.Run(c.name, func(t *testing.T) {
			if c.name != "3c" {
				short.Skip(t, "most challenges")
			}
			r := clitest.Run(t, append(c.args([]string{program}, t.TempDir()), "--time-limit", "4")...) // the benchmark takes the whole time
			if r.Want(t, clitest.ExitValid, "availability: 100 %"); c.workload == "broadcast" {
				says(t, r, clitest.ExitValid, "stable latency: median")
			}
		})
	}
}

// BenchmarkChallenges runs the command of each challenge, with its check and its report. The metric x-real-time is the
// simulated time over the wall-clock time, and program-s the processor time of the nodes themselves.
func BenchmarkChallenges(b *testing.B) {
	python(b)
	path, _ := interpreter()
	for language, program := range map[string][]string{"go": {goNode(b)}, "python": {path, "testdata/challenges.py"}} {
		for _, clock := range []string{"virtual", "real"} {
			b.Run(clock+"/"+language, func(b *testing.B) {
				var logSum, n float64
				for _, c := range challenges {
					var speed float64
					b.Run(c.name, func(b *testing.B) { speed = c.measure(b, program, clock == "real") })
					if speed > 0 { // -bench may leave it out
						logSum, n = logSum+math.Log(speed), n+1
					}
				}
				fmt.Printf("%s: geometric mean of %.1f times real time\n", b.Name(), math.Exp(logSum/n))
			})
		}
	}
}

var processorSeconds = regexp.MustCompile(`"processor-seconds":([\d.e-]+)`)

// measure reports the metrics of the challenge, and returns its speed.
func (c challenge) measure(b *testing.B, program []string, realTime bool) (speed float64) {
	var simulated, computed float64
	for b.Loop() {
		runs := b.TempDir()
		out, err := exec.Command(os.Args[0], append(c.args(program, runs), fmt.Sprint("--real-time=", realTime))...).CombinedOutput()
		if err != nil {
			b.Fatalf("%v: %s", err, out)
		}
		b.StopTimer()
		opened, err := store.Open(filepath.Dir(clitest.StoredRuns(runs)[0]))
		if err != nil || (opened.Manifest.Program.RealTime != "") != realTime {
			b.Fatalf("%v: %s", err, out)
		}
		log, _ := os.ReadFile(opened.Dir.Path(store.LogName))
		seconds, _ := strconv.ParseFloat(string(processorSeconds.FindSubmatch(log)[1]), 64)
		simulated, computed = simulated+opened.History.Time(opened.History.Len()-1).Duration().Seconds(), computed+seconds
		b.StartTimer()
	}
	speed = simulated / b.Elapsed().Seconds()
	b.ReportMetric(speed, "x-real-time")
	b.ReportMetric(computed/float64(b.N), "program-s")
	return speed
}
