package pod

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt/hunts"
)

// ReadyVariable names the environment variable with the address at which a pod listens once its shard has
// ended. A readiness probe then shows in the list of all pods which ones have results.
const ReadyVariable = "TORTURE_READY"

// indexVariable is set by Kubernetes. It counts from 0.
const indexVariable = "JOB_COMPLETION_INDEX"

// WaitMax is the time for which a pod waits to be collected. A forgotten hunt then frees its resources.
const WaitMax = 7 * 24 * time.Hour

// Files in ScratchDir by which the processes of a pod signal each other.
const stopMark, endedMark, crashedMark, sentMark, releasedMark = "stop", "ended", "crashed", "sent", "released"

// markInterval is the time between two looks for a mark.
const markInterval = 250 * time.Millisecond

// A Pod is the pod in which this process runs.
type Pod struct {
	spec            Spec
	bundle, scratch string
}

// Open returns the Pod of the bundle that has the running executable.
func Open() (*Pod, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	p := &Pod{bundle: filepath.Dir(self)}
	p.scratch = filepath.Join(p.bundle, "..", scratchName)
	if exists(p.secretFile()) { // this container only prepares, and unpacks the spec from the Secret
		return p, nil
	}
	if err := store.Dir(p.bundle).Load(specName, &p.spec); err != nil {
		return nil, fmt.Errorf("%s runs only in a pod of hunt --on kubernetes: %w", Command, err)
	}
	p.spec.Dir = cmp.Or(p.spec.Dir, p.scratch)
	return p, nil
}

// store returns the absolute path of the hunt's store.
func (p *Pod) store() string {
	if filepath.IsAbs(p.spec.Store) {
		return p.spec.Store
	}
	return filepath.Join(p.spec.Dir, p.spec.Store)
}

func (p *Pod) mark(name string) error {
	return os.WriteFile(filepath.Join(p.scratch, name), nil, 0o666)
}

func (p *Pod) marked(name string) bool { return exists(filepath.Join(p.scratch, name)) }

// await waits for a mark, and reports whether it came before the end of ctx.
func (p *Pod) await(ctx context.Context, name string) bool {
	for !p.marked(name) {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(markInterval):
		}
	}
	return true
}

// Stop makes Run interrupt the hunt. The shard can then be collected as usual.
func (p *Pod) Stop() error { return p.mark(stopMark) }

// Release makes Run return once the hunt has ended. It interrupts a hunt that still runs.
func (p *Pod) Release() error { return errors.Join(p.mark(releasedMark), p.Stop()) }

// Prepare calls load with the archive of images, if the bundle has one. It then copies the rest of the
// bundle, and the files of the Secret, to dir.
func (p *Pod) Prepare(dir string, load func(io.Reader) error) error {
	archive, err := os.Open(filepath.Join(p.bundle, imagesName))
	if err == nil {
		defer archive.Close()
		err = load(archive)
	} else if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err != nil {
		return err
	}
	return errors.Join(copyMissing(p.bundle, dir, imagesName), p.unpackSecret(dir))
}

// Run hunts the pod's shard, and waits for Release. The hunt writes to output. Run returns an error
// if the hunt has ended without a result, so that Kubernetes tries again.
func (p *Pod) Run(ctx context.Context, output *os.File) error {
	cmd, err := p.command()
	if err != nil {
		return err
	}
	cmd.Stdout, cmd.Stderr = output, output
	if err := cmd.Start(); err != nil {
		return err
	}
	hunting, ended := context.WithCancel(ctx)
	go func() {
		if p.await(hunting, stopMark) {
			_ = cmd.Process.Signal(os.Interrupt) // it may have ended just now
		}
	}()
	code := wait(cmd)
	ended()
	s, err := p.standing()
	if err == nil && s.Tallied() || p.marked(releasedMark) {
		return p.offer(ctx, endedMark, output)
	}
	crash := fmt.Errorf("the hunt has ended with exit code %d, and without a result", code)
	if err == nil && (len(s.Runs()) > 0 || s.Undecided()) { // the next attempt may not repeat these finds and failures
		return errors.Join(p.offer(ctx, crashedMark, output), crash)
	}
	return crash
}

// offer sets the mark that says how the hunt has ended, and waits until its results are collected.
func (p *Pod) offer(ctx context.Context, mark string, output io.Writer) error {
	if err := p.mark(mark); err != nil {
		return err
	}
	if address := os.Getenv(ReadyVariable); address != "" {
		if err := announce(address); err != nil {
			return err
		}
	}
	fmt.Fprintln(output, "the shard has ended, and waits to be collected")
	ctx, cancel := context.WithTimeout(ctx, WaitMax)
	defer cancel()
	if !p.await(ctx, releasedMark) {
		fmt.Fprintln(output, "the shard was not collected in time, and its results are dropped")
	}
	return nil
}

// command returns the hunt of the pod's shard, after it has put the files of the user's programs in place.
func (p *Pod) command() (*exec.Cmd, error) {
	index, err := strconv.Atoi(os.Getenv(indexVariable))
	if err != nil {
		return nil, fmt.Errorf("%s is no number: the pod must belong to a Job with completionMode Indexed", indexVariable)
	}
	if err := os.MkdirAll(p.spec.Dir, 0o777); err != nil {
		return nil, err
	}
	if files := filepath.Join(p.bundle, filesName); exists(files) {
		if err := copyMissing(files, "/", ""); err != nil {
			return nil, err
		}
	}
	cmd := exec.Command(filepath.Join(p.bundle, executableName), p.spec.ShardArgs(index+1)...)
	cmd.Args[0], cmd.Dir = p.spec.Program, p.spec.Dir
	if declared := filepath.Join(p.bundle, systemName); exists(declared) {
		cmd.Env = append(cmd.Environ(), DeclaredVariable+"="+declared)
	}
	for i, value := range p.spec.Secrets { // the name of the variable marks its value as a secret
		cmd.Env = append(cmd.Environ(), fmt.Sprintf("TORTURE_SECRET_%d=%s", i+1, value))
	}
	return cmd, nil
}

// standing returns the state of the pod's shard. The error is fs.ErrNotExist if the hunt has no record yet.
func (p *Pod) standing() (hunts.Standing, error) {
	entries, err := os.ReadDir(p.store())
	for _, e := range entries {
		if hunts.IsRecord(e.Name()) {
			return hunts.ReadStanding(filepath.Join(p.store(), e.Name()))
		}
	}
	return hunts.Standing{}, cmp.Or(err, fs.ErrNotExist)
}

// announce accepts connections at address, and closes each at once, until the process ends.
func announce(address string) error {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			c.Close()
		}
	}()
	return nil
}
