package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// A build is an executable of torture in the cache. Its folder is named by its hash, and also has its results.
type build struct{ program string }

// newBuild returns the build of source, which is an executable, a revision, or "" for the working tree at root.
// It copies an executable, so that a later go build cannot replace it during the comparison.
func newBuild(ctx context.Context, source, root, cache string) (build, error) {
	program, err := os.ReadFile(source)
	if err != nil {
		if program, err = compile(ctx, source, root); err != nil {
			return build{}, err
		}
	}
	path, err := filepath.Abs(filepath.Join(cache, hash(program), "torture"))
	if err != nil {
		return build{}, err
	}
	if _, err = os.Stat(path); err != nil {
		err = writeAtomically(path, program, 0o755)
	}
	return build{path}, err
}

// compile returns the executable of a revision, or of the working tree if revision is "".
// The same sources give the same bytes in any folder and commit, so they share their cached results.
func compile(ctx context.Context, revision, root string) ([]byte, error) {
	tmp, err := os.MkdirTemp("", "baseline")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(tmp)
	if revision != "" {
		archive := filepath.Join(tmp, "sources.tar")
		if _, err := output(ctx, root, "git", "archive", "--output", archive, revision); err != nil {
			return nil, fmt.Errorf("%s is neither a readable file nor a revision: %w", revision, err)
		}
		if _, err := output(ctx, tmp, "tar", "-xf", archive); err != nil {
			return nil, err
		}
		root = tmp
	}
	program := filepath.Join(tmp, "torture")
	if _, err := output(ctx, root, "go", "build", "-trimpath", "-buildvcs=false", "-o", program, "./cmd/torture"); err != nil {
		return nil, err
	}
	return os.ReadFile(program)
}

// list decodes the output of a command that lists what the build offers, such as targets.
func (b build) list(ctx context.Context, command string, into any) error {
	out, err := output(ctx, "", b.program, command, "--json")
	if err != nil {
		return err
	}
	return json.Unmarshal(out, into)
}

// result returns the result of c. It runs torture only if the cache has no result for the same
// arguments and the same contents of the input files.
func (b build) result(ctx context.Context, c testCase) (result, error) {
	files, err := c.inputs()
	if err != nil {
		return result{}, err
	}
	key, err := json.Marshal([]any{resultFormat, c.args, files})
	if err != nil {
		return result{}, err
	}
	path := filepath.Join(filepath.Dir(b.program), "results", hash(key)+".json")
	var r result
	if cached, err := os.ReadFile(path); err == nil && json.Unmarshal(cached, &r) == nil {
		return r, nil
	}
	if r, err = b.execute(ctx, c.args, files); err != nil || !r.judged() {
		return r, err // a failure may be the machine's, such as a full disk, so it is not cached
	}
	encoded, err := json.Marshal(r)
	if err != nil {
		return r, err
	}
	return r, writeAtomically(path, encoded, 0o644)
}

// execute runs torture in a temporary folder that has the given files.
func (b build) execute(ctx context.Context, args []string, files map[string][]byte) (result, error) {
	dir, err := os.MkdirTemp("", "baseline")
	if err != nil {
		return result{}, err
	}
	defer os.RemoveAll(dir)
	for name, content := range files {
		if err := writeAtomically(filepath.Join(dir, name), content, 0o644); err != nil {
			return result{}, err
		}
	}
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, b.program, args...)
	cmd.Args[0] = "torture" // results quote this name
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &stdout, &stderr
	// The cases already run in parallel. Rarer collections of garbage save processor time.
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=400")
	if err := cmd.Run(); err != nil && !errors.As(err, new(*exec.ExitError)) {
		return result{}, err
	}
	r := result{Exit: cmd.ProcessState.ExitCode(), Output: stdout.String()}
	if !r.judged() {
		r.Stderr = stderr.String()
	}
	// Only a simulation writes a run into the default store.
	if written, _ := filepath.Glob(filepath.Join(dir, "runs", "*", "history.jsonl")); len(written) == 1 {
		history, err := os.ReadFile(written[0])
		if err != nil {
			return result{}, err
		}
		r.History, r.RunID = hash(history), filepath.Base(filepath.Dir(written[0]))
	} else if args[0] == "run" && r.judged() {
		return result{}, fmt.Errorf("%s wrote %d files runs/*/history.jsonl, want 1", b.program, len(written))
	}
	return r, ctx.Err()
}

// output runs a command in dir, and returns its stdout. An error includes its stderr.
func output(ctx context.Context, dir, name string, args ...string) ([]byte, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s", cmd, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return out, nil
}

// writeAtomically creates a file and its folders. Another process sees all of the file or none.
func writeAtomically(path string, content []byte, mode os.FileMode) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), "partial")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = f.Write(content)
	if err = errors.Join(err, f.Chmod(mode), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}

func hash(content []byte) string { return fmt.Sprintf("%x", sha256.Sum256(content))[:16] }
