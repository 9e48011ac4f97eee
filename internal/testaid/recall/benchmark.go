package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/proc"
)

// A benchmark measures one executable of torture.
type benchmark struct {
	torture         string
	store           string // absolute; it has a folder for each release
	limit           time.Duration
	first           uint64
	hunts, controls bool              // the stages to perform; without both, it only reads the store
	prepared        map[string]string // results of prepare, by the release's name
}

// measure performs the stages. The failure of one release does not stop the others, so the report is valid even with an error.
func (b *benchmark) measure(ctx context.Context, selected []release) (*report, error) {
	var errs []error
	note := func(r release, err error) {
		if err != nil {
			log.Printf("%s: %v", r.name(), err)
			errs = append(errs, fmt.Errorf("%s: %w", r.name(), err))
		}
	}
	result := new(report)
	for _, r := range selected {
		if b.hunts && ctx.Err() == nil {
			note(r, b.hunt(ctx, r))
		}
		note(r, result.judge(r, b.dir(r)))
	}
	for _, row := range result.Bugs {
		if row.Find != nil && row.bug.fixed != "" {
			note(row.Find.release, b.control(ctx, row))
		}
	}
	result.conclude()
	return result, errors.Join(append(errs, ctx.Err())...)
}

func (b *benchmark) dir(r release) store.Dir { return store.Dir(filepath.Join(b.store, r.name())) }

// prepare builds the executables and images of r, by a short run without faults. It returns that run's directory.
func (b *benchmark) prepare(ctx context.Context, r release) (string, error) {
	if dir := b.prepared[r.name()]; dir != "" {
		return dir, nil
	}
	log.Printf("%s: building and starting it", r.name())
	if r.subject.build != nil {
		bin := b.dir(r).Path("bin")
		if err := os.MkdirAll(bin, 0o777); err != nil {
			return "", err
		}
		if err := r.subject.build(ctx, r.version, bin); err != nil {
			return "", fmt.Errorf("build %s: %w", r.name(), err)
		}
	}
	args := slices.Concat([]string{"run"}, r.subject.args, []string{"--nemesis", "none", "--time-limit", "1s", "--recovery", "1s"})
	if len(r.subject.workloads) > 0 {
		args = append(args, "--workload", r.subject.workloads[0])
	}
	var outcome struct{ Run string }
	if _, err := b.call(ctx, r, args, b.dir(r).Path("prepared"), &outcome); err != nil {
		return "", err
	}
	b.prepared[r.name()] = outcome.Run
	return outcome.Run, ctx.Err()
}

// call runs torture in the environment of r, with the store runs. It reports whether it has decoded the
// printed result, which may come with an error.
func (b *benchmark) call(ctx context.Context, r release, args []string, runs string, result any) (decoded bool, err error) {
	variables := strings.NewReplacer("$RELEASE", r.version, "$BIN", b.dir(r).Path("bin"))
	expand := func(words ...string) (expanded []string) {
		for _, word := range words {
			expanded = append(expanded, variables.Replace(word))
		}
		return expanded
	}
	cmd := proc.Torture(ctx, b.torture, append(expand(args...), "--store", runs, "--json")...)
	cmd.Env = slices.Concat(os.Environ(), expand("RELEASE=$RELEASE", "BIN=$BIN"), expand(r.subject.env...))
	cmd.Stderr = os.Stderr
	proc.OwnGroup(cmd) // a second interrupt, from the terminal, would leave its containers behind
	return proc.Decode(cmd, result)
}
