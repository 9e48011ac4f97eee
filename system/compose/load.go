package compose

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/types"
	"go.yaml.in/yaml/v3"
)

// load sets r.project to the valid parts of the file, and returns the active services in the
// file's order.
func (r *reader) load(ctx context.Context) (services []*service) {
	r.root.children = slices.DeleteFunc(r.root.children, func(e *entry) bool {
		return e.key == "version" || !r.supported(e, "", topKeys)
	})
	r.sift(ctx, r.root)
	for _, e := range r.root.get("services").all() {
		if !e.invalid {
			services = append(services, &service{layers: r.layers(ctx, e)})
		}
	}
	project, err := r.parse(ctx, r.root, true)
	if err != nil {
		if len(r.mistakes) == 0 {
			r.wrong(r.root.near("services"), "%s", plain(err))
		}
		return services
	}
	r.project = project
	r.env["COMPOSE_PROJECT_NAME"] = project.Name
	for _, s := range services {
		s.ServiceConfig = project.Services[s.layers[0].key]
	}
	return slices.DeleteFunc(services, func(s *service) bool { return s.Name == "" || s.GetScale() == 0 })
}

// parse returns the project that compose-go makes of root. Only a whole file has its extends resolved.
func (r *reader) parse(ctx context.Context, root *entry, whole bool) (p *types.Project, err error) {
	defer func() {
		// compose-go asserts some types before it has validated them.
		if recover() != nil {
			err = fmt.Errorf("a value has the wrong type")
		}
	}()
	text, err := yaml.Marshal(root.yaml())
	if err != nil {
		return nil, err
	}
	file := types.ConfigFile{Filename: filepath.Join(r.dir, filepath.Base(r.root.file)), Content: text}
	details := types.ConfigDetails{WorkingDir: r.dir, ConfigFiles: []types.ConfigFile{file}, Environment: maps.Clone(r.env)}
	return loader.LoadWithContext(ctx, details, func(o *loader.Options) {
		name := loader.NormalizeProjectName(r.env["COMPOSE_PROJECT_NAME"])
		o.SetProjectName(cmp.Or(name, loader.NormalizeProjectName(filepath.Base(r.dir)), "compose"), name != "")
		o.Profiles = strings.Fields(strings.ReplaceAll(r.env["COMPOSE_PROFILES"], ",", " "))
		o.Interpolate.Substitute = substitute
		o.SkipExtends = !whole
		// This package does these steps itself, to name lines and to read other encodings.
		o.SkipConsistencyCheck, o.SkipResolveEnvironment, o.SkipResolveLabels = true, true, true
	})
}

// sift reports the invalid parts of the last entry of a path from the root. compose-go stops at
// the first mistake and knows no lines, so it is shown ever smaller parts of the file.
func (r *reader) sift(ctx context.Context, path ...*entry) {
	e := path[len(path)-1]
	try := func() error {
		part := e
		for _, parent := range slices.Backward(path[:len(path)-1]) {
			part = parent.with(part)
		}
		_, err := r.parse(ctx, part, false)
		return err
	}
	if try() == nil {
		return
	}
	if r.divisible(ctx, path) {
		for _, c := range e.children {
			r.sift(ctx, append(slices.Clip(path), c)...)
		}
	}
	err := try()
	if err == nil || len(path) == 1 {
		return
	}
	e.invalid = true
	r.wrong(explain(path, err))
}

// divisible reports whether the children of the last entry of path can be judged one by one.
func (r *reader) divisible(ctx context.Context, path []*entry) bool {
	e := path[len(path)-1]
	if len(path) == 1 {
		return true
	}
	if len(path) > 4 || len(path) > 2 && path[1].key != "services" || e.key == "extends" {
		return false
	}
	empty := &entry{key: e.key, node: e.node}
	for _, parent := range slices.Backward(path[:len(path)-1]) {
		empty = parent.with(empty)
	}
	_, err := r.parse(ctx, empty, false)
	return err == nil
}

var (
	preamble   = regexp.MustCompile(`^validating .*?: |decoding failed due to the following error\(s\):|error while interpolating `)
	subject    = regexp.MustCompile(`^'?(services|volumes|networks|configs|secrets|name)\S* `)
	unknownKey = regexp.MustCompile(`additional properties '(.*?)'`)
)

// plain returns an error of compose-go as one line.
func plain(err error) string {
	return strings.Join(strings.Fields(preamble.ReplaceAllString(err.Error(), "")), " ")
}

// explain returns the arguments of reader.wrong for an error about the last entry of path.
func explain(path []*entry, err error) (at *entry, format, name, text string) {
	at, text = path[len(path)-1], plain(err)
	if m := unknownKey.FindStringSubmatch(text); m != nil {
		return at.near(m[1]), "%q %s", m[1], "is not a valid key here. Check its spelling and its indentation"
	}
	about := subject.FindString(text)
	if inner := at.get(strings.Trim(about[strings.LastIndex(about, ".")+1:], "': ")); inner != nil && inner.key != "" {
		at, path = inner, append(slices.Clip(path), inner)
	}
	if len(path) > 3 && path[1].key == "services" {
		path = path[3:] // a line of an anchor belongs to several services
	}
	var keys []string
	for _, e := range path {
		if e.key != "" {
			keys = append(keys, e.key)
		}
	}
	return at, "%s is invalid: %s", strings.Join(keys, "."), text[len(about):]
}

// layers returns the entry of a service, followed by those that it extends.
func (r *reader) layers(ctx context.Context, e *entry) (all []*entry) {
	for {
		all = append(all, e)
		extends := e.get("extends")
		if extends == nil || extends.invalid {
			return all
		}
		base, err := r.base(ctx, extends)
		if slices.Contains(all, base) {
			err = fmt.Errorf("service %s extends itself. Break the cycle", base.key)
		}
		if err != nil {
			extends.invalid = true
			r.wrong(extends, "extends: %v", err)
			return all
		}
		e = base
	}
}

// base returns the service that the key extends names.
func (r *reader) base(ctx context.Context, extends *entry) (*entry, error) {
	file, name := extends.file, r.text(extends.near("service"))
	if other := extends.get("file"); other != nil {
		if file = r.text(other); !filepath.IsAbs(file) {
			file = filepath.Join(filepath.Dir(extends.file), file)
		}
	}
	root, err := r.open(file)
	if err != nil {
		return nil, err
	}
	base := root.get("services", name)
	if base == nil {
		return nil, fmt.Errorf("%s has no service %q. Check the name", file, name)
	}
	if root != r.root {
		r.sift(ctx, root, root.get("services"), base)
	}
	return base, nil
}
