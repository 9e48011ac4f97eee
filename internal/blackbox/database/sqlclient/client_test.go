package sqlclient_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/blackbox/database/mysql"
	"github.com/torture-harness/torture/internal/blackbox/database/postgres"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/system"
)

// A client is a database.Client with the helpers of these tests.
type client struct {
	database.Client
	t testing.TB
}

// connect returns a client of the table torture_1 at the host of url. changes adjust its settings.
func connect(t testing.TB, url, workload string, changes ...func(*database.Config)) client {
	t.Helper()
	d, address := driverOf(t, url, changes...)
	return clientOf(t, d, system.Endpoint{Node: "n1", Address: address, Nodes: map[string]string{"n1": address, "n2": "unused"}, Workload: workload})
}

// driverOf returns the driver of the table torture_1, and the host of url.
func driverOf(t testing.TB, url string, changes ...func(*database.Config)) (database.Driver, string) {
	t.Helper()
	u, err := dburl.Parse(url)
	must(t, err)
	config := database.Config{URL: u, Getenv: func(string) string { return "" }, FirstKey: 1}
	for _, change := range changes {
		change(&config)
	}
	d, err := map[dburl.Protocol]func(database.Config) (database.Driver, error){dburl.Postgres: postgres.New, dburl.MySQL: mysql.New}[u.Protocol](config)
	must(t, err)
	return d, u.Hosts[0]
}

func clientOf(t testing.TB, d database.Driver, e system.Endpoint) client {
	t.Helper()
	c, err := d.Connect(t.Context(), e)
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return client{c, t}
}

func disposable(c *database.Config) { c.Disposable = true }

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// setUp gives c an empty table.
func (c client) setUp() client {
	c.t.Helper()
	must(c.t, c.Remove(c.t.Context()))
	must(c.t, c.Setup(c.t.Context(), 1))
	return c
}

// within performs a request such as "cas k1 [3,4]", in which - is no key. It returns the result, or "fail: ERROR" or "info: ERROR".
func (c client) within(timeout time.Duration, request string) string {
	fields := strings.Fields(request)
	op := histories.Op{F: fields[0], Value: []byte("null")}
	if len(fields) > 1 && fields[1] != "-" {
		op.Key = histories.Encode(fields[1])
	}
	if len(fields) > 2 {
		op.Value = []byte(fields[2])
	}
	ctx, cancel := context.WithTimeout(c.t.Context(), timeout)
	defer cancel()
	result, err := c.Do(ctx, op)
	if op, _ = system.Complete(op, result, err); op.Type != histories.OK {
		return fmt.Sprintf("%s: %s", op.Type, op.Error)
	}
	return string(op.Value)
}

func (c client) do(request string) string { return c.within(time.Minute, request) }

// expect performs steps of the form "REQUEST → ANSWER". A step without an answer must succeed.
func (c client) expect(steps ...string) {
	c.t.Helper()
	for _, step := range steps {
		request, want, exact := strings.Cut(step, " → ")
		if got := c.do(request); exact && got != want || !exact && strings.Contains(got, ": ") {
			c.t.Errorf("%.100s: got %.200s", step, got)
		}
	}
}

// await repeats a step of expect until it has its answer.
func (c client) await(step string) {
	c.t.Helper()
	request, want, _ := strings.Cut(step, " → ")
	await(c.t, func() string { return c.do(request) }, want)
}

func await(t testing.TB, get func() string, want string) {
	t.Helper()
	dbserver.Await(t, "want "+want, func() error {
		if got := get(); got != want {
			return errors.New("got " + got)
		}
		return nil
	})
}

