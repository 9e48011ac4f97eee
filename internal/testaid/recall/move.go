package main

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// A setup has the parts of a stored run that depend on the release.
type setup struct {
	manifest store.Manifest
	system   system.System
}

func loadSetup(dir store.Dir) (s setup, err error) {
	if s.system, err = realsystem.Load(dir); err != nil {
		return s, err
	}
	err = dir.Load(store.ManifestName, &s.manifest)
	return s, err
}

// moveRun copies a run, so that a replay of the copy starts another release. before and after are
// runs of the old and the new release. The copy gets the images, mounted files and flags in which these differ.
func moveRun(from, to, before, after store.Dir) error {
	moved, errMoved := loadSetup(from)
	old, errOld := loadSetup(before)
	fixed, errFixed := loadSetup(after)
	if err := errors.Join(errMoved, errOld, errFixed); err != nil {
		return err
	}
	changed := false
	for _, n := range moved.containers() {
		was, is := old.ofRole(n.Role), fixed.ofRole(n.Role)
		if was == nil || is == nil {
			return fmt.Errorf("%s: the system no longer has the role %s of %s. Hunt again", from, n.Role, n.Name)
		}
		changed = upgrade(n, was, is) || changed
	}
	if !changed {
		return fmt.Errorf("%s and %s have the same images and files. The subject must choose them by $RELEASE or $BIN", before, after)
	}
	for name := range moved.manifest.Flags {
		if value := fixed.manifest.Flags[name]; value != old.manifest.Flags[name] {
			moved.manifest.Flags[name] = value
		}
	}
	opened, err := store.Open(string(from))
	if err != nil {
		return err
	}
	keepInjectedKinds(&moved.manifest, opened.History)
	if err := os.RemoveAll(string(to)); err != nil {
		return err
	}
	if err := os.CopyFS(string(to), os.DirFS(string(from))); err != nil {
		return err
	}
	return errors.Join(realsystem.Save(to, &moved.system), to.Save(store.ManifestName, moved.manifest))
}

// keepInjectedKinds removes the kinds of faults from m that h never injects, for example since the bug has
// ended a node for good. A replay repeats only the faults of h, so such a kind would make each replay vacuous.
func keepInjectedKinds(m *store.Manifest, h histories.History) {
	injected := map[string]bool{}
	for _, in := range h.Intervals() {
		injected[in.Kind] = true
	}
	kept := filter(m.Nemesis, func(kind string) bool { return injected[kind] })
	if len(kept) < len(m.Nemesis) {
		m.Sequence = "" // torture refuses a sequence without the kinds that it needs
	}
	m.Nemesis = kept
	if !injected[string(nemesis.Power)] {
		m.Writeback = "" // torture refuses a model of power losses without one
	}
}

// upgrade gives n the image and the files in which fixed differs from old. It reports whether there were any.
func upgrade(n, old, fixed *system.Node) (changed bool) {
	if old.Image.ID != fixed.Image.ID {
		n.Image, changed = fixed.Image, true
	}
	for _, f := range fixed.Files {
		i := slices.IndexFunc(n.Files, func(own system.File) bool { return own.Path == f.Path })
		if i >= 0 && !slices.Contains(old.Files, f) {
			n.Files[i], changed = f, true
		}
	}
	return changed
}

func (s setup) containers() (all []*system.Node) {
	for _, nodes := range [][]system.Node{s.system.Nodes, s.system.Jobs, s.system.Bystanders} {
		for i := range nodes {
			all = append(all, &nodes[i])
		}
	}
	return all
}

// ofRole returns the first container of a role, or nil. Names would not do, since a hunt varies the number of nodes.
func (s setup) ofRole(role string) *system.Node {
	for _, n := range s.containers() {
		if n.Role == role {
			return n
		}
	}
	return nil
}
