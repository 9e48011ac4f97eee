package spec

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/hunt/hunts"
)

// WorkersMax is the largest value of --workers.
const WorkersMax = 1024

// OnKubernetes is the only value of --on.
const OnKubernetes = "kubernetes"

// CheckOn returns an error for a wrong value of --on.
func CheckOn(value string) error {
	if value != OnKubernetes {
		return fmt.Errorf("--on %s: want %s", value, OnKubernetes)
	}
	return nil
}

// CheckPositive returns an error unless the value of the named flag is a finite number or duration above 0.
func CheckPositive(name, value string) error {
	n, err := strconv.ParseFloat(value, 64)
	if err != nil {
		d, _ := time.ParseDuration(value)
		n = d.Seconds()
	}
	if n <= 0 || math.IsInf(n, 0) || math.IsNaN(n) {
		return fmt.Errorf("--%s %s: want more than 0", name, value)
	}
	return nil
}

// CheckCommand returns an error if the value of the named flag is an empty command, as from a variable
// that is not set. The run would otherwise go without that program.
func CheckCommand(name, value string) error {
	if strings.TrimSpace(value) == "" {
		return fmt.Errorf(`--%s is empty: want a shell command, such as "python3 %[1]s.py"`, name)
	}
	return nil
}

// checkPositive applies CheckPositive to the given flags that match and have the trait positive.
func (s Spec) checkPositive(match func(Flag) bool) error {
	var errs []error
	for _, f := range s.givenFlags(match) {
		if f.has(positive) {
			errs = append(errs, CheckPositive(f.Name, f.texts(s)[0]))
		}
	}
	return errors.Join(errs...)
}

// CheckSchedule returns an error for a flag that --schedule excludes.
func (s Spec) CheckSchedule() error {
	if name := s.firstGiven(having(drawsFaults)); name != "" {
		return fmt.Errorf("--schedule and --%s: a schedule already defines all faults, with their victims and times. Pass only one of the two flags", name)
	}
	return nil
}

// CheckHunt returns an error for a wrong value of a flag that controls the search or its pods.
func (s Spec) CheckHunt() error {
	switch h := s.Search; {
	case h.Workers > WorkersMax:
		return fmt.Errorf("--workers %d: want at most %d", h.Workers, WorkersMax)
	case h.Twice < 0:
		return fmt.Errorf("--twice %d: want 0 or more", h.Twice)
	case !slices.Contains(Worlds(), s.World):
		return fmt.Errorf("--world %s: want %s", s.World, strings.Join(Worlds(), " or "))
	case s.Given("known") && h.Known == "":
		return errors.New("--known is empty: want the path of a file")
	case h.Seeds > 0 && h.Shard.Index > h.Seeds:
		return fmt.Errorf("--shard %s: --seeds %d leaves this shard no seed. Want at least as many seeds as shards", h.Shard, h.Seeds)
	}
	return cmp.Or(s.checkPositive(within(ofSearch)), s.checkPods())
}

// checkPods returns an error for a flag that does not fit --on, or its absence.
func (s Spec) checkPods() error {
	if !s.Given("on") {
		if name := s.firstGiven(within(ofJob)); name != "" {
			return fmt.Errorf("--%s applies to a hunt in pods. Pass --on kubernetes, or leave it out", name)
		}
		return nil
	}
	if err := CheckOn(s.Pods.On); err != nil {
		return err
	}
	local := s.firstGiven(named("shard", "publish"))
	result := s.firstGiven(named("junit", "summary", "json"))
	image := s.firstGiven(named("pod-image", "engine-image"))
	switch p := s.Pods; {
	case local != "":
		return fmt.Errorf("--%s does not apply to a hunt on Kubernetes. Leave it out", local)
	case p.Registry == "":
		return errors.New("--on kubernetes needs --registry: a repository to which you can push, and from which the nodes can pull, such as registry.example.org/team/torture")
	case p.EngineImage == "":
		return errors.New("--engine-image is empty: want an image with dockerd")
	case s.Given("pods") && p.Count > min(s.Search.Seeds, hunts.ShardsMax):
		return fmt.Errorf("--pods %d: want at most %d, and no more than --seeds", p.Count, hunts.ShardsMax)
	case p.PrintJob && result != "":
		return fmt.Errorf("--print-job has no result for --%s. Pass that flag to merge --on kubernetes", result)
	case image != "" && !s.NeedsEngine():
		return fmt.Errorf("--%s applies to a hunt in containers. Pass --world docker, or leave it out", image)
	}
	_, err := s.Pods.Repository()
	return cmp.Or(s.checkPositive(within(ofJob)), err)
}

// CheckSystem returns an error unless s describes one system of the user. program names torture in
// the error. dashed says that all arguments follow "--".
func (s Spec) CheckSystem(program string, dashed bool) error {
	if err := s.checkDrill(); err != nil {
		return err
	}
	if s.Given("at") {
		return s.checkAt(program)
	}
	own := s.System
	composed, noClient := len(own.Compose) > 0, s.checkClient(program)
	switch declared := s.firstGiven(having(declares)); {
	case composed == (own.Image != ""):
		return errors.New("name the system with either --compose FILE or --image REF")
	case noClient != nil:
		return noClient
	case len(own.Command) > 0 && (composed || !dashed):
		return fmt.Errorf(`unexpected argument %q. Put the client's command in quotes, and a command for --image after "--"`, own.Command[0])
	case composed && declared != "":
		return fmt.Errorf("--%s does not apply to a compose file: declare it in %s", declared, own.Compose[0])
	case !composed && s.Given("env-file"):
		return errors.New("--env-file applies to a compose file. With --image, pass each variable as --env NAME=value")
	case !composed && s.Given("profile"):
		return errors.New("--profile applies to a compose file. With --image, leave it out")
	}
	for _, v := range own.Env {
		if !strings.Contains(v, "=") {
			return fmt.Errorf("--env %s: want NAME=value", v)
		}
	}
	return s.checkPositive(having(declares))
}

// checkAt returns an error unless the other flags and the arguments fit --at.
func (s Spec) checkAt(program string) error {
	if s.Nemesis == "none" {
		s = s.keeping(not(named("nemesis")))
	}
	if s.Given("heal") {
		s = s.keeping(not(named("interval")))
	}
	fault, start, noClient := s.firstGiven(having(injects)), s.firstGiven(having(starts)), s.checkClient(program)
	switch own := s.System; {
	case len(own.At) == 0:
		return errors.New("--at needs the address of each node, such as localhost:5432,localhost:5433")
	case len(own.Command) > 0:
		return fmt.Errorf("unexpected argument %q. Put commas between the addresses of --at, and the client's command in quotes", own.Command[0])
	case noClient != nil:
		return noClient
	case fault != "":
		return fmt.Errorf("--%s: torture cannot inject faults into a system that already runs. Leave the flag out, or pass --compose in place of --at. --fault COMMAND runs a fault of your own", fault)
	case start != "":
		return fmt.Errorf("--%s is for nodes that torture starts, and those of --at run already. Pass only one of the two flags", start)
	}
	return s.checkSoak()
}