// testWorkloads performs each request of each workload at url, which leads to s.
func testWorkloads(t *testing.T, s dbserver.Server, url string) {
	large := `"7:65536:` + strings.Repeat("x", 65536) + `"`
	for workload, steps := range map[string][]string{
		"register": {"leads → true", "read k1 → null", "write k1 7", "write k1 7", "read k1 → 7", "read k97591256000000 → null", "write k1 " + large, "read k1 → " + large, "delete k1", "delete k1", "read k1 → null"},
		"cas":      {"cas k1 [0,1] → fail: mismatch", "write k1 3", "cas k1 [3,3]", "cas k1 [3,4]", "cas k1 [3,5] → fail: mismatch", "read k1 → 4"},
		"set":      {"read → []", "add - 7", "add - 0", "add k1 5", "read k1 → [5]", "read k2 → []"},
		"counter":  {"read k1 → null", "add k1 3", "add k1 -5", "read k1 → -2"},
		"queue":    {"dequeue k1 → null", "enqueue k1 " + large, "enqueue k1 10", "dequeue k2 → null", "dequeue k1 → " + large, "dequeue k1 → 10", "dequeue k1 → null"},
		"bank":     {`transfer - {"from":0,"to":1,"amount":5}`, `transfer - {"from":1,"to":2,"amount":2}`, `read - [0,1,2,3] → {"0":-5,"1":3,"2":2,"3":0}`},

		"unique-ids":  {"generate k1 → 1", "generate k1 → 2", "generate k2 → 1"},
		"list-append": {`txn - [["append",1,7],["append",1,8]]`, `txn - [["r",1,null],["r",2,null]] → [["r",1,[7,8]],["r",2,null]]`},
		"rw-register": {`txn - [["r",1,null],["w",1,7],["w",1,8],["r",1,null]] → [["r",1,null],["w",1,7],["w",1,8],["r",1,8]]`},
	} {
		connect(t, url, workload).setUp().expect(steps...)
	}
	c := connect(t, url, "register").setUp()
	s.Admin("INSERT INTO torture_1 VALUES (1, 0, '7,null'), (2, 0, '')")
	c.expect(`read k1 → "7,null"`, `read k2 → ""`)
	connect(t, url, "append").expect(`txn - [["r",1,null]] → [["r",1,[7,"null"]]]`)

	s.Admin("CREATE TABLE torture_12 (k int PRIMARY KEY); INSERT INTO torture_12 VALUES (5)")
	must(t, c.Setup(t.Context(), 1)) // it keeps the data
	c.expect(`read k2 → ""`)
	must(t, c.Remove(t.Context()))
	c.expect("read k1 → fail: object-gone", "write k1 7 → fail: object-gone")
	if got := s.Admin("SELECT k FROM torture_12; DROP TABLE torture_12"); got != "5" {
		t.Errorf("the other table has %q, want 5", got)
	}
}

// testContention lets clients at the urls draw IDs, and then drain a queue. No number may come twice.
func testContention(t *testing.T, urls ...string) {
	const n = 40
	queue := connect(t, urls[0], "queue").setUp()
	for i := range n {
		queue.expect(fmt.Sprint("enqueue k2 ", i+1))
	}
	for workload, request := range map[string]string{"unique-ids": "generate k1", "queue": "dequeue k2"} {
		var seen sync.Map
		var group sync.WaitGroup
		for i := range 4 {
			c := connect(t, urls[i%len(urls)], workload)
			group.Go(func() {
				for got, tries := 0, 0; got < n/4 && tries < 1000; tries++ {
					if answer := c.do(request); !strings.HasPrefix(answer, "fail") {
						seen.Store(answer, true)
						got++
					}
				}
			})
		}
		group.Wait()
		for i := range n {
			if _, ok := seen.Load(fmt.Sprint(i + 1)); !ok {
				t.Errorf("%s: no client got %d", request, i+1)
			}
		}
	}
}

// testMistakes expects of Setup at each URL a Misconfigured error with a text.
func testMistakes(t *testing.T, s dbserver.Server, mistakes map[string]string) {
	t.Helper()
	for url, want := range mistakes {
		ctx, cancel := context.WithTimeout(t.Context(), 8*time.Second)
		err := connect(t, url, "set").Setup(ctx, 1)
		cancel()
		if !errors.As(err, new(database.Misconfigured)) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), s.Password) {
			t.Errorf("%s: got %v, want Misconfigured with %q", url, err, want)
		}
		t.Log(err)
	}
}

// testSurvey expects the model of list-append at url, and a text among the notes.
func testSurvey(t *testing.T, url, model, note string) {
	t.Helper()
	if got := connect(t, url, "list-append").setUp().Survey(); got.Model != model || !strings.Contains(strings.Join(got.Notes, "; "), note) {
		t.Errorf("%s: got %+v, want %s and %q", url, got, model, note)
	}
}
