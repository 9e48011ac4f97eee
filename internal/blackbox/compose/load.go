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

// load sets r.project to the valid parts of the files, and returns the active services in the
// files' order. A service of another profile is active if --treat has its name.
func (r *reader) load(ctx context.Context) (services []*service) {
	for _, root := range r.roots {
		r.merge(ctx, root, nil)
	}
	byName := map[string]*service{}
	for _, root := range r.merged {
		for _, e := range root.get("services").all() {
			if r.excess != nil {
				return nil
			}
			if e.invalid {
				continue
			}
			if byName[e.key] == nil {
				byName[e.key] = &service{}
				services = append(services, byName[e.key])
			}
			byName[e.key].layers = append(r.layers(ctx, e), byName[e.key].layers...)
		}
	}
	if r.excess != nil {
		return nil
	}
	project, err := r.parse(ctx, true, r.roots...)
	if err != nil {
		if len(r.mistakes) == 0 {
			r.wrong(r.roots[len(r.roots)-1].near("services"), "%s", plain(err))
		}
		return services
	}
	r.project = project
	for _, scope := range r.scopes {
		scope.env[projectName] = project.Name
	}
	for _, rule := range r.settings.Treat {
		if s, ok := project.DisabledServices[rule.Name]; ok {
			project.Services[rule.Name] = s
		}
	}
	for name, s := range byName {
		s.ServiceConfig = project.Services[name]
		s.Platform = cmp.Or(s.Platform, r.env["DOCKER_DEFAULT_PLATFORM"])
	}
	r.noteInactive()
	services = slices.DeleteFunc(services, func(s *service) bool { return s.Name == "" || s.GetScale() == 0 })
	if len(services) > servicesMax {
		at := services[servicesMax].at()
		r.exceeds(at.file, at.line, "the file has more than %d active services. Give some a profile", servicesMax)
		return nil
	}
	return services
}

func profilesIn(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }

// noteInactive notes the services that inactive profiles leave out, each with its first profile.
func (r *reader) noteInactive() {
	byProfile := map[string][]string{}
	for _, name := range r.project.DisabledServiceNames() {
		profiles := r.project.DisabledServices[name].Profiles
		if _, active := r.project.Services[name]; !active && len(profiles) > 0 {
			byProfile[profiles[0]] = append(byProfile[profiles[0]], name)
		}
	}
	for profile, names := range byProfile {
		slices.Sort(names)
		r.note(cmp.Or(r.declared("services", names[0]), r.roots[0]), "profile %s is not active, so the run leaves out %s. To activate it, pass --profile %[1]s, or set COMPOSE_PROFILES",
			profile, strings.Join(names, ", "))
	}
}

// checkProfiles returns an error if --profile names a profile that no service has.
func (r *reader) checkProfiles() error {
	known := r.project.AllServices().GetProfiles()
	slices.Sort(known)
	for _, name := range profilesIn(strings.Join(r.profiles, ",")) {
		if name != "*" && !slices.Contains(known, name) {
			return fmt.Errorf("--profile %s: no service has this profile. Leave the flag out, or pass one of these: %s", name, strings.Join(append(known, "'*'"), ", "))
		}
	}
	return nil
}

// declared returns the entry of a volume, a network or the like in the last file that has it, or nil.
func (r *reader) declared(section, name string) *entry {
	for _, root := range slices.Backward(r.merged) {
		if e := root.get(section, name); e != nil {
			return e
		}
	}
	return nil
}

// parse returns the project that compose-go makes of roots. Only whole files have their extends and
// include resolved.
func (r *reader) parse(ctx context.Context, whole bool, roots ...*entry) (p *types.Project, err error) {
	defer func() {
		// compose-go asserts some types before it has validated them.
		if recover() != nil {
			err = fmt.Errorf("a value has the wrong type")
		}
	}()
	details := types.ConfigDetails{WorkingDir: r.dir, Environment: maps.Clone(r.scopes[roots[0].file].env)}
	for _, root := range roots {
		text, err := yaml.Marshal(root.yaml())
		if err != nil {
			return nil, err
		}
		details.ConfigFiles = append(details.ConfigFiles, types.ConfigFile{Filename: absolute(root.file), Content: text})
	}
	return loader.LoadWithContext(ctx, details, func(o *loader.Options) {
		name := loader.NormalizeProjectName(r.env[projectName])
		o.SetProjectName(cmp.Or(name, loader.NormalizeProjectName(filepath.Base(r.dir)), "compose"), name != "")
		o.Profiles = profilesIn(cmp.Or(strings.Join(r.profiles, ","), r.env["COMPOSE_PROFILES"]))
		o.Interpolate.Substitute = func(text string, lookup template.Mapping) (string, error) {
			s := r.substitute(text, lookup)
			return s.text, s.err
		}
		o.SkipExtends, o.SkipInclude = !whole, !whole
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
	file, name, outer := extends.file, r.text(extends.near("service")), r.scopes[extends.file]
	root := r.files[file]
	if other := extends.get("file"); other != nil {
		var err error
		file = outer.path(r.text(other))
		if root, err = r.open(file); err != nil {
			return nil, err
		}
		if known := r.scopes[file]; known == nil || !maps.Equal(known.env, outer.env) {
			r.scopes[file] = &scope{filepath.Dir(file), outer.env}
			r.spendVariables(root, "")
		}
	}
	base := root.get("services", name)
	if base == nil && extends.get("file") == nil && root.get("include") != nil {
		base = r.declared("services", name)
	}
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
	if extends.get("file") != nil && !slices.Contains(r.merged, root) && !base.sifted {
		base.sifted = true
		r.sift(ctx, base, root, root.get("services"))
	}
	return base, nil
}
