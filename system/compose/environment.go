package compose

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/types"
)

// environment returns the variables for interpolation: torture's own, and then those of .env in dir.
func environment(dir string) (types.Mapping, error) {
	env := types.NewMapping(os.Environ())
	path := filepath.Join(dir, ".env")
	if info, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) || err == nil && info.IsDir() {
		return env, nil
	}
	more, err := readEnv(path, env)
	return env.Merge(more), err
}

func readEnv(path string, known types.Mapping) (types.Mapping, error) {
	text, err := readText(path)
	if err != nil {
		return nil, err
	}
	env, err := dotenv.UnmarshalWithLookup(text, known.Resolve)
	if err == nil {
		return env, nil
	}
	if m := lineInError.FindStringSubmatch(err.Error()); m != nil {
		return nil, fmt.Errorf("%s:%s: %s. Write NAME=value", path, m[1], m[2])
	}
	return nil, fmt.Errorf("%s: %w", path, err)
}

// variables returns the environment of a service's process.
func (r *reader) variables(s *service) (all []string) {
	own := s.Environment.Resolve(r.env.Resolve)
	env := types.Mapping{}
	for _, file := range s.EnvFiles {
		more, err := readEnv(file.Path, r.env.Clone().Merge(own.ToMapping()).Merge(env))
		if err != nil && (bool(file.Required) || !errors.Is(err, fs.ErrNotExist)) {
			r.wrong(r.item(s, "env_file", filepath.Base(file.Path)), "env_file cannot be read: %v", err)
		}
		maps.Copy(env, more)
	}
	for name, value := range own {
		if delete(env, name); value != nil {
			env[name] = *value
		}
	}
	for _, name := range slices.Sorted(maps.Keys(env)) {
		all = append(all, name+"="+env[name])
	}
	return all
}

func substitute(text string, lookup template.Mapping) (string, error) {
	return template.SubstituteWithOptions(text, lookup, template.WithoutLogging)
}

// text returns the interpolated value of e. Mistakes in it are reported by sift.
func (r *reader) text(e *entry) string {
	text, _ := substitute(e.node.Value, r.env.Resolve)
	return text
}

var reference = regexp.MustCompile(`\$(?:\$|([A-Za-z_]\w*)|\{(\w+)\})`)

// noteUnset notes the variables in and below e that have neither a value nor a default.
func (r *reader) noteUnset(e *entry) {
	for _, m := range reference.FindAllStringSubmatch(e.node.Value, -1) {
		name := m[1] + m[2]
		if _, set := r.env[name]; !set && name != "" {
			r.note(e, "variable %s is not set, so it is empty. For a variable of the container, write $$%[1]s", name)
		}
	}
	for _, c := range e.children {
		r.noteUnset(c)
	}
}
