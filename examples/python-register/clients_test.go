package register_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/system/clienttest"
	"github.com/torture-harness/torture/system/program"
)

var (
	requests = []system.Request{{F: "write"}, {F: "read", Results: []json.RawMessage{[]byte(`7`), []byte(`null`)}}}
	read     = histories.Op{F: "read", Key: histories.Encode("k0")}
)

func write(value int) histories.Op {
	return histories.Op{F: "write", Key: read.Key, Value: histories.Encode(value)}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestClients(t *testing.T) {
	if testing.Short() {
		t.Skip("it builds a client, and awaits timeouts")
	}
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("the service needs python3")
	}
	dir := t.TempDir()
	if out, err := exec.Command("go", "build", "-o", dir, "./goclient").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for name, p := range map[string]system.Program{"python": {Command: "python3 client.py"}, "go": {Command: "./goclient", Dir: dir}} {
		connect := program.Connect(p, requests, nil)
		t.Run(name+"/rules", func(t *testing.T) {
			clienttest.Run(t, clienttest.Subject{
				Connect: connect, Workload: "register", Write: write(7), Serve: scripted,
				Errors: map[string]histories.Type{"no quorum": histories.Fail, "quorum lost": histories.Info},
			})
		})
		t.Run(name+"/service", func(t *testing.T) { testService(t, connect) })
	}
}

func scripted(l net.Listener, script func() string) {
	http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if message := script(); message != "" {
			w.WriteHeader(http.StatusServiceUnavailable)
			body = histories.Encode(message)
		}
		w.Write(body)
	}))
}

func testService(t *testing.T, connect system.Connect) {
	c := newCluster(t, connect)
	kill0 := c.start(0)
	c.expect(0, write(1), "fail 1 no quorum")
	kill1 := c.start(1)
	c.expect(1, read, "ok null")
	c.expect(0, write(3), "ok 3")
	c.expect(1, write(2), "ok 2")
	kill0()
	kill1()

	// Replica 2 has missed the writes, and replica 0 has them only on its disk.
	kill0 = c.start(0)
	kill2 := c.start(2, "STALE_READS=1")
	c.expect(2, read, "ok null")
	kill2()
	c.start(2)
	c.expect(2, read, "ok 2")

	// The read has stored the value at replica 2.
	kill0()
	c.start(1, "DATA="+t.TempDir())
	c.expect(1, read, "ok 2")
}

// cluster is three replicas of server.py on loopback.
type cluster struct {
	t               *testing.T
	connect         system.Connect
	addresses, dirs []string
}

func newCluster(t *testing.T, connect system.Connect) cluster {
	c := cluster{t: t, connect: connect}
	for range 3 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		defer l.Close()
		c.addresses, c.dirs = append(c.addresses, l.Addr().String()), append(c.dirs, t.TempDir())
	}
	return c
}

func (c cluster) start(i int, env ...string) (kill func()) {
	cmd := exec.Command("python3", "server.py")
	cmd.Env = append(os.Environ(), "PEERS="+strings.Join(c.addresses, ","), "LISTEN="+c.addresses[i], "DATA="+c.dirs[i], "TIMEOUT=30", "STALE_READS=0")
	cmd.Env, cmd.Stderr = append(cmd.Env, env...), os.Stderr
	out, err := cmd.StdoutPipe()
	must(c.t, err)
	must(c.t, cmd.Start())
	kill = func() {
		cmd.Process.Kill()
		cmd.Wait()
	}
	c.t.Cleanup(kill)
	_, err = bufio.NewReader(out).ReadString('\n')
	must(c.t, err)
	return kill
}

func (c cluster) expect(i int, op histories.Op, want string) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Minute)
	defer cancel()
	client, err := c.connect(ctx, system.Endpoint{Node: fmt.Sprint("n", i+1), Address: c.addresses[i]})
	must(c.t, err)
	defer client.Close()
	result, err := client.Do(ctx, op)
	op, err = system.Complete(op, result, err)
	must(c.t, err)
	if got := strings.TrimSpace(fmt.Sprintf("%v %s %s", op.Type, op.Value, op.Error)); got != want {
		c.t.Fatalf("%s at replica %d: got %q, want %q", op.F, i, got, want)
	}
}

func TestManualQuotesTheExample(t *testing.T) {
	for file, manual := range map[string]string{"client.py": "clients.md", "compose.yaml": "compose.md"} {
		code, err := os.ReadFile(file)
		must(t, err)
		text, err := os.ReadFile("../../docs/reference/" + manual)
		must(t, err)
		if !strings.Contains(string(text), string(code)) {
			t.Errorf("docs/reference/%s differs from %s. Copy the file into it", manual, file)
		}
	}
}
