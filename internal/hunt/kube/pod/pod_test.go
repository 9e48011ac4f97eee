package pod

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/system"
)

func writeFiles(t *testing.T, dir string, names ...string) {
	for _, name := range names {
		if err := writeFile(filepath.Join(dir, name), 0o644, strings.NewReader(name)); err != nil {
			t.Fatal(err)
		}
	}
}

// filesIn returns the paths of the files below dir.
func filesIn(t *testing.T, dir string) (names []string) {
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			names = append(names, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

// huntingPod returns a pod whose shard has found the run "found", while the run "busy" goes on.
func huntingPod(t *testing.T) *Pod {
	dir := t.TempDir()
	p := &Pod{spec: Spec{Dir: dir, Store: "runs"}, scratch: dir}
	writeFiles(t, p.store(), "found/"+store.ManifestName, "found/logs/n1.log", "busy/"+store.ManifestName)
	r, err := hunts.Begin(hunts.Settings{Seeds: 10, KeepGoing: true}, hunts.Shard{Index: 1, Of: 1}, p.store())
	if err != nil {
		t.Fatal(err)
	}
	r.Judged(hunt.Seed{Verdict: checker.Invalid, Run: "runs/found", Symptoms: []hunt.Symptom{{Anomaly: "lost"}}})
	return p
}

func sent(t *testing.T, p *Pod, have ...string) []byte {
	var archive bytes.Buffer
	if err := p.Send(&archive, have); err != nil {
		t.Fatal(err)
	}
	return archive.Bytes()
}

// A find survives the loss of its pod, and a later attempt's valid result does not hide it.
func TestFindOfLostPod(t *testing.T) {
	runs := t.TempDir()
	folder := hunts.Folder(runs, "test")
	again, err := hunts.Begin(hunts.Settings{Seeds: 10, KeepGoing: true}, hunts.Shard{Index: 1, Of: 1}, folder)
	if err != nil {
		t.Fatal(err)
	}
	p := huntingPod(t)
	if _, err := Receive(bytes.NewReader(sent(t, p)), runs, folder); err != nil {
		t.Fatal(err)
	}
	if exists(filepath.Join(runs, "busy")) || !slices.Equal(filesIn(t, runs+"/found"), []string{"logs/n1.log", store.ManifestName}) {
		t.Errorf("want only the run that is complete: %v", filesIn(t, runs))
	}
	if len(sent(t, p, "found")) >= len(sent(t, p)) {
		t.Error("a run is sent again")
	}
	again.Judged(hunt.Seed{Verdict: checker.Valid})
	if _, err := again.End(&hunt.Tally{State: store.Complete, Seeds: 1, Valid: 1}, hunts.Coverage{}); err != nil {
		t.Fatal(err)
	}
	r, err := hunts.Merge([]string{folder}, "torture", store.Limits{})
	if err != nil || r.Verdict != checker.Invalid || r.Seeds != 1 || len(r.Problems) > 0 || r.Found[0].Run != filepath.Join(runs, "found") {
		t.Errorf("%v, %v", r, err)
	}
}

func TestCrashedPodStaysUntilItsFindsArrive(t *testing.T) {
	p := huntingPod(t)
	if err := p.mark(crashedMark); err != nil {
		t.Fatal(err)
	}
	if sent(t, p); p.marked(releasedMark) {
		t.Error("the pod ends before the run has arrived")
	}
	if sent(t, p, "found"); !p.marked(releasedMark) {
		t.Error("the pod stays, and its shard does not begin again")
	}
}

func TestTransferCutShort(t *testing.T) {
	archive, runs := sent(t, huntingPod(t)), t.TempDir()
	for n := range archive {
		if _, err := Receive(bytes.NewReader(archive[:n]), runs, runs); !errors.Is(err, ErrCutShort) {
			t.Fatalf("%d of %d bytes: %v", n, len(archive), err)
		}
	}
	if left, _ := os.ReadDir(runs); len(left) > 0 {
		t.Errorf("the store has %v", left)
	}
}

func TestReceiveStaysInTheStore(t *testing.T) {
	for _, name := range []string{"../outside", "run/../../outside", "/outside", "notes.txt"} {
		var archive bytes.Buffer
		zip := gzip.NewWriter(&archive)
		w := tar.NewWriter(zip)
		if err := errors.Join(w.WriteHeader(&tar.Header{Name: name}), w.Close(), zip.Close()); err != nil {
			t.Fatal(err)
		}
		runs := t.TempDir()
		if _, err := Receive(&archive, runs, runs); err == nil || !strings.Contains(err.Error(), name) || len(filesIn(t, runs)) > 0 {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestBundleHasTheFilesOfPrograms(t *testing.T) {
	root := t.TempDir()
	writeFiles(t, root, "work/client.py", "work/lib/a/b.py", "work/secret", "other/tool", "other/unnamed")
	b, err := NewBundle(nil, Spec{})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Remove()
	if err := b.AddProgram(system.Program{Command: "PYTHONPATH=lib:../other python3 'client.py' --tool=../other/tool .", Dir: filepath.Join(root, "work")}); err != nil {
		t.Fatal(err)
	}
	want := []string{"other/tool", "work/client.py", "work/lib/a/b.py"}
	if got := filesIn(t, filepath.Join(b.in(huntLayer).Path(filesName), PathOf(root))); !slices.Equal(got, want) {
		t.Errorf("files %v, want %v", got, want)
	}
}

// A failed seed survives a crash of its pod's hunt, and the repetition of the shard is counted.
func TestFailedSeedOfCrashedPod(t *testing.T) {
	dir, runs := t.TempDir(), t.TempDir()
	p, folder := &Pod{spec: Spec{Dir: dir, Store: "runs"}, scratch: dir}, hunts.Folder(runs, "test")
	judge := func(runs string, s hunt.Seed) *hunts.Recorder {
		r, err := hunts.Begin(hunts.Settings{Seeds: 1}, hunts.Shard{Index: 1, Of: 1}, runs)
		if err != nil {
			t.Fatal(err)
		}
		r.Judged(s)
		return r
	}
	judge(p.store(), hunt.Seed{Error: "the client is broken"})
	_, err := judge(folder, hunt.Seed{Verdict: checker.Valid}).End(&hunt.Tally{State: store.Complete, Seeds: 1, Valid: 1}, hunts.Coverage{})
	if err := errors.Join(err, p.mark(crashedMark)); err != nil {
		t.Fatal(err)
	}
	for _, released := range []bool{false, true} {
		if _, err := Receive(bytes.NewReader(sent(t, p)), runs, folder); err != nil || p.marked(releasedMark) != released {
			t.Fatalf("%v; want the pod released: %v", err, released)
		}
	}
	r, err := hunts.Merge([]string{folder}, "torture", store.Limits{})
	if err != nil || r.Verdict != checker.Unknown || r.SecondTries != 1 || !strings.Contains(r.String(), "1 failed or unknown seed") {
		t.Errorf("%v, %v", r, err)
	}
}
