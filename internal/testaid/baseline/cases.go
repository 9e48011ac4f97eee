package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A testCase is a command line of torture with its input files. It runs in a temporary folder, on
// copies of the files, since check rewrites the result of a run.
type testCase struct {
	name    string            // begins with the group: golden/, stored/, finding/, seed/ or bug/
	args    []string          // of torture
	source  string            // file or folder to copy, or ""
	copyAs  string            // relative path of the copy
	written map[string]string // further files, by their relative paths
}

// runCopy is the folder in which a case has its stored run.
const runCopy = "run"

// inputs returns the contents of the files of c, by their paths in its temporary folder.
func (c testCase) inputs() (map[string][]byte, error) {
	files := map[string][]byte{}
	for name, content := range c.written {
		files[name] = []byte(content)
	}
	if c.source == "" {
		return files, nil
	}
	return files, filepath.WalkDir(c.source, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			files[filepath.Join(c.copyAs, strings.TrimPrefix(path, c.source))], err = os.ReadFile(path)
		}
		return err
	})
}

// command returns a shell command that repeats c with the given program, and changes no stored file.
func (c testCase) command(program string) string {
	steps := []string{`cd "$(mktemp -d)"`}
	if dir := filepath.Dir(c.copyAs); dir != "." {
		steps = append(steps, quote("mkdir", dir))
	}
	if c.source != "" {
		steps = append(steps, quote("cp", "-r", c.source, c.copyAs))
	}
	for _, name := range slices.Sorted(maps.Keys(c.written)) {
		steps = append(steps, quote("echo", c.written[name])+" >"+quote(name))
	}
	steps = append(steps, quote(append([]string{program}, c.args...)...))
	return "(" + strings.Join(steps, " && ") + ")"
}

var plainWord = regexp.MustCompile(`^[\w./=:,+-]+$`)

// quote returns the words as a shell reads them.
func quote(words ...string) string {
	var quoted []string
	for _, word := range words {
		if !plainWord.MatchString(word) {
			word = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
		quoted = append(quoted, word)
	}
	return strings.Join(quoted, " ")
}

// allCases returns the cases, the cheap ones first. The files are those of the working tree. The targets,
// bugs and findings are those of the base, since a newer one has no result to compare with.
func allCases(ctx context.Context, o options, base build) ([]testCase, error) {
	root, err := filepath.Abs(o.root)
	if err != nil {
		return nil, err
	}
	cases, err := goldenCases(root)
	if err != nil {
		return nil, err
	}
	for _, store := range append([]string{filepath.Join(o.root, "cli", "testdata")}, o.stores...) {
		stored, err := storedCases(store)
		if err != nil {
			return nil, err
		}
		cases = append(cases, stored...)
	}
	findings, err := findingCases(ctx, root, base)
	if err != nil {
		return nil, err
	}
	seeds, err := seedCases(ctx, o, base)
	return slices.Concat(cases, findings, seeds), err
}

// goldenCases returns a case for each golden history, with the checker and options of its first line.
func goldenCases(root string) (cases []testCase, err error) {
	dir := filepath.Join(root, "histories", "golden")
	paths, _ := filepath.Glob(filepath.Join(dir, "*.jsonl"))
	if len(paths) == 0 {
		return nil, fmt.Errorf("%s has no histories: start in the root of the repository", dir)
	}
	for _, path := range paths {
		content, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		var head struct {
			Checker string
			Opts    map[string]json.RawMessage
		}
		if err := json.NewDecoder(bytes.NewReader(content)).Decode(&head); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		name := filepath.Base(path)
		args := []string{"check", name, "--json", "--compact", "--checker", head.Checker}
		for _, option := range slices.Sorted(maps.Keys(head.Opts)) {
			args = append(args, "--option", option+"="+string(head.Opts[option]))
		}
		cases = append(cases, testCase{name: "golden/" + strings.TrimSuffix(name, ".jsonl"), args: args, source: path, copyAs: name})
	}
	return cases, nil
}

// storedCases returns a case for each run below store.
func storedCases(store string) (cases []testCase, err error) {
	abs, err := filepath.Abs(store)
	if err == nil {
		abs, err = filepath.EvalSymlinks(abs)
	}
	if err != nil {
		return nil, err
	}
	err = fs.WalkDir(os.DirFS(abs), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Name() != "run.json" {
			return err
		}
		dir := filepath.Dir(path)
		cases = append(cases, testCase{
			name: "stored/" + filepath.ToSlash(filepath.Join(store, dir)), args: []string{"check", runCopy, "--json"},
			source: filepath.Join(abs, dir), copyAs: runCopy,
		})
		return nil
	})
	if err == nil && len(cases) == 0 {
		err = fmt.Errorf("%s has no stored runs", store)
	}
	return cases, err
}

// findingCases returns a case for the recorded history of each finding of a real system, and of its
// control. Only a run is judged by a system's own checkers, so each history gets a minimal run around it.
func findingCases(ctx context.Context, root string, base build) (cases []testCase, err error) {
	var findings []struct {
		System, Name, Workload, Model string
		Nodes, Clients                int
		Flags, Control                map[string]string
	}
	if err := base.list(ctx, "findings", &findings); err != nil {
		return nil, err
	}
	for _, f := range findings {
		flags := map[string]string{}
		for i, name := range []string{f.Name, f.Name + "-control"} {
			maps.Copy(flags, []map[string]string{f.Flags, f.Control}[i])
			manifest, err := json.Marshal(map[string]any{
				"version": 4, "world": "docker", "target": f.System, "workload": f.Workload, "model": f.Model,
				"nodes": f.Nodes, "clients": f.Clients, "flags": flags,
			})
			if err != nil {
				return nil, err
			}
			cases = append(cases, testCase{
				name: "finding/" + f.System + "/" + name, args: []string{"check", runCopy, "--json"},
				source: filepath.Join(root, "internal/blackbox/shipped", f.System, "testdata", name+".jsonl.zst"), copyAs: runCopy + "/history.jsonl.zst",
				written: map[string]string{runCopy + "/run.json": string(manifest), runCopy + "/result.json": `{"version":1,"state":"complete"}`},
			})
		}
	}
	return cases, nil
}

// seedCases returns the simulated runs of each target, without and with planted bugs. With --swarm, a
// seed draws the workload, flags and faults as in a hunt.
func seedCases(ctx context.Context, o options, base build) (cases []testCase, err error) {
	var targets []struct {
		Name string
		Bugs []struct{ Name string }
	}
	if err := base.list(ctx, "targets", &targets); err != nil {
		return nil, err
	}
	add := func(name string, seeds int, args ...string) {
		for seed := range seeds {
			s := strconv.Itoa(seed)
			cases = append(cases, testCase{name: name + "/" + s, args: slices.Concat(args, []string{"--world", "sim", "--swarm", "--seed", s, "--json"})})
		}
	}
	for _, t := range targets {
		add("seed/"+t.Name, o.seeds, "run", t.Name)
		for _, bug := range t.Bugs {
			add("bug/"+t.Name+"/"+bug.Name, o.bugSeeds, "run", t.Name, "--bug", bug.Name)
		}
	}
	return cases, nil
}
