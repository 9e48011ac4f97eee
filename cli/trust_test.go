//go:build unix

package cli

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/trust"
	"github.com/torture-harness/torture/internal/testaid/short"
)

const asksForTrust = "If you trust them, pass --trust"

// newUser gives the test a user who has trusted nothing yet, and returns the folder of what that user trusts.
func newUser(t *testing.T) string {
	t.Setenv(trust.EnvState, t.TempDir())
	folder, err := trust.Folder()
	if err != nil {
		t.Fatal(err)
	}
	return folder
}

// copyOfRun returns a copy of the run in dir. In one of its files, the second of each pair of texts replaces the first.
func copyOfRun(t *testing.T, dir, file string, pairs ...string) string {
	t.Helper()
	to := filepath.Join(t.TempDir(), "received")
	err := os.CopyFS(to, os.DirFS(dir))
	if err != nil {
		t.Fatal(err)
	}
	text := clitest.Read(t, to, file)
	changed := strings.NewReplacer(pairs...).Replace(text)
	if changed == text && len(pairs) > 0 {
		t.Fatalf("%s lacks %q:\n%s", file, pairs[0], text)
	}
	clitest.Put(t, filepath.Join(to, file), changed)
	return to
}

// A witness is a script that leaves a mark and ends. As a node it makes a run invalid, and as a client it fails the run.
type witness struct{ mark string }

// newWitness writes the script witness.sh to a new working directory.
func newWitness(t *testing.T) witness {
	t.Chdir(t.TempDir())
	w := witness{filepath.Join(t.TempDir(), "mark")}
	clitest.Put(t, "witness.sh", "touch "+w.mark+"\n")
	return w
}

// executes fails the test unless the command starts the script.
func (w witness) executes(t *testing.T, args ...string) {
	t.Helper()
	d := clitest.Run(t, args...)
	if os.Remove(w.mark) != nil || strings.Contains(d.Stderr, asksForTrust) {
		t.Errorf("%v has not executed the program:\n%s", args, d)
	}
}

// refuses fails the test unless the command asks for trust, and shows the text.
func (w witness) refuses(t *testing.T, shown string, args ...string) {
	t.Helper()
	clitest.Run(t, args...).Want(t, exitUsage, asksForTrust, shown)
	if os.Remove(w.mark) == nil {
		t.Errorf("%v has executed the program", args)
	}
}

func TestProgramNeedsTrust(t *testing.T) {
	folder, w, runs := newUser(t), newWitness(t), t.TempDir()
	program := []string{"--bin", "sh witness.sh", "--workload", "echo", "--nodes", "1", "--real-time"}
	w.executes(t, append([]string{"hunt", "--seeds", "3", "--keep-going", "--workers", "1", "--no-shrink", "--store", runs}, program...)...)
	if entries, err := os.ReadDir(folder); len(entries) != 1 {
		t.Errorf("a hunt has left %v, %v: want one digest", entries, err)
	}
	own := filepath.Dir(clitest.StoredRuns(runs)[0])
	received := copyOfRun(t, own, store.ManifestName)
	schedule := clitest.Write(t, "s.jsonl", `{"schedule":1,"run":`+strings.ReplaceAll(clitest.Read(t, own, store.ManifestName), "\n", "")+"}\n")
	w.executes(t, "replay", received)
	w.refuses(t, `program: A=1 sh `, "replay", copyOfRun(t, own, store.ManifestName, "sh witness.sh", "A=1 sh witness.sh"))

	newUser(t)
	for _, args := range [][]string{{"replay", received}, {"shrink", received}, {"replay", schedule}} {
		w.refuses(t, "witness.sh", args...)
	}
	w.executes(t, "replay", received, "--trust")
	w.executes(t, "replay", schedule)

	newWitness(t).refuses(t, "witness.sh", "replay", received) // the same command names another file here
}

