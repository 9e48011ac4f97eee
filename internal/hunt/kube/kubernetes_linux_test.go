package kube_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

// onCluster are the flags of a hunt in the test's cluster.
const onCluster = " --on kubernetes --registry http://" + registryHost + "/hunts"

// manySeeds is a hunt with valid, invalid and vacuous seeds.
const manySeeds = "hunt retry --bug reset-means-no-effect --time-limit 15s --seeds 3000 --keep-going --no-shrink"

// endless is a hunt that finds nothing.
const endless = "hunt retry --seeds 1000000 --pods 2"

// A site is a user's working directory.
type site struct {
	*cluster
	user, program, dir string
}

// A command is a process of torture.
type command struct {
	*exec.Cmd
	out  bytes.Buffer
	errs sharedBuffer
}

// A sharedBuffer can be read while a process writes to it.
type sharedBuffer struct {
	mu   sync.Mutex
	text []byte
}

func (b *sharedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.text = append(b.text, p...)
	return len(p), nil
}

func (b *sharedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return string(b.text)
}

// await waits until c has printed a match of the pattern to stderr.
func (c *command) await(t *testing.T, pattern string) {
	eventually(t, pattern, func() bool { return regexp.MustCompile(pattern).MatchString(c.errs.String()) })
}

// start starts torture with the words of line, and further arguments.
func (s site) start(t *testing.T, line string, more ...string) *command {
	c := &command{Cmd: s.inside(s.user, slices.Concat([]string{s.program}, strings.Fields(line), more)...)}
	c.Dir, c.Stdout, c.Stderr = s.dir, &c.out, &c.errs
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Process.Kill() })
	return c
}

// want waits for the end of c, and checks its exit code and that its output has the phrases.
func (c *command) want(t *testing.T, code int, phrases ...string) *command {
	t.Helper()
	_ = c.Wait()
	t.Logf("%s\n%s%.1500s", strings.Join(c.Args[3:], " "), &c.errs, &c.out)
	if got := c.ProcessState.ExitCode(); got != code {
		t.Fatalf("exit code %d, want %d", got, code)
	}
	for _, phrase := range phrases {
		if !strings.Contains(c.out.String()+c.errs.String(), phrase) {
			t.Errorf("the output lacks %q", phrase)
		}
	}
	return c
}

func (c *command) result(t *testing.T) (r hunts.Result) {
	if err := json.Unmarshal(c.out.Bytes(), &r); err != nil {
		t.Fatal(err)
	}
	return r
}

// records returns the paths of the final records in the site's store.
func (s site) records() []string {
	local, _ := filepath.Glob(s.dir + "/runs/shard-*.json")
	collected, _ := filepath.Glob(s.dir + "/runs/.hunts/*/shard-*.json")
	return append(local, collected...)
}

// verdicts returns a letter for each seed of manySeeds. It fails if a seed has two.
func (s site) verdicts(t *testing.T) string {
	letters := bytes.Repeat([]byte{'-'}, 3000)
	for _, path := range s.records() {
		var record struct {
			Shard    hunts.Shard
			Verdicts string
		}
		if err := store.Dir(filepath.Dir(path)).Load(filepath.Base(path), &record); err != nil {
			t.Fatal(err)
		}
		for i, letter := range []byte(record.Verdicts) {
			seed := record.Shard.Index - 1 + i*record.Shard.Of
			if letters[seed] != '-' {
				t.Fatalf("seed %d is counted twice", seed)
			}
			letters[seed] = letter
		}
	}
	return string(letters)
}

// A livePod is a running pod that is not being deleted.
type livePod struct {
	name, node string
	ended      bool
}

func (s site) pods(t *testing.T) (pods []livePod) {
	for line := range strings.Lines(s.kubectl(t, "get pods --no-headers --namespace "+s.user+
		" --output custom-columns=:.metadata.name,:.spec.nodeName,:.status.containerStatuses[0].ready,:.status.phase,:.metadata.deletionTimestamp")) {
		if f := strings.Fields(line); len(f) == 5 && f[3] == "Running" && f[4] == "<none>" {
			pods = append(pods, livePod{f[0], f[1], f[2] == "true"})
		}
	}
	return pods
}

