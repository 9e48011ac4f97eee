package store

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/internal/historytest"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// The tests start the test binary again as a recorder, and kill it.
func TestMain(m *testing.M) {
	if dir := os.Getenv("TORTURE_TEST_RECORD"); dir != "" {
		recorder(dir)
	}
	os.Exit(m.Run())
}

// recorder records ops as fast as possible until it fails or is killed. It prints how many
// ops Sync has made durable.
func recorder(dir string) {
	if os.Getenv("TORTURE_TEST_FULL") != "" {
		limitFiles(100 << 10)
	}
	run, err := Create(dir, Manifest{ID: "killed"})
	if err != nil {
		panic(err)
	}
	for i := 0; ; i++ {
		op := histories.Op{Time: histories.Time(i), Process: histories.Process(i / 2 % 10), Type: histories.Invoke, F: "write", Value: histories.Encode(i)}
		if i%2 == 1 {
			op.Type = histories.OK
		}
		if err := run.Record(op); err != nil {
			fmt.Println(err)
			os.Exit(3)
		}
		if i%20000 == 19999 {
			if err := run.Sync(); err != nil {
				fmt.Println(err)
				os.Exit(3)
			}
			fmt.Println(i + 1)
		}
	}
}

func startRecorder(t *testing.T, dir string, env ...string) (*exec.Cmd, *bufio.Scanner) {
	t.Helper()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(append(os.Environ(), "TORTURE_TEST_RECORD="+dir), env...)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	return cmd, bufio.NewScanner(out)
}

// A run that was killed at any time can be opened, and has all ops that were synced.
func TestKilledRunOpens(t *testing.T) {
	r := rand.New(rand.NewPCG(uint64(time.Now().UnixNano()), 0)) // the seed may be random, since the scheduling of processes is as well
	for k := range short.Rounds(20) {
		dir := filepath.Join(t.TempDir(), "run")
		cmd, out := startRecorder(t, dir)
		wantSyncs := r.IntN(3)
		synced := 0
		for range wantSyncs {
			if !out.Scan() {
				t.Fatal("the recorder ended")
			}
			fmt.Sscan(out.Text(), &synced)
		}
		if wantSyncs == 0 {
			for { // until the manifest exists
				if _, err := os.Stat(filepath.Join(dir, ManifestName)); err == nil {
					break
				}
				time.Sleep(time.Millisecond)
			}
		}
		time.Sleep(time.Duration(r.IntN(int(20 * time.Millisecond))))
		cmd.Process.Kill()
		for out.Scan() {
			fmt.Sscan(out.Text(), &synced)
		}
		cmd.Wait()
		o, err := Open(dir)
		if err != nil {
			t.Fatalf("kill %d: %v", k, err)
		}
		if o.Manifest.ID != "killed" || o.Complete || o.Torn > 1 {
			t.Errorf("kill %d: got %+v", k, o)
		}
		if o.History.Len() < synced {
			t.Errorf("kill %d: %d ops were synced, %d are left", k, synced, o.History.Len())
		}
		for i, op := range o.History.All() {
			if op.Index != i || string(op.Value) != fmt.Sprint(i) {
				t.Fatalf("kill %d: op %d is %s", k, i, histories.AppendJSON(nil, op))
			}
		}
	}
}

// If the disk is full, the error names the file, and earlier ops can be read.
func TestFullDisk(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows does not limit the size of a process' files")
	}
	dir := filepath.Join(t.TempDir(), "run")
	cmd, out := startRecorder(t, dir, "TORTURE_TEST_FULL=1")
	var last string
	for out.Scan() {
		last = out.Text()
	}
	err := cmd.Wait()
	if exit := (*exec.ExitError)(nil); !errors.As(err, &exit) || exit.ExitCode() != 3 {
		t.Fatalf("the recorder: %v", err)
	}
	if !strings.Contains(last, filepath.Join(dir, HistoryName)) || !strings.Contains(last, syscall.EFBIG.Error()) {
		t.Errorf("got %q, want the file and %q", last, syscall.EFBIG)
	}
	o, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	if o.History.Len() < 1000 || o.Torn != 1 {
		t.Errorf("got %d ops, %d torn", o.History.Len(), o.Torn)
	}
}

func newRun(t testing.TB) *Run {
	t.Helper()
	r, err := Create(filepath.Join(t.TempDir(), "run"), Manifest{ID: "x", Seed: 1<<64 - 1, Started: time.Unix(1, 0).UTC()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close() })
	return r
}

