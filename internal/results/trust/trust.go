// Package trust remembers which commands, containers and addresses the user has given or agreed to. A stored run
// may come from anybody, so it must not start anything else.
//
// Trust covers a whole declaration, and never one of its parts. A known command is therefore not trusted with
// another address, directory or variable.
package trust

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// EnvState is the environment variable with the folder in which programs keep their state.
const EnvState = "XDG_STATE_HOME"

// Folder returns the folder that has an empty file for each trusted declaration, named by its digest.
func Folder() (string, error) {
	state := os.Getenv(EnvState)
	if !filepath.IsAbs(state) {
		home, _ := os.UserHomeDir()
		state = filepath.Join(home, ".local", "state")
	}
	if !filepath.IsAbs(state) { // the working directory may be part of a download
		return "", errors.New("neither HOME nor " + EnvState + " is an absolute path")
	}
	return filepath.Join(state, "torture", "trusted"), nil
}

// A Request has all that a trial executes or contacts, except what is part of this program. The zero value
// needs no trust.
type Request struct {
	facts   []fact
	secrets func() *secret.Set
}

// Given returns the request of a trial that is about to run. builtin are the targets of this program.
func Given(builtin targets.Catalogue, tr *run.Trial) (Request, error) {
	return requestOf(builtin, tr, tr.System, workingDirectory)
}

// Copied is like Given, for a later time at which the directory of the trial's programs is gone. Their copies in
// the run dir then take its place. Without such copies, the result is the zero value.
func Copied(builtin targets.Catalogue, tr *run.Trial, dir store.Dir) (Request, error) {
	copies := dir.Path(store.ClientName)
	if tr.System == nil || !exists(copies) {
		return Request{}, nil
	}
	return requestOf(builtin, tr, tr.System, func(p system.Program) (string, error) { return withContent(p.Dir, copies) })
}

// Stored returns the request of a trial that was read from a file.
//
// A built-in system differs from its declaration in this program by the IDs of its images. Unless the user's own run has
// had these IDs, Stored removes them from tr, since they could select any image of the engine.
func Stored(builtin targets.Catalogue, tr *run.Trial) (Request, error) {
	if tr.System == nil {
		return Given(builtin, tr)
	}
	declared := tr.Target.System(tr.Params()) // tr.System lacks the parts that only other schedules need
	whole, err := requestOf(builtin, tr, &declared, workingDirectory)
	if err != nil || whole.Trusted() {
		return whole, err
	}
	unpinned := tr.Target.Amended(dropImageIDs)
	declared = unpinned.System(tr.Params())
	rest, err := requestOf(builtin, tr, &declared, workingDirectory)
	if err != nil || len(rest.facts) > 0 {
		return whole, err
	}
	tr.Target = unpinned
	dropImageIDs(tr.System)
	return rest, nil
}

func dropImageIDs(s *system.System) {
	for _, group := range []*[]system.Node{&s.Nodes, &s.Jobs, &s.Bystanders} {
		*group = slices.Clone(*group)
		for i := range *group {
			image := &(*group)[i].Image
			image.ID, image.Packages = "", ""
		}
	}
}

// requestOf returns the request of tr, whose system is s or nil.
func requestOf(builtin targets.Catalogue, tr *run.Trial, s *system.System, dirOf directory) (r Request, err error) {
	r.secrets = func() *secret.Set { return realsystem.Secrets(s, nil) }
	if s != nil {
		r.facts, err = systemFacts(builtin, tr, *s, dirOf)
	}
	if err != nil || tr.Manifest.Program == nil {
		return r, err
	}
	command, err := programFact(tr)
	r.facts = append(r.facts, command)
	return r, err
}

// Trusted reports whether the user has given r or agreed to it, or whether r needs no trust.
func (r Request) Trusted() bool {
	if len(r.facts) == 0 {
		return true
	}
	path, err := r.path()
	return err == nil && exists(path)
}

// Remember makes r trusted, also for other processes of the user.
func (r Request) Remember() error {
	if r.Trusted() {
		return nil
	}
	path, err := r.path()
	if err != nil {
		return err
	}
	err = os.MkdirAll(filepath.Dir(path), 0o700) // a digest would help to guess a password
	if err != nil {
		return err
	}
	return os.WriteFile(path, nil, 0o600)
}

// path returns the file whose existence makes r trusted.
func (r Request) path() (string, error) {
	folder, err := Folder()
	return filepath.Join(folder, fmt.Sprintf("%x", sha256.Sum256(histories.Encode(r.facts)))), err
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