func (s site) awaitPods(t *testing.T, n int) {
	eventually(t, fmt.Sprint(n, " running pods"), func() bool { return len(s.pods(t)) >= n })
}

func (s site) deletePod(t *testing.T, name string) {
	t.Log("deleting", name)
	s.kubectl(t, "delete pod --wait=false --ignore-not-found --namespace "+s.user+" "+name)
}

// nothingLeft checks the namespace, the registry and the store.
func (s site) nothingLeft(t *testing.T) {
	if left := s.kubectl(t, "get jobs,pods,services,secrets,persistentvolumeclaims --output name --namespace "+s.user); left != "" {
		t.Errorf("the cluster still has:\n%s", left)
		s.kubectl(t, "delete jobs --all --namespace "+s.user)
	}
	if tags := must(t, s.helper("tags", "hunts")); tags != "" {
		t.Errorf("the registry still has %s", tags)
	}
	runs, _ := store.List(s.dir + "/runs")
	for _, run := range runs {
		if run.Error != "" || !run.Complete && run.Manifest.World == "sim" {
			t.Errorf("%s is not a whole run: %s", run.Dir, run.Error)
		}
	}
}

func build(t *testing.T, module, pkg string) string {
	path := filepath.Join(t.TempDir(), filepath.Base(pkg))
	cmd := exec.Command("go", "-C", module, "build", "-o", path, pkg)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	must(t, cmd)
	return path
}

// TestKubernetes hunts in a real cluster of three nodes, and performs drills there.
func TestKubernetes(t *testing.T) {
	if os.Getenv("TORTURE_NIGHTLY") != "1" || os.Getenv("TORTURE_DOCKER") != "1" {
		t.Skip("takes half an hour, as root: TORTURE_NIGHTLY=1 TORTURE_DOCKER=1 go test ./internal/hunt/kube -v -timeout 100m")
	}
	torture, counter := build(t, "../../..", "./cmd/torture"), build(t, "../../../examples", "./counter")
	executable, image := strangertest.Build(t)
	c := startCluster(t)
	part := func(name, user string, test func(*testing.T, site)) {
		t.Run(name, func(t *testing.T) {
			s := site{c, user, torture, t.TempDir()}
			defer s.nothingLeft(t)
			test(t, s)
		})
	}
	part("own program", "plain", func(t *testing.T, s site) {
		s.program = counter
		testPlantedBug(t, s)
	})
	part("interrupt", "plain", testInterrupt)
	part("printed job", "plain", testPrintedJob)
	part("permission", "guest", func(t *testing.T, s site) {
		s.start(t, endless+onCluster).want(t, 255, "you may not create jobs, delete jobs, create pods/exec")
	})
	part("quota", "rationed", func(t *testing.T, s site) {
		s.kubectl(t, "create quota few --namespace rationed --hard requests.cpu=500m")
		s.start(t, endless+onCluster).want(t, 255, "no pod can start", "exceeded quota: few")
	})
	const engines = "hunt raft --world docker --pods 1" + onCluster + " --engine-image " + registryHost
	part("no privileges", "plain", func(t *testing.T, s site) {
		s.start(t, engines+"/docker:1").want(t, 255, "privileged container", "no pod can start", "violates PodSecurity")
	})
	part("no image", "trusted", func(t *testing.T, s site) {
		s.start(t, engines+"/docker:2").want(t, 255, "no pod can start: the image "+registryHost+"/docker:2 cannot be pulled")
	})
	part("compose", "trusted", func(t *testing.T, s site) { testCompose(t, s, executable, image) })
	part("drill", "trusted", testDrill)
	var local reference
	part("verdicts", "plain", func(t *testing.T, s site) { testVerdicts(t, s, local.get(t, s)) })
	part("losses", "plain", func(t *testing.T, s site) { testLosses(t, s, local.get(t, s)) })
}

