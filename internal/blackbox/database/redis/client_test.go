package redis

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/system/clienttest"
)

// config returns the settings of a run with the namespace torture_1 and no variables.
func config(t testing.TB, url string) database.Config {
	t.Helper()
	u, err := dburl.Parse(url)
	must(t, err)
	return database.Config{URL: u, Getenv: func(string) string { return "" }, FirstKey: 1}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func connectTo(t testing.TB, c database.Config, e system.Endpoint) *client {
	t.Helper()
	d, err := New(c)
	must(t, err)
	made, err := d.Connect(t.Context(), e)
	must(t, err)
	t.Cleanup(func() { made.Close() })
	return made.(*client)
}

// at returns the client of the first host of a URL, as with --at.
func at(t testing.TB, url, workload string) *client {
	t.Helper()
	c := config(t, url)
	e := system.Endpoint{Node: "n1", Address: c.URL.Hosts[0], Nodes: map[string]string{}, Workload: workload}
	for i, host := range c.URL.Hosts {
		e.Nodes[fmt.Sprint("n", i+1)] = host
	}
	return connectTo(t, c, e)
}

// do performs "F KEY VALUE", where - stands for no key, and F may begin with final-. It returns "ok RESULT", "fail ERROR" or "info ERROR".
func do(t testing.TB, c system.Client, line string) string {
	t.Helper()
	words := append(strings.Fields(line), "-", "null")
	f, final := strings.CutPrefix(words[0], "final-")
	op := histories.Op{F: f, Final: final, Value: json.RawMessage("null")}
	if words[1] != "-" {
		op.Key = histories.Encode(words[1])
	}
	if words[2] != "-" {
		op.Value = json.RawMessage(words[2])
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	result, err := c.Do(ctx, op)
	op, err = system.Complete(op, result, err)
	must(t, err)
	if op.Type == histories.OK {
		return "ok " + string(op.Value)
	}
	return fmt.Sprint(op.Type, " ", op.Error)
}

// expect performs each step "OPERATION → OUTCOME". An outcome that ends with … is a prefix.
func expect(t testing.TB, c system.Client, steps ...string) {
	t.Helper()
	for _, step := range steps {
		op, want, _ := strings.Cut(step, " → ")
		prefix, open := strings.CutSuffix(want, "…")
		if got := do(t, c, op); got != want && !(open && strings.HasPrefix(got, prefix)) {
			t.Errorf("%s: %s, want %s", op, got, want)
		}
	}
}

// await repeats a step of expect until it has its outcome.
func await(t testing.TB, c system.Client, step string) {
	t.Helper()
	op, want, _ := strings.Cut(step, " → ")
	dbserver.Await(t, step, func() error {
		if got := do(t, c, op); got != want {
			return fmt.Errorf("got %s", got)
		}
		return nil
	})
}

var (
	listSteps = []string{
		`txn - [["r",97591256000000,null]] → ok [["r",97591256000000,[]]]`,
		`txn - [["append",1,7],["append",2,8],["append",1,9],["r",1,null]] → ok [["append",1,7],["append",2,8],["append",1,9],["r",1,[7,9]]]`,
	}
	registerSteps = []string{`txn - [["r",1,null],["w",1,7],["w",2,8],["r",1,null]] → ok [["r",1,null],["w",1,7],["w",2,8],["r",1,7]]`}
	setSteps      = []string{"read → ok []", "add - 7 → ok 7", "add - 2 → ok 2", "add k0 3 → ok 3", "read → ok [2,7]", "read k0 → ok [3]"}
)

// transcripts has steps for each workload, which begin without data.
var transcripts = map[string][]string{
	"set": setSteps, "eventual-set": setSteps, "list-append": listSteps, "append": listSteps, "rw-register": registerSteps, "long-fork": registerSteps,
	"register":   {"read k0 → ok null", "write k0 7 → ok 7", "read k0 → ok 7", `write k1 "7:9:ab" → ok "7:9:ab"`, `read k1 → ok "7:9:ab"`, "delete k0 → ok null", "read k0 → ok null"},
	"cas":        {"cas k0 [1,2] → fail mismatch", "write k0 1 → ok 1", "cas k0 [3,4] → fail mismatch", "cas k0 [1,2] → ok [1,2]", "read k0 → ok 2"},
	"counter":    {"read k0 → ok null", "add k0 3 → ok 3", "add k0 4 → ok 7", "read k0 → ok 7"},
	"unique-ids": {"generate k0 → ok 1", "generate k0 → ok 2"},
	"queue":      {"enqueue k0 7 → ok 7", "enqueue k0 8 → ok 8", "dequeue k1 → ok null", "dequeue k0 → ok 7", "dequeue k0 → ok 8", "dequeue k0 → ok null"},
	"bank":       {`transfer - {"amount":5,"from":0,"to":1} → ok …`, `read - [0,1,2] → ok {"0":-5,"1":5}`},
	"lock": {
		"locked k0 → ok false", `acquire k0 {"lease":60} → ok 1`, `acquire k0 {"lease":60} → fail held`, "locked k0 → ok true",
		"release k0 2 → fail not-holder", "release k0 1 → ok 1", `acquire k0 {"lease":60} → ok 2`,
	},
	"watch": {
		"read k0 → ok null", "write k0 7 → ok 1", "write k1 8 → ok 2", "read k0 → ok 7", "delete k2 → fail absent",
		`watch k0 {"after":0} → ok [{"revision":1,"value":7},{"progress":2}]`,
		`watch k0 {"after":0,"changes-only":true} → ok [{"revision":1,"value":7}]`,
		"delete k0 → ok 3", "read k0 → ok null", "compact-before - 2 → ok 2", "compact-before - 1 → ok 1", `watch k0 {"after":0} → fail compacted`,
		`watch - {"after":1,"prefix":"k"} → ok [{"key":"k1","revision":2,"value":8},{"key":"k0","revision":3,"value":null}]`,
	},
}

// serveAll runs each transcript between Setup and Remove. count returns the number of keys in the database.
func serveAll(t *testing.T, url string, count func() string) {
	before := count()
	for _, workload := range database.Workloads(dburl.Redis) {
		t.Run(workload, func(t *testing.T) {
			if transcripts[workload] == nil || rehearsals[workload] == nil {
				t.Fatal("the workload needs a transcript and a rehearsal")
			}
			c := at(t, url, workload)
			must(t, c.Setup(t.Context(), 1))
			expect(t, c, transcripts[workload]...)
			must(t, c.Remove(t.Context()))
			if after := count(); after != before {
				t.Errorf("the number of keys is %s, want %s", after, before)
			}
		})
	}
}

func TestWorkloads(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		args   []string
		suffix string
	}{
		"with few rights":          {},
		"without HELLO as Redis 5": {args: []string{"--rename-command", "HELLO", "", "--user", "old", "on", "nopass", "~*", "+@all"}, suffix: "?user=old"},
		"as behind a proxy":        {suffix: "?proxy"},
	} {
		t.Run(name, func(t *testing.T) {
			s := dbserver.Redis(t, dbserver.Options{Args: c.args})
			s.Admin("MSET torture_12:{k0} 1 torture_1 1 other 1")
			serveAll(t, s.URL+c.suffix, func() string { return s.Admin("DBSIZE") })
		})
	}
}

func TestTime(t *testing.T) {
	t.Parallel()
	s := dbserver.Redis(t, dbserver.Options{})
	lock := at(t, s.URL, "lock")
	expect(t, lock, `acquire k0 {"lease":0.1} → ok 1`)
	await(t, lock, `acquire k0 {"lease":0.1} → ok 2`)
	began := time.Now()
	if expect(t, at(t, s.URL, "watch"), `watch k0 {"after":0} → ok []`); time.Since(began) < 150*time.Millisecond {
		t.Errorf("a watch has waited for %v, want 200 ms", time.Since(began))
	}
}

func TestACorruptValueReachesTheChecker(t *testing.T) {
	for text, want := range map[string]string{"7": `7`, "7\x00": `"7\u0000"`, "07": `"07"`, "": `""`, "null": `"null"`} {
		if got := string(histories.Encode(stored([]any{[]byte(text)}))); got != "["+want+"]" {
			t.Errorf("%q is read as %s, want [%s]", text, got, want)
		}
	}
}

func TestErrorsOfTheServer(t *testing.T) {
	t.Parallel()
	s := dbserver.Redis(t, dbserver.Options{})
	for _, url := range []string{s.URL, s.URL + "?proxy"} { // within a transaction, and without one
		c := at(t, url, "cas")
		expect(t, c, "write k0 1 → ok 1")
		for _, e := range []struct{ cause, cure, want string }{
			{"CONFIG SET maxmemory 1", "CONFIG SET maxmemory 0", "out-of-memory"},
			{"CONFIG SET min-replicas-to-write 1", "CONFIG SET min-replicas-to-write 0", "too-few-replicas"},
			{"ACL SETUSER app -set -eval", "ACL SETUSER app +set +eval", "no-permission"},
		} {
			s.Admin(e.cause)
			expect(t, c, "write k0 2 → fail "+e.want, "cas k0 [1,2] → fail "+e.want, `txn - [["r",1,null],["w",1,7]] → fail `+e.want)
			s.Admin(e.cure)
			expect(t, c, "read k0 → ok 1", `txn - [["r",1,null]] → ok [["r",1,null]]`)
		}
	}
	c := at(t, s.URL, "list-append")
	s.Admin("SET torture_1:{txn}:3 text") // Redis has no rollback
	expect(t, c, `txn - [["append",2,7],["append",3,8]] → info WRONGTYPE…`, `txn - [["r",2,null]] → ok [["r",2,[7]]]`)
	s.Admin("ACL SETUSER app -multi -lrange") // each command runs by itself
	expect(t, c, `txn - [["r",2,null],["append",2,8]] → info NOPERM…`)
	s.Admin("ACL SETUSER app +multi")
	expect(t, c, "write k0 1 → ok 1")
	s.Admin("CLIENT KILL USER app")
	expect(t, c, "write k0 2 → info …", "leads → ok true")
}

func TestOutcomes(t *testing.T) {
	t.Parallel()
	d, err := New(config(t, "redis://"))
	must(t, err)
	for _, isProxy := range []bool{false, true} {
		errors := map[string]histories.Type{
			"READONLY You can't write against a read only replica.":           histories.Fail,
			"LOADING Redis is loading the dataset in memory":                  histories.Fail,
			"MISCONF Errors writing to the AOF file: No space left on device": histories.Fail,
			"BUSY Redis is busy running a script.":                            histories.Fail,
			"CLUSTERDOWN The cluster is down":                                 histories.Fail,
			"UNBLOCKED force unblock from blocking operation":                 histories.Info,
			"ERR Connection timed out":                                        histories.Info, // twemproxy
			"upstream failure":                                                histories.Info, // Envoy
		}
		clienttest.Run(t, clienttest.Subject{
			Connect:  func(ctx context.Context, e system.Endpoint) (system.Client, error) { return d.Connect(ctx, e) },
			Workload: "register", Write: histories.Op{F: "write", Key: []byte(`"k0"`), Value: []byte("7")}, Errors: errors,
			Serve: func(l net.Listener, script func() string) {
				for c, err := l.Accept(); err == nil; c, err = l.Accept() {
					go serve(c, script, isProxy)
				}
			},
		})
	}
}

// serve answers SET as script says. A proxy knows no other command.
func serve(c net.Conn, script func() string, isProxy bool) {
	defer c.Close()
	const hello = "*6\r\n+server\r\n+redis\r\n+mode\r\n+standalone\r\n+role\r\n+master\r\n"
	commands, set := redigo.NewConn(c, 0, 0), "" // a command has the form of a reply
	for inMulti := false; ; {
		words, err := redigo.Strings(commands.Receive())
		if err != nil {
			return
		}
		reply := "+OK\r\n"
		if words[0] == "SET" {
			set = script()
		}
		switch name := words[0]; {
		case isProxy && !slices.Contains([]string{"SET", "PING"}, name):
			reply = "-unsupported command '" + name + "'\r\n"
		case name == "MULTI":
			inMulti = true
		case name == "EXEC" && isRefusal(redigo.Error(set)):
			inMulti, reply = false, "-EXECABORT Transaction discarded because of previous errors.\r\n"
		case name == "EXEC" && set != "":
			inMulti, reply = false, "*2\r\n-"+set+"\r\n"+hello
		case name == "EXEC":
			inMulti, reply = false, "*2\r\n+OK\r\n"+hello
		case name == "SET" && set != "" && (!inMulti || isRefusal(redigo.Error(set))):
			reply = "-" + set + "\r\n"
		case inMulti:
			reply = "+QUEUED\r\n"
		case name == "HELLO":
			reply = hello
		}
		fmt.Fprint(c, reply)
	}
}
