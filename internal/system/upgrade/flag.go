package upgrade

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/system"
)

// WithFlags returns s with the next images that the values of --upgrade name. Each value has the form [SERVICE=]IMAGE.
// A declared command and environment of the next version stay.
func WithFlags(s system.System, values []string) (_ system.System, err error) {
	for _, value := range values {
		if s, err = withFlag(s, value); err != nil {
			return s, fmt.Errorf("--upgrade %q: %w", value, err)
		}
	}
	return s, nil
}

func withFlag(s system.System, value string) (system.System, error) {
	service, next, named := strings.Cut(value, "=")
	if !named {
		next = value
	}
	selected := func(n system.Node) bool {
		if !named {
			_, isNode := s.Node(n.Name)
			return isNode
		}
		// The first alias of a job is its service as the compose file spells it.
		names := append([]string{n.Role, cmp.Or(n.Service, n.Role)}, n.Aliases[:min(1, len(n.Aliases))]...)
		return slices.ContainsFunc(names, func(name string) bool {
			matches, _ := path.Match(service, name) // a malformed pattern selects nothing
			return matches
		})
	}
	all, services := slices.Concat(s.Nodes, s.Jobs), []string(nil)
	for _, n := range all {
		services = append(services, cmp.Or(n.Service, n.Role))
	}
	choices := strings.Join(slices.Compact(services), ", ")
	switch {
	case next == "" || strings.ContainsAny(next, "=, "):
		return s, errors.New("want IMAGE or SERVICE=IMAGE. Repeat the flag for further services")
	case !slices.ContainsFunc(all, selected):
		return s, fmt.Errorf("no node or job belongs to the service %q: want one of %s", service, choices)
	case !named && slices.ContainsFunc(s.Nodes, func(n system.Node) bool { return !sameSource(n.Image, s.Nodes[0].Image) }):
		return s, fmt.Errorf("the nodes have different images. Write SERVICE=%s, with one of %s", next, choices)
	}
	return changed(s, func(n system.Node) system.Node {
		if selected(n) {
			u := *cmp.Or(n.Upgrade, new(system.Upgrade))
			u.Image, u.Local = imageNamed(next, n.Image), ""
			ResolveTag(&u, n.Image)
			n.Upgrade = &u
		}
		return n
	}), nil
}

// sameSource reports whether two images have the same name and recipe, or are built in the same way. The names of built
// images do not count, since each service gets its own.
func sameSource(a, b system.Image) bool {
	if a.Build != nil && !a.Build.Prebuilt && reflect.DeepEqual(a.Build, b.Build) {
		return true
	}
	return a.Ref == b.Ref && reflect.DeepEqual(a.Recipe, b.Recipe)
}

// version matches the values that may be a tag as well as the name of an image, such as 17 or 8.0-alpine.
var version = regexp.MustCompile(`^[0-9][\w.-]*$`)

// ResolveTag makes u name a tag of the image old, if u names only a version. It does nothing if old has no name, or if either has a recipe.
func ResolveTag(u *system.Upgrade, old system.Image) {
	tag := u.Image.Ref
	if old.Recipe != nil || u.Image.Recipe != nil || old.Ref == "" || strings.HasPrefix(old.Ref, "sha256:") || !version.MatchString(tag) {
		return
	}
	name, _, _ := strings.Cut(old.Ref, "@")
	if i := strings.LastIndexByte(name, ':'); i > strings.LastIndexByte(name, '/') { // an earlier colon precedes a registry's port
		name = name[:i]
	}
	u.Image.Ref, u.Local = name+":"+tag, tag
}

// imageNamed returns the image that follows old. If old has a recipe, a name without a tag or a path is a
// release of that recipe: a version of its Go module, or a suite of Debian.
func imageNamed(name string, old system.Image) system.Image {
	if old.Recipe == nil || strings.ContainsAny(name, ":/@") {
		return system.Image{Ref: name, Platform: old.Platform}
	}
	recipe := *old.Recipe
	if recipe.Module != "" {
		recipe.Version = "v" + strings.TrimPrefix(name, "v")
	} else {
		recipe.Suite = name
	}
	return system.Image{Recipe: &recipe, Platform: old.Platform}
}