func testPlantedBug(t *testing.T, s site) {
	r := s.start(t, "hunt counter --bug answers-early --seeds 100000 --pods 3 --json"+onCluster).want(t, 1).result(t)
	if r.Run == nil || r.Shrunk == nil || len(r.Problems) > 0 {
		t.Fatalf("want a run, a shrunk run and no problem: %+v", r)
	}
	s.start(t, "replay", r.Shrunk.Run).want(t, 1)
}

func testInterrupt(t *testing.T, s site) {
	hunt := s.start(t, endless+" --heartbeat 1s --json"+onCluster)
	hunt.await(t, `[1-9]\d* of 1000000 seeds.*2 pods`)
	_ = hunt.Process.Signal(os.Interrupt)
	if r := hunt.want(t, 2).result(t); r.State != store.Interrupted || r.Valid == 0 {
		t.Errorf("want the seeds of an interrupted hunt: %+v", r.Tally)
	}
}

func testPrintedJob(t *testing.T, s site) {
	known := filepath.Join(s.dir, "known.txt")
	if err := os.WriteFile(known, []byte("lost\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	apply := s.inside(s.user, "kubectl", "apply", "--filename", "-")
	apply.Stdin = &s.start(t, "hunt retry --seeds 9 --pods 2 --known known.txt --print-job"+onCluster).want(t, 0, "merge --on kubernetes").out
	must(t, apply)
	s.start(t, "merge --on kubernetes torture-other").want(t, 254, "hunt retry --known known.txt --seeds 9")
	s.start(t, "merge --on kubernetes --junit junit.xml").want(t, 0, "VALID  2 shards", "9 seeds", "absent  lost")
	if _, err := os.Stat(s.dir + "/junit.xml"); err != nil {
		t.Error(err)
	}
}

// testCompose hunts for a defect that only a power loss shows. The compose file needs a file beside it.
func testCompose(t *testing.T, s site, executable, image string) {
	const password = "Made-up-7"
	compose := fmt.Sprintf("services:\n  store:\n    image: %s\n    environment: {PASSWORD: "+password+"}\n    command: [-defect=$DEFECT]\n    deploy: {replicas: 3}\n    stop_grace_period: 1s\n", image)
	for name, content := range map[string]string{"compose.yaml": compose, ".env": "DEFECT=no-sync\n", "client.sh": "exec $1 client\n"} {
		if err := os.WriteFile(filepath.Join(s.dir, name), []byte(content), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	r := s.start(t, "hunt --compose compose.yaml --nemesis power,partition --for 10m --pods 2 --json"+onCluster+" --engine-image "+registryHost+"/docker:1",
		"--client", "sh client.sh "+executable).want(t, 1, "privileged container").result(t)
	if r.Run == nil || !slices.ContainsFunc(r.Groups, func(g hunts.Group) bool { return slices.Contains(g.Faults, "power") }) {
		t.Fatalf("want a run, and a find under power: %+v", r)
	}
	s.start(t, "check", r.Run.Run).want(t, 1, "INVALID")
	declaration := filepath.Join(s.dir, r.Run.Run, store.SystemName)
	text, _ := os.ReadFile(declaration) // Stat fails too
	if info, err := os.Stat(declaration); err != nil || info.Mode().Perm() != 0o600 || !bytes.Contains(text, []byte(password)) {
		t.Errorf("want a private declaration with the password: %v, %v, %s", info, err, text)
	}

	// A printed Job needs only kubectl apply.
	apply := s.inside(s.user, "kubectl", "apply", "--filename", "-")
	apply.Stdin = &s.start(t, "hunt --compose compose.yaml --nemesis none --steady --time-limit 3s --seeds 1 --pods 1 --print-job"+onCluster+" --engine-image "+registryHost+"/docker:1",
		"--client", "sh client.sh "+executable).want(t, 0, "created the Secret").out
	must(t, apply)
	s.start(t, "merge --on kubernetes").want(t, 0, "1 seed")
}

// A reference is the local result of manySeeds.
type reference struct {
	verdicts string
	time     time.Duration // of processors
}

// get returns the reference, which its first call determines.
func (r *reference) get(t *testing.T, s site) reference {
	if r.verdicts == "" {
		s.dir = t.TempDir()
		ended := s.start(t, manySeeds+" --shard 1/1").want(t, 1).ProcessState
		*r = reference{s.verdicts(t), ended.UserTime() + ended.SystemTime()}
	}
	return *r
}

// compare checks that each seed is counted once, with the verdict of the reference, and that each find has its run.
func (r reference) compare(t *testing.T, s site, result hunts.Result) {
	if got := s.verdicts(t); got != r.verdicts || strings.Contains(got, "-") {
		t.Errorf("verdicts:\n%s\nwant:\n%s", got, r.verdicts)
	}
	if invalid := strings.Count(r.verdicts, "i"); result.Seeds != 3000 || result.Invalid != invalid || len(result.Found) != invalid || len(result.Problems) > 0 {
		t.Errorf("want 3000 seeds, %d invalid ones, and no problem: %v", invalid, result)
	}
	for _, seed := range result.Found {
		if _, err := store.Open(filepath.Join(s.dir, seed.Run)); err != nil {
			t.Errorf("seed %d: %v", seed.Seed, err)
		}
	}
}

func testVerdicts(t *testing.T, s site, local reference) {
	before := podsTime()
	local.compare(t, s, s.start(t, manySeeds+" --pods 6 --json"+onCluster).want(t, 1).result(t))
	used := podsTime() - before
	t.Logf("result: processor time %.1f s in pods, %.1f s locally: %+.1f %%", used.Seconds(), local.time.Seconds(), 100*(used.Seconds()/local.time.Seconds()-1))
}

// testLosses loses the command, pods and a node. The node stays down.
func testLosses(t *testing.T, s site, local reference) {
	hunt := s.start(t, manySeeds+" --pods 6"+onCluster)
	s.awaitPods(t, nodeCount)
	_ = hunt.Process.Signal(syscall.SIGKILL)
	hunt.want(t, -1, "the hunt goes on")
	random := func() livePod {
		s.awaitPods(t, 1)
		pods := s.pods(t)
		return pods[rand.IntN(len(pods))]
	}
	s.deletePod(t, random().name)
	s.deletePod(t, random().name)

	// The command is closed with its terminal.
	merge := s.start(t, "merge --on kubernetes")
	merge.await(t, "collecting the Job")
	_ = merge.Process.Signal(syscall.SIGHUP)
	merge.want(t, 2, "the hunt goes on")

	var ended livePod
	eventually(t, "a pod that has ended", func() bool {
		pods := s.pods(t)
		i := slices.IndexFunc(pods, func(p livePod) bool { return p.ended })
		if i >= 0 {
			ended = pods[i]
		}
		return i >= 0
	})
	s.deletePod(t, ended.name) // with all of its results
	lost := random().node
	t.Log("halting", lost)
	halt(s.nodes[lost])

	// The pod of the first collected shard is deleted, in a race with its release.
	earlier := s.records()
	merge = s.start(t, "merge --on kubernetes --json")
	var fresh []string
	for began := time.Now(); len(fresh) == 0; time.Sleep(time.Millisecond) {
		if fresh = slices.DeleteFunc(s.records(), func(path string) bool { return slices.Contains(earlier, path) }); time.Since(began) > 15*time.Minute {
			t.Fatal("no shard is collected")
		}
	}
	var shard int
	_, _ = fmt.Sscanf(filepath.Base(fresh[0]), "shard-%d", &shard)
	if s.kubectl(t, fmt.Sprint("delete pods --wait=false --namespace plain --output name --selector batch.kubernetes.io/job-completion-index=", shard-1)) == "" {
		t.Errorf("shard %d had no pod to delete", shard)
	}
	local.compare(t, s, merge.want(t, 1).result(t))
}
