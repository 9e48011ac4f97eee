// Package compose reads the declaration of a system from a compose file. A feature that torture
// does not support is an error with its line. docs/compose.md lists the supported ones.
package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/compose-spec/compose-go/v2/types"
	"go.yaml.in/yaml/v3"

	"github.com/torture-harness/torture/system"
)

// Read returns the system that the compose file at path declares, without a client. The notes
// say where torture differs from docker compose. The error has a line FILE:LINE: … for each
// mistake. Read writes no file and needs no engine. It therefore knows no volumes of images: see
// ReadWithVolumes.
func Read(ctx context.Context, path string) (s system.System, notes []string, err error) {
	return ReadWithVolumes(ctx, path, func(system.Image) []string { return nil })
}

// ReadWithVolumes is like Read, but copies no old data of the host into the volumes of an image.
// volumes returns their directories. It is called only for services that bind a directory with files.
func ReadWithVolumes(ctx context.Context, path string, volumes func(system.Image) []string) (s system.System, notes []string, err error) {
	r := &reader{
		files: map[string]*entry{}, owned: map[string]bool{}, volumes: volumes, contents: map[string]system.Bytes{},
		substituted: map[[2]string]substitution{}, noted: map[*yaml.Node]bool{},
	}
	if r.dir, err = filepath.Abs(filepath.Dir(path)); err != nil {
		return s, nil, err
	}
	if r.root, err = r.open(path); err != nil {
		return s, nil, err
	}
	if r.env, err = r.environment(filepath.Dir(path)); err != nil {
		return s, nil, err
	}
	r.spendVariables(r.root, "")
	if name := r.root.near("name"); r.excess == nil && max(len(r.text(name)), len(r.env[projectName])) > nameMax {
		r.exceeds(name.file, name.line, "the project's name has more than %d bytes. Choose a short one", nameMax)
	}
	if r.excess != nil {
		return s, nil, r.excess
	}
	services := r.load(ctx)
	r.checkSupport(services)
	if r.project != nil {
		s = system.System{Name: r.project.Name, Nodes: r.nodes(services)}
	}
	if len(r.mistakes) == 0 && len(s.Serving()) == 0 {
		r.wrong(r.root.near("services"), "no service takes clients. Declare one without profiles, replicas: 0 or clients: false")
	}
	var errs []error
	for _, text := range texts(r.mistakes) {
		errs = append(errs, errors.New(text))
	}
	if err := cmp.Or(ctx.Err(), r.excess, errors.Join(errs...)); err != nil {
		return system.System{}, nil, err
	}
	return s, texts(r.notes), nil
}

// reader is the state of one call of Read.
type reader struct {
	dir     string // absolute directory of the compose file
	root    *entry
	files   map[string]*entry // by path
	env     types.Mapping     // for interpolation
	project *types.Project    // nil: the file cannot be loaded
	owned   map[string]bool   // the volumes and data directories that a node mounts
	volumes func(system.Image) []string

	// Work that aliases would repeat.
	contents    map[string]system.Bytes    // of the host's files, by path
	substituted map[[2]string]substitution // by text and name of the project
	noted       map[*yaml.Node]bool        // values that noteUnset has seen

	spent  weight // the expansion so far
	sifted int    // see siftedMax
	excess error  // the first limit that the file exceeds

	mistakes, notes []remark
}

// remark is a message about a line.
type remark struct {
	file string
	line int
	text string
}

func (r *reader) wrong(at *entry, format string, args ...any) {
	r.mistakes = append(r.mistakes, remark{at.file, at.line, fmt.Sprintf(format, args...)})
}

func (r *reader) note(at *entry, format string, args ...any) {
	r.notes = append(r.notes, remark{at.file, at.line, fmt.Sprintf(format, args...)})
}

// texts returns the remarks in the order of their lines. A remark about an anchor appears
// once, however many services use it.
func texts(remarks []remark) (all []string) {
	slices.SortFunc(remarks, func(a, b remark) int {
		return cmp.Or(cmp.Compare(a.file, b.file), cmp.Compare(a.line, b.line), cmp.Compare(a.text, b.text))
	})
	for _, m := range slices.Compact(remarks) {
		all = append(all, fmt.Sprintf("%s:%d: %s", m.file, m.line, m.text))
	}
	return all
}
