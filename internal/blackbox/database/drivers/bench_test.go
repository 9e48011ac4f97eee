//go:build unix

package drivers

import (
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/system/program"
	"github.com/torture-harness/torture/targets"
)

// BenchmarkClients compares each built-in client with the program that the examples of release 102eb9db had for
// its protocol. One client writes to a server on loopback. The processor time is that of torture and the program.
func BenchmarkClients(b *testing.B) {
	for _, c := range []struct {
		name        string
		start       func(testing.TB, dbserver.Options) dbserver.Server
		workload, f string
		example     string
		admits      string // a command of the administrator that lets the example in
	}{
		{"postgres", dbserver.Postgres, "set", "add", "patroni/client.py", "SELECT 1"},
		{"mysql", dbserver.MySQL, "register", "write", "mariadb/client.go", "CREATE DATABASE test"},
		{"redis", dbserver.Redis, "counter", "add", "redis/client.py", "ACL SETUSER default nopass"},
		{"etcd", dbserver.Etcd, "register", "write", "", ""},
	} {
		b.Run(c.name, func(b *testing.B) {
			s := c.start(b, dbserver.Options{})
			e := system.Endpoint{Node: "n1", Address: s.Address, Nodes: map[string]string{"n1": s.Address}, Workload: c.workload}
			declared := system.System{Database: s.URL, Nodes: []system.Node{{Name: "n1", Address: s.Address}}}
			b.Run("built-in", func(b *testing.B) {
				connect, err := Connect(targets.Target{}, targets.Workload{}, declared, 0, "")
				must(b, err)
				write(b, connect, e, c.f)
			})
			if c.example == "" {
				return
			}
			s.Admin(c.admits)
			b.Run("example", func(b *testing.B) {
				stderr := func(string) (io.WriteCloser, error) { return os.Create(filepath.Join(b.TempDir(), "stderr")) }
				write(b, program.Connect(example(b, c.example), targets.SystemWorkload(c.workload).Requests, stderr), e, c.f)
			})
		})
	}
}

// example returns the client program that the file of an example had.
func example(b *testing.B, file string) system.Program {
	source, err := exec.Command("git", "show", "102eb9db:examples/"+file).Output()
	if err != nil {
		b.Skip("this clone lacks the release 102eb9db: ", err)
	}
	dir := b.TempDir()
	path := filepath.Join(dir, filepath.Base(file))
	must(b, os.WriteFile(path, source, 0o644))
	if filepath.Ext(file) == ".py" {
		return system.Program{Command: "exec " + dbserver.Program(b, "python3", "/usr/bin/python3", "python3") + " client.py", Dir: dir}
	}
	_, err = dbserver.Output(exec.Command("go", "build", "-o", filepath.Join(dir, "client"), path))
	must(b, err)
	return system.Program{Command: "exec ./client repeatable-read", Dir: dir}
}

// written counts the operations of all rounds, since the example of PostgreSQL refuses an element that it has.
var written int

// write performs operations f with a new client. A program's processor time counts only once it has ended.
func write(b *testing.B, connect system.Connect, e system.Endpoint, f string) {
	before := processorTime(b)
	c, err := connect(b.Context(), e)
	must(b, err)
	within := func(do func(context.Context) error) {
		ctx, cancel := context.WithTimeout(b.Context(), time.Minute)
		defer cancel()
		must(b, do(ctx))
	}
	if c, ok := c.(system.SetupClient); ok {
		within(func(ctx context.Context) error { return c.Setup(ctx, 0) })
	}
	for b.Loop() {
		written++
		op := histories.Op{Type: histories.Invoke, Node: e.Node, F: f, Key: []byte(`"k0"`), Value: histories.Encode(written)}
		within(func(ctx context.Context) error { _, err := c.Do(ctx, op); return err })
	}
	must(b, c.Close())
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "ops/s")
	b.ReportMetric(float64((processorTime(b)-before).Microseconds())/float64(b.N), "cpu-µs/op")
}

// processorTime returns the time that this process and its ended children have used.
func processorTime(b *testing.B) (total time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var u syscall.Rusage
		must(b, syscall.Getrusage(who, &u))
		total += time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	return total
}

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}
