package campaign

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/hunt/kube/pod"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/system"
)

// Each pod chooses the faults itself, so the Job must not get those that the plan has chosen.
func TestJobHasOnlyTheGivenFlags(t *testing.T) {
	c := inContainers(t, nil, "--on kubernetes --registry registry.test/hunts --seeds 2")
	pods := Pods{Conductor: new(conduct.Conductor), Warn: func(string) {}}
	errNoBuild := errors.New("no build")
	job, err := pods.Push(t.Context(), c, Images{Executable: func(context.Context, string, string, func(string)) ([]byte, error) {
		return nil, errNoBuild
	}})
	if !errors.Is(err, errNoBuild) || !strings.Contains(job.Command, "--seeds 2") || strings.Contains(job.Command, "--nemesis") {
		t.Errorf("%+v, %v", job, err)
	}
}

func TestPodsGetTheNextImages(t *testing.T) {
	bundle, err := pod.NewBundle(nil, pod.Spec{})
	if err != nil {
		t.Fatal(err)
	}
	defer bundle.Remove()
	upgraded := func(old, next string) []system.Node {
		return []system.Node{{Image: system.Image{ID: old}, Upgrade: &system.Upgrade{Image: system.Image{ID: next}}}}
	}
	var saved []string
	images := Images{
		Resolve: func(_ context.Context, s system.System, _ func(string)) (system.System, error) { return s, nil },
		Save:    func(_ context.Context, ids []string, _ io.Writer) error { saved = ids; return nil },
	}
	err = images.addSystem(t.Context(), bundle, system.System{Nodes: upgraded("app1", "app2"), Jobs: upgraded("job1", "job2")}, realsystem.Declaration{})
	if err != nil || strings.Join(saved, " ") != "app1 app2 job1 job2" {
		t.Errorf("saved %v: %v", saved, err)
	}
}
