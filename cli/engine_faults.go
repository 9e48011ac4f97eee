package cli

import (
	"context"
	"os"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/planner"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/docker"
	"github.com/torture-harness/torture/internal/run/hunted"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// trialConfig returns the settings with which package docker tests the engine.
func (a *app) trialConfig() docker.Config {
	return docker.Config{Binary: a.containers.Binary, Publish: a.containers.Publish, Say: a.inform, Program: a.torture()}
}

// injectable returns those of the kinds that the engine can inject into t, and tells the user of the
// others. If s names the kinds, or none is left, it fails instead.
func (a *app) injectable(ctx context.Context, t targets.Target, s spec.Spec, kinds []string) ([]string, error) {
	if len(kinds) == 0 || hunted.Is() {
		return kinds, nil
	}
	ctx, stop := a.process.NotifyContext(ctx)
	defer stop()
	cfg := a.trialConfig()
	if t.System != nil {
		cfg.Foreign = new(docker.Foreign)
	}
	var wanted []nemesis.Kind
	for _, k := range kinds {
		wanted = append(wanted, nemesis.Kind(k))
	}
	reasons, err := docker.Refusals(ctx, cfg, wanted)
	if ctx.Err() != nil {
		return nil, verdictError(checker.Unknown)
	}
	if err != nil { // the run may still work, and it verifies each fault
		printError(a.stderr, "torture: the faults could not be tried in advance: ", err)
		return kinds, nil
	}
	left, notes, err := planner.WithoutRefused(s, kinds, reasons)
	for _, note := range notes {
		a.warn("%s", note)
	}
	a.omissions = notes
	return left, failed(err)
}

// runLogger returns the logger of a run. Its first lines name the faults that injectable has left out.
func (a *app) runLogger(file *os.File) *zap.Logger {
	log := a.logger(file)
	for _, note := range a.omissions {
		log.Info(note)
	}
	return log
}