func TestRecordOpens(t *testing.T) {
	want, err := histories.Of(historytest.Some(rand.New(rand.NewPCG(11, 12)), 500)...)
	if err != nil {
		t.Fatal(err)
	}
	r := newRun(t)
	for _, op := range historytest.Ops(want) {
		op.Index = 77 // the run replaces the index
		if err := r.Record(op); err != nil {
			t.Fatal(err)
		}
	}
	if err := r.Save(ResultName, map[string]string{"verdict": "valid"}); err != nil {
		t.Fatal(err)
	}
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	o, err := Open(string(r.Dir))
	if err != nil {
		t.Fatal(err)
	}
	historytest.WantEqual(t, o.History, want)
	if !o.Complete || o.Torn != 0 || o.Manifest.Seed != 1<<64-1 || o.Manifest.Version != ManifestVersion {
		t.Errorf("got %+v", o)
	}
}

func TestRecordFromManyGoroutines(t *testing.T) {
	r := newRun(t)
	var all sync.WaitGroup
	for p := range 4 {
		all.Go(func() {
			for range 1000 {
				if err := errors.Join(r.Record(histories.Op{Process: histories.Process(p), Type: histories.Invoke}), r.Record(histories.Op{Process: histories.Process(p), Type: histories.OK})); err != nil {
					t.Error(err)
				}
			}
			if err := r.Sync(); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	o, err := Open(string(r.Dir)) // the run is synced, but not closed
	if err != nil || o.History.Len() != 8000 || o.Torn != 0 {
		t.Fatalf("got %+v, %v", o, err)
	}
}

// Recorded ops reach the file without a call of Sync.
func TestRecordIsFlushedByItself(t *testing.T) {
	r := newRun(t)
	if err := r.Record(histories.Op{Type: histories.Invoke}); err != nil {
		t.Fatal(err)
	}
	for {
		if o, err := Open(string(r.Dir)); err != nil {
			t.Fatal(err)
		} else if o.History.Len() == 1 {
			return
		}
		time.Sleep(time.Millisecond)
	}
}

func TestRecordRefuses(t *testing.T) {
	r := newRun(t)
	for _, c := range []struct {
		op   histories.Op
		want string
	}{
		{histories.Op{F: "w"}, "record op (process 0, none w): type none: want invoke, ok, fail or info"},
		{histories.Op{Type: histories.OK, F: "w", Value: historytest.Raw("{]")}, `record op (process 0, ok w): value "{]" is not JSON`},
		{histories.Op{Type: histories.OK, F: "w", Value: historytest.Raw("")}, `record op (process 0, ok w): value "" is not JSON`},
		{histories.Op{Type: histories.OK, F: "w", Key: historytest.Raw("k")}, `record op (process 0, ok w): key "k" is not JSON`},
		{histories.Op{Type: histories.OK, F: "w", Ext: map[string]json.RawMessage{"a": historytest.Raw("1 2")}}, `record op (process 0, ok w): field a: "1 2" is not JSON`},
		{histories.Op{Type: histories.OK, F: "w", Ext: map[string]json.RawMessage{"index": historytest.Raw("1")}}, `record op (process 0, ok w): additional field "index": this name is reserved`},
	} {
		if err := r.Record(c.op); err == nil || err.Error() != c.want {
			t.Errorf("got %v, want %s", err, c.want)
		}
	}
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	if err := r.Record(histories.Op{Type: histories.Invoke}); err == nil || !strings.HasSuffix(err.Error(), "history.jsonl is closed") {
		t.Errorf("recording after Close: got %v", err)
	}
	if err := r.Close(); err == nil {
		t.Error("closed twice")
	}
	if o, err := Open(string(r.Dir)); err != nil || o.History.Len() != 0 {
		t.Errorf("got %+v, %v", o, err)
	}
}

func TestCreateKeepsRuns(t *testing.T) {
	r := newRun(t)
	if _, err := Create(string(r.Dir), Manifest{}); err == nil || !strings.HasSuffix(err.Error(), "holds a run already") {
		t.Errorf("got %v", err)
	}
}

func TestSaveReplaces(t *testing.T) {
	d := Dir(t.TempDir())
	for _, content := range []string{"one", "two"} {
		if err := d.SaveFile("drawings/a.svg", []byte(content)); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(d.Path("drawings/a.svg")); err != nil || string(got) != content {
			t.Errorf("got %q, %v", got, err)
		}
	}
	if err := d.Save("x.json", func() {}); err == nil {
		t.Error("saved a function")
	}
	for _, bad := range []string{"../x", "/x", ""} {
		if err := d.SaveFile(bad, nil); err == nil {
			t.Errorf("saved %q", bad)
		}
	}
	var names []string
	if err := filepath.WalkDir(string(d), func(path string, e fs.DirEntry, err error) error {
		if !e.IsDir() {
			names = append(names, e.Name())
		}
		return err
	}); err != nil || fmt.Sprint(names) != "[a.svg]" {
		t.Errorf("left files %v, %v", names, err)
	}
}

// An error names its file only once.
func TestErrorsNameTheirFileOnce(t *testing.T) {
	d := Dir(t.TempDir())
	for _, name := range []string{"taken.edn/a", "file"} {
		if err := d.SaveFile(name, nil); err != nil {
			t.Fatal(err)
		}
	}
	_, _, read := ReadFile(string(d), histories.ReadOptions{})
	_, _, edn := ReadFile(d.Path("taken.edn"), histories.ReadOptions{})
	for _, c := range []struct {
		err  error
		want string
	}{
		{d.SaveFile("taken.edn", nil), "write " + d.Path("taken.edn") + ": file exists"},
		{d.SaveFile("file/x", nil), "write " + d.Path("file/x") + ": got a regular file, want a folder"},
		{read, "read " + string(d) + ", line 1: is a directory"},
		{edn, "read " + d.Path("taken.edn") + ": is a directory"},
	} {
		if c.err == nil || c.err.Error() != c.want {
			t.Errorf("got %v, want %s", c.err, c.want)
		}
	}
	full := d.writeAtomically("full", func(f *os.File) error {
		return &fs.PathError{Op: "write", Path: f.Name(), Err: syscall.ENOSPC}
	})
	if want := "write " + d.Path("full") + ": no space left on device"; full.Error() != want || !errors.Is(full, syscall.ENOSPC) {
		t.Errorf("got %v, want %s", full, want)
	}
}

func TestNodeFileAppends(t *testing.T) {
	d := Dir(t.TempDir())
	for range 2 {
		f, err := d.NodeFile("n1", "log")
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintln(f, "hello")
		f.Close()
	}
	if got, err := os.ReadFile(d.NodePath("n1", "log")); err != nil || string(got) != "hello\nhello\n" {
		t.Errorf("got %q, %v", got, err)
	}
	for _, bad := range [][2]string{{"..", "log"}, {"n1", "../log"}, {"n1/x", "log"}, {"", "log"}} {
		if _, err := d.NodeFile(bad[0], bad[1]); err == nil {
			t.Errorf("opened %q", bad)
		}
	}
}

func TestOpenRefuses(t *testing.T) {
	d := Dir(t.TempDir())
	if _, err := Open(string(d)); !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), "is not the directory of a run") {
		t.Errorf("got %v", err)
	}
	if err := d.SaveFile(ManifestName, []byte(`{"version":6}`)); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(string(d)); err == nil || !strings.HasSuffix(err.Error(), "version 6 is not supported: this torture reads versions 1 to 5") {
		t.Errorf("got %v", err)
	}
}

// A run that was killed before it created its history has an empty history.
func TestOpenWithoutHistory(t *testing.T) {
	d := Dir(t.TempDir())
	if err := d.Save(ManifestName, Manifest{Version: 1}); err != nil {
		t.Fatal(err)
	}
	if o, err := Open(string(d)); err != nil || o.History.Len() != 0 || o.Torn != 0 {
		t.Errorf("got %+v, %v", o, err)
	}
}

func BenchmarkRecord(b *testing.B) {
	all := historytest.Typical(1000)
	r := newRun(b)
	b.SetBytes(int64(len(histories.AppendJSON(nil, all[500])) + 1))
	b.ReportAllocs()
	i := 0
	for b.Loop() {
		if err := r.Record(all[i]); err != nil {
			b.Fatal(err)
		}
		i = (i + 1) % len(all)
	}
	if err := r.Close(); err != nil {
		b.Fatal(err)
	}
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "ops/s")
}

// denied is a directory that cannot be synced, as on Windows.
type denied struct{}

func (denied) Sync() error { return fs.ErrPermission }

func TestNamesAreNotSyncedOnWindows(t *testing.T) {
	if err := syncNames("windows", denied{}); err != nil {
		t.Errorf("Windows: got %v", err)
	}
	if err := syncNames("linux", denied{}); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("Linux: got %v, want the error", err)
	}
}
