package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/types"
)

// A scope has the directory for the relative paths of a file, and the values of its variables.
type scope struct {
	dir string
	env types.Mapping
}

func (s *scope) path(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(s.dir, name)
}

func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path
}

// firstIn returns the path of the first of these files that dir has, or "".
func firstIn(dir string, names ...string) string {
	for _, name := range names {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil && !info.IsDir() {
			return filepath.Join(dir, name)
		}
	}
	return ""
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// discover returns paths, with each directory replaced by its compose file and its override file.
func discover(paths []string) (files []string, err error) {
	for _, path := range paths {
		if !isDir(path) {
			files = append(files, path)
		} else if file := firstIn(path, cli.DefaultFileNames...); file != "" {
			files = append(files, file, firstIn(path, cli.DefaultOverrideFileNames...))
		} else {
			return nil, fmt.Errorf("the directory %s has none of %s. Name the compose file", path, strings.Join(cli.DefaultFileNames, ", "))
		}
	}
	if files = distinct(files); files == nil {
		return nil, errors.New("no compose file is named")
	}
	return files, nil
}

// selectedIn returns the files that COMPOSE_FILE names for docker compose in dir, or nil. r.env must have the variables there.
// The variable may be meant for another project. So it returns only a reason if a file is missing, or if the
// environment names one outside of a dir that is not the working directory.
func (r *reader) selectedIn(dir string) (files []string, whyNot string) {
	exportedElsewhere := os.Getenv("COMPOSE_FILE") != "" && absolute(dir) != absolute(".")
	separator := cmp.Or(r.env["COMPOSE_PATH_SEPARATOR"], string(os.PathListSeparator))
	for _, name := range distinct(strings.Split(r.env["COMPOSE_FILE"], separator)) {
		file := (&scope{dir: dir}).path(name)
		if firstIn("", file) == "" {
			return nil, file + ", which is no file"
		}
		if relative, err := filepath.Rel(absolute(dir), absolute(file)); exportedElsewhere && (err != nil || !filepath.IsLocal(relative)) {
			return nil, file + ", which is not in " + dir
		}
		files = append(files, file)
	}
	return files, ""
}

// openAll sets r.roots to the content of the files, and measures it.
func (r *reader) openAll(paths []string) error {
	r.env = types.NewMapping(os.Environ())
	maps.Copy(r.env, r.overrides)
	flagged := len(r.envFiles) > 0
	if err := r.addEnvFiles(); err != nil {
		return err
	}
	var selected []string
	var whyNot string
	if len(paths) > 0 && isDir(paths[0]) {
		if err := r.addDotEnv(paths[0]); err != nil {
			return err
		}
		if selected, whyNot = r.selectedIn(paths[0]); selected != nil {
			paths = slices.Concat(selected, paths[1:])
		}
	}
	files, err := discover(paths)
	if err != nil {
		return err
	}
	var errs []error
	for _, path := range files {
		root, err := r.open(path)
		if r.excess != nil {
			return r.excess
		}
		r.roots, errs = append(r.roots, root), append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	dir := filepath.Dir(files[0])
	if err := r.addDotEnv(dir); err != nil {
		return err
	}
	r.dir = absolute(dir)
	for _, root := range r.roots {
		r.measure(root, &scope{dir, r.env})
	}
	usual := slices.Contains(cli.DefaultFileNames, filepath.Base(files[0]))
	if len(r.envFiles) > 0 && !flagged {
		r.note(r.roots[0], "COMPOSE_ENV_FILES selects %s in place of .env, as for docker compose", strings.Join(r.envFiles, " and "))
	}
	if whyNot != "" {
		r.note(r.roots[0], "COMPOSE_FILE is ignored, since it names %s. Correct that variable, or name the compose file with --compose", whyNot)
	}
	if selected != nil {
		r.note(r.roots[0], "COMPOSE_FILE selects %s, as for docker compose", strings.Join(selected, " and "))
	} else if override := firstIn(dir, cli.DefaultOverrideFileNames...); override != "" && usual && len(files) == 1 {
		r.note(r.roots[0], "%s is not read, as with docker compose -f. To read both files, pass --compose %s", override, dir)
	}
	return r.excess
}

// measure records that a file is read in the scope s, and counts its expanded size against the limits.
func (r *reader) measure(root *entry, s *scope) {
	r.scopes[root.file] = s
	r.spendVariables(root, "")
	if name := root.near("name"); r.excess == nil && max(len(r.text(name)), len(s.env[projectName])) > nameMax {
		r.exceeds(name.file, name.line, "the project's name has more than %d bytes. Choose a short one", nameMax)
	}
}

// merge checks a file, and adds it to r.merged after the files that it includes. outer are the files
// that include it. compose-go reads included files itself, so they are measured here first.
func (r *reader) merge(ctx context.Context, root *entry, outer []string) {
	first := !slices.Contains(r.merged, root)
	if first {
		root.children = slices.DeleteFunc(root.children, func(e *entry) bool {
			return e.key == "version" || !r.supported(e, "", topKeys)
		})
		r.sift(ctx, root)
	}
	if list := root.get("include"); list != nil && !list.invalid {
		for _, e := range list.children {
			if e.invalid || r.excess != nil {
				continue
			}
			if err := r.include(ctx, e, append(slices.Clip(outer), absolute(root.file))); err != nil {
				e.invalid = true
				r.wrong(e, "include: %v", err)
			}
		}
	}
	if first {
		r.merged = append(r.merged, root)
	}
}

// include merges the files of one element of the key include.
func (r *reader) include(ctx context.Context, e *entry, outer []string) error {
	parent, paths := r.scopes[e.file], r.values(e.near("path"))
	if len(paths) == 0 {
		return errors.New("want the path of a compose file")
	}
	if len(outer) > depthMax {
		return fmt.Errorf("the files are nested more than %d levels deep. Flatten them", depthMax)
	}
	inner := &scope{filepath.Dir(parent.path(paths[0])), parent.env.Clone()}
	dirs, envFiles := r.values(e.get("project_directory")), r.values(e.get("env_file"))
	// compose-go would look for these below the working directory, where they have not been measured.
	if len(outer) > 1 && slices.ContainsFunc(slices.Concat(dirs, envFiles), func(path string) bool { return !filepath.IsAbs(path) }) {
		return errors.New("in an included file, project_directory and env_file must be absolute. Move this element to the first file")
	}
	if dirs != nil {
		inner.dir = parent.path(dirs[0])
	}
	if file := firstIn(inner.dir, ".env"); file != "" && envFiles == nil {
		envFiles = []string{absolute(file)}
	}
	for i, file := range envFiles {
		envFiles[i] = parent.path(file)
	}
	own, err := r.readEnvFiles(envFiles, parent.env)
	if err != nil {
		return err
	}
	inner.env.Merge(own)
	for _, path := range paths {
		if path = parent.path(path); slices.Contains(outer, absolute(path)) {
			return fmt.Errorf("%s includes itself. Break the cycle", path)
		}
		root, err := r.open(path)
		if err != nil {
			return err
		}
		const perFile = 50 // bounds the number of files, even of empty ones
		if r.measure(root, inner); !r.spend(e.file, e.line, weight{perFile + root.weight.values, root.weight.bytes}) {
			return nil
		}
		r.merge(ctx, root, outer)
	}
	return nil
}

// values returns the interpolated value of e, or those of its elements. e may be nil.
func (r *reader) values(e *entry) (all []string) {
	if e == nil || e.isMapping() {
		return nil
	}
	for _, c := range append([]*entry{e}, e.children...) {
		if text := r.text(c); text != "" {
			all = append(all, text)
		}
	}
	return all
}
