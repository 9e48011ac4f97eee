package campaign

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/torture-harness/torture/run/conduct"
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