func TestHuntNeedsNoHome(t *testing.T) {
	w := newWitness(t)
	t.Setenv(trust.EnvState, "")
	t.Setenv("HOME", "")
	d := clitest.Run(t, "hunt", "--bin", "sh witness.sh", "--workload", "echo", "--nodes", "1", "--real-time", "--seeds", "1", "--workers", "1")
	if d.Want(t, exitInvalid); strings.Contains(d.Stderr, asksForTrust) || clitest.Exists(".local") {
		t.Error(d)
	}
	os.Remove(w.mark)
	w.refuses(t, "witness.sh", "replay", filepath.Dir(clitest.StoredRuns("runs")[0]))
}

// listen returns the address of a server that closes each connection, and the number of these.
func listen(t *testing.T) (string, *atomic.Int64) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	var contacts atomic.Int64
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			contacts.Add(1)
			c.Close()
		}
	}()
	return l.Addr().String(), &contacts
}

func TestSystemNeedsTrustAsAWhole(t *testing.T) {
	short.Skip(t, "many whole commands")
	newUser(t)
	w, runs := newWitness(t), t.TempDir()
	project, _ := os.Getwd()
	address, _ := listen(t)
	other, contacts := listen(t)
	w.executes(t, "run", "--at", address, "--client", "PASSWORD=Zq81vKp02x sh witness.sh", "--time-limit", "1s", "--store", runs)
	own := clitest.OnlyRun(t, runs)
	t.Chdir(t.TempDir())
	w.executes(t, "replay", copyOfRun(t, own, store.SystemName))

	elsewhere := t.TempDir()
	for shown, change := range map[string][]string{
		"address: " + other:                     {address, other},
		"client dir: " + elsewhere:              {project, elsewhere},
		`PASSWORD=*** sh witness.sh #\x1b[2K`:   {"sh witness.sh", `sh witness.sh #\u001b[2K`},
		"judge command: true":                   {`"client":`, `"judge":{"command":"true","dir":"/"},"client":`},
		`engine: {"Privileged":true}`:           {`"role":`, `"engine":{"Privileged":true},"role":`},
		strings.Repeat("x", 5000) + "; the-end": {"sh witness.sh", "sh witness.sh " + strings.Repeat("x", 5000) + "; the-end"},
	} {
		w.refuses(t, shown, "replay", copyOfRun(t, own, store.SystemName, change...))
	}
	if contacts.Load() > 0 {
		t.Error("the other address was contacted")
	}

	// Without the project, the run's copy of the script takes its place.
	err := os.RemoveAll(project)
	if err != nil {
		t.Fatal(err)
	}
	moved, again := copyOfRun(t, own, store.SystemName), t.TempDir()
	w.executes(t, "replay", moved, "--store", again)
	w.executes(t, "replay", clitest.OnlyRun(t, again))
	w.refuses(t, "as stored in a run", "replay", copyOfRun(t, own, "client/witness.sh", "touch", "touch -a"))
	clitest.Put(t, filepath.Join(moved, "client", "added.py"), "")
	w.refuses(t, "as stored in a run", "replay", moved)
	w.refuses(t, "as stored in a run", "replay", clitest.OnlyRun(t, again))
}

func TestStoredAddressIsNotContacted(t *testing.T) {
	newUser(t)
	runs := t.TempDir()
	address, _ := listen(t)
	other, contacts := listen(t)
	clitest.Run(t, "run", "--at", address, "--client", "true", "--time-limit", "1s", "--store", runs)
	received := copyOfRun(t, clitest.OnlyRun(t, runs), store.SystemName)
	clitest.Put(t, filepath.Join(received, store.SystemName), fmt.Sprintf(`{"name":"db","database":"redis://%s","nodes":[{"name":"n1","role":"node","address":%[1]q}]}`, other))
	clitest.Run(t, "replay", received, "--store", runs).Want(t, exitUsage, asksForTrust, "database: redis://"+other)
	for _, args := range [][]string{{"check", received}, {"share", received, filepath.Join(runs, "copy")}, {"convert", received, filepath.Join(runs, "h.edn")}} {
		clitest.Run(t, args...)
	}
	if contacts.Load() > 0 {
		t.Error("the address was contacted")
	}
}
