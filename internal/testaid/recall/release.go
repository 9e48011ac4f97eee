package main

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// A subject is a system under test. Its declaration is the same for all its releases.
//
// Commands run in the repository's root. Their environment has RELEASE, the version, and BIN, a folder for
// that release's executables. $RELEASE and $BIN are also replaced in args and env.
type subject struct {
	name      string
	args      []string // the target, or --compose and --client
	workloads []string // nil: the hunt chooses them
	env       []string // NAME=value
	// build writes the executables of a version into the folder bin. It is nil if the images have them.
	build func(ctx context.Context, version, bin string) error
}

// A release is one version of a subject. It gets one hunt.
type release struct {
	subject subject
	version string
	bugs    []bug
	aside   bool // it must not be used for tuning, so it is hunted only on request
}

// A bug is a published defect.
type bug struct {
	id    string // the number of the upstream issue
	title string
	url   string
	fixed string // the first available version that has the fix; "": none
	cause predicate
	// explains has the kinds of anomalies that the bug can cause. nil: any kind.
	explains []string
	// maskedBy has the kinds of anomalies beside which cause may overlook the bug.
	maskedBy []string
}

// A predicate returns the evidence that a run shows a bug's cause, as a phrase. It returns "" if there is none.
type predicate func(*run) string

// releases are those of the benchmark. The file of each subject adds its own in init.
var releases []release

var unfitForName = regexp.MustCompile(`[^a-z0-9.]+`)

// name returns the name of r in flags and in the store, such as etcd-3.5.0.
func (r release) name() string {
	return unfitForName.ReplaceAllString(strings.ToLower(r.subject.name+"-"+r.version), "-")
}

// at returns another version of r's subject, without bugs.
func (r release) at(version string) release { return release{subject: r.subject, version: version} }

// selectReleases returns the releases that match one of the names, or all if there is no name. A name
// may omit the version. aside chooses between the releases that are set aside and the others.
func selectReleases(all []release, names []string, aside bool) ([]release, error) {
	all = filter(all, func(r release) bool { return r.aside == aside })
	var known []string
	for _, r := range all {
		known = append(known, r.name())
	}
	for _, name := range names {
		if !slices.ContainsFunc(all, func(r release) bool { return r.matches(name) }) {
			return nil, fmt.Errorf("-only %s: want some of %s", name, strings.Join(known, ", "))
		}
	}
	return filter(all, func(r release) bool { return len(names) == 0 || slices.ContainsFunc(names, r.matches) }), nil
}

// selectBugs returns the releases that have some of these bugs, without their other bugs. It returns all if there is no id.
func selectBugs(all []release, ids []string) (selected []release, err error) {
	if len(ids) == 0 {
		return all, nil
	}
	known := map[string]bool{}
	for _, r := range all {
		r.bugs = filter(r.bugs, func(b bug) bool { return slices.Contains(ids, b.id) })
		for _, b := range r.bugs {
			known[b.id] = true
		}
		if len(r.bugs) > 0 {
			selected = append(selected, r)
		}
	}
	for _, id := range ids {
		if !known[id] {
			return nil, fmt.Errorf("-bugs %s: no selected release has this bug. docs/internals/recall.md lists the bugs", id)
		}
	}
	return selected, nil
}

func (r release) matches(name string) bool { return strings.HasPrefix(r.name()+"-", name+"-") }
