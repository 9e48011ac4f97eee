package compose

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/template"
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
		if r.excess != nil {
			return nil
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
	r.env[projectName] = project.Name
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
		name := loader.NormalizeProjectName(r.env[projectName])
		o.SetProjectName(cmp.Or(name, loader.NormalizeProjectName(filepath.Base(r.dir)), "compose"), name != "")
		o.Profiles = strings.Fields(strings.ReplaceAll(r.env["COMPOSE_PROFILES"], ",", " "))
		o.Interpolate.Substitute = func(text string, lookup template.Mapping) (string, error) {
			s := r.substitute(text, lookup)
			return s.text, s.err
		}
		o.SkipExtends = !whole
		// This package does these steps itself, to name lines and to read other encodings.
		o.SkipConsistencyCheck, o.SkipResolveEnvironment, o.SkipResolveLabels = true, true, true
	})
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
	if root.weight.values == 0 {
		r.spendVariables(root, "")
	}
	base := root.get("services", name)
	if base == nil {
		return nil, fmt.Errorf("%s has no service %q. Check the name", file, name)
	}
	copied := base.weight
	if extends.get("file") != nil {
		const cheaper = 16 // compose-go copies all services of that file, but does no more with them
		copied.values += root.weight.values / cheaper
	}
	if !r.spend(extends.file, extends.line, copied) {
		return nil, r.excess
	}
	if root != r.root && !base.sifted {
		base.sifted = true
		r.sift(ctx, base, root, root.get("services"))
	}
	return base, nil
}
