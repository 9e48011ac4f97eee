package etcd

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/internal/testaid/short"
)

func TestWorkloads(t *testing.T) {
	t.Parallel()
	server := dbserver.Etcd(t, dbserver.Options{Args: []string{"--max-request-bytes", "100000"}})
	runs := 100
	// run returns the clients of a new run, and its namespace.
	run := func(t *testing.T) (func(workload string) session, string) {
		config := configOf(t, server.URL)
		runs++
		config.FirstKey = runs
		return sessionsOf(t, config), config.Namespace() + "/"
	}

	type request struct{ f, key, value, want string }
	sets := []request{
		{"read", "k1", "", "[]"}, {"add", "k1", "7", "7"}, {"add", "k12", "8", "8"}, {"add", "k1", "9", "9"}, {"read", "k1", "", "[7,9]"},
	}
	lists := []request{
		{"txn", "", `[["r",1,null],["append",1,7],["append",1,8],["r",1,null]]`, `[["r",1,[]],["append",1,7],["append",1,8],["r",1,[7,8]]]`},
		{"txn", "", `[["r",1,null],["r",97591256000000,null]]`, `[["r",1,[7,8]],["r",97591256000000,[]]]`},
	}
	registers := []request{
		{"txn", "", `[["r",1,null],["w",1,7],["r",1,null],["w",1,8]]`, `[["r",1,null],["w",1,7],["r",1,7],["w",1,8]]`},
		{"txn", "", `[["r",1,null],["r",2,null]]`, `[["r",1,8],["r",2,null]]`},
	}
	for workload, requests := range map[string][]request{
		"set": sets, "eventual-set": sets, "list-append": lists, "append": lists, "rw-register": registers, "long-fork": registers,
		"register": {
			{"read", "k0", "", "null"}, {"write", "k0", `"7:4:kq"`, `"7:4:kq"`}, {"read", "k0", "", `"7:4:kq"`},
			{"delete", "k0", "", "null"}, {"delete", "k0", "", "null"},
			{"write", "k0", `"` + strings.Repeat("a", 100000) + `"`, "fail too-large"}, {"read", "k0", "", "null"},
			{"txn", "", "[" + strings.Repeat(`["r",1,null],`, 128) + `["w",1,1]]`, "fail too-many-operations"},
			{database.Leads, "", "", "true"},
		},
		"cas": {
			{"cas", "k0", "[3,4]", "fail mismatch"}, {"write", "k0", "3", "3"}, {"cas", "k0", "[3,4]", "[3,4]"},
			{"cas", "k0", "[3,5]", "fail mismatch"}, {"read", "k0", "", "4"},
		},
		"counter": {{"read", "k0", "", "null"}, {"add", "k0", "3", "3"}, {"add", "k0", "-5", "-5"}, {"read", "k0", "", "-2"}},
		"bank": {
			{"read", "", "[0,1]", "{}"},
			{"transfer", "", `{"amount":5,"from":0,"to":1}`, `{"amount":5,"from":0,"to":1}`},
			{"transfer", "", `{"amount":2,"from":1,"to":97591256000000}`, `{"amount":2,"from":1,"to":97591256000000}`},
			{"transfer", "", `{"amount":9,"from":1,"to":1}`, `{"amount":9,"from":1,"to":1}`},
			{"read", "", "[1,2,97591256000000]", `{"1":3,"97591256000000":2}`},
		},
	} {
		t.Run(workload, func(t *testing.T) {
			open, _ := run(t)
			c := open(workload)
			if err := c.Setup(t.Context(), runs); err != nil {
				t.Fatal(err)
			}
			for _, r := range requests {
				c.expect(r.f, r.key, r.value, r.want)
			}
		})
	}

	t.Run("unique-ids", func(t *testing.T) {
		open, _ := run(t)
		if a, b := open("unique-ids").revision("generate", "k0", ""), open("unique-ids").revision("generate", "k0", ""); a == b {
			t.Errorf("both clients got %d", a)
		}
	})

	t.Run("lost races are repeated", func(t *testing.T) {
		open, _ := run(t)
		var clients sync.WaitGroup
		for range 5 {
			c := open("counter")
			clients.Go(func() {
				for range 5 {
					c.expect("add", "k0", "1", "1")
				}
			})
		}
		clients.Wait()
		open("counter").expect("read", "k0", "", "25")
	})

	t.Run("values that no client wrote", func(t *testing.T) {
		open, namespace := run(t)
		for _, key := range []string{"k0", "list/1", "account/1"} {
			server.Admin("put " + namespace + key + " junk")
		}
		open("counter").expect("add", "k0", "1", "fail not-a-number")
		open("counter").expect("read", "k0", "", `"junk"`)
		open("bank").expect("read", "", "[1]", `{"1":"junk"}`)
		open("append").expect("txn", "", `[["r",1,null]]`, `[["r",1,"[junk]"]]`)
	})

	t.Run("lock", func(t *testing.T) {
		open, _ := run(t)
		c := open("lock")
		first := c.revision("acquire", "k0", `{"lease":60}`)
		c.expect("acquire", "k0", `{"lease":60}`, "fail held")
		c.expect("locked", "k0", "", "true")
		c.expect("release", "k0", fmt.Sprint(first), fmt.Sprint(first))
		c.expect("locked", "k0", "", "false")
		begun := time.Now()
		if second := c.revision("acquire", "k0", `{"lease":1.9}`); second <= first {
			t.Errorf("token %d follows %d", second, first)
		}
		c.expect("release", "k0", fmt.Sprint(first), "fail not-holder")

		short.Skip(t, "the end of a lease")
		for c.do("locked", "k0", "") == "true" && time.Since(begun) < time.Minute {
			time.Sleep(20 * time.Millisecond)
		}
		if held := time.Since(begun); held < 1900*time.Millisecond || held > time.Minute {
			t.Errorf("a lease of 1.9 s lasted %v", held)
		}
	})

	t.Run("watch beside other users", func(t *testing.T) {
		open, namespace := run(t)
		c := open("watch")
		old := c.revision("write", "k0", "5")
		c.revision("write", "k0", "6")
		start := c.revision("write", "k0", "7")
		server.Admin(fmt.Sprint("compact ", start))
		server.Admin("put k0 foreign")
		server.Admin("put " + strings.TrimSuffix(namespace, "/") + "0/k0 foreign")
		written, deleted := c.revision("write", "k1", "8"), c.revision("delete", "k0", "")
		c.expect("delete", "k0", "", "fail absent")
		for _, w := range []struct {
			key, prefix string
			after       int64
			want        string
		}{
			{"k0", "", start, fmt.Sprintf(`[{"revision":%d,"value":null}]`, deleted)},
			{"", "k", start, fmt.Sprintf(`[{"key":"k1","revision":%d,"value":8},{"key":"k0","revision":%d,"value":null}]`, written, deleted)},
			{"k0", "", old, "fail compacted"},
		} {
			got := "[]"
			for i := 0; i < 50 && got == "[]"; i++ {
				got = c.do("watch", w.key, fmt.Sprintf(`{"after":%d,"prefix":%q,"changes-only":true}`, w.after, w.prefix))
			}
			if got != w.want {
				t.Errorf("watch of %s%s after %d: got %s, want %s", w.key, w.prefix, w.after, got, w.want)
			}
		}
	})

	t.Run("only a disposable cluster is compacted", func(t *testing.T) {
		for _, disposable := range []bool{false, true} {
			config := configOf(t, "etcd://root:root@"+server.Address)
			config.Disposable = disposable
			c := sessionsOf(t, config)("watch")
			old, latest := c.revision("write", "k0", "1"), c.revision("write", "k0", "2")
			c.do("compact-before", "", fmt.Sprint(latest))
			compacted := "[]"
			for i := 0; i < 50 && compacted == "[]"; i++ {
				compacted = c.do("watch", "k0", fmt.Sprintf(`{"after":%d,"changes-only":true}`, old-1))
			}
			if supported := slices.Contains(c.Supports(), variant.Compactions); supported != disposable || (compacted == "fail compacted") != disposable {
				t.Errorf("disposable %v: the variant is supported: %v; a watch got %s", disposable, supported, compacted)
			}
		}
	})

	t.Run("Remove spares other keys", func(t *testing.T) {
		server.Admin("role grant-permission tester --prefix readwrite /team/")
		server.Admin("del --from-key !")
		for _, key := range []string{"/team/torture_12/k0", "torture_1", "torture_12/k0"} {
			server.Admin("put " + key + " foreign")
		}
		keys := func() string { return strings.Join(strings.Fields(server.Admin("get --from-key ! --keys-only")), " ") }
		top, below := sessionsOf(t, configOf(t, server.URL))("set"), sessionsOf(t, configOf(t, server.URL+"//team"))("register")
		top.expect("add", "", "7", "7")
		below.expect("write", "k0", "7", "7")
		if err := top.Setup(t.Context(), 1); err != nil { // a late request of a set-up must not remove data
			t.Fatal(err)
		}
		if got, want := keys(), "/team/torture_1/k0 /team/torture_12/k0 torture_1 torture_1/set/7 torture_12/k0"; got != want {
			t.Errorf("the keys are %s, want %s", got, want)
		}
		runRemoval(t, server.URL+"//team")
		err := top.Remove(t.Context())
		if got, want := keys(), "/team/torture_12/k0 torture_1 torture_12/k0"; got != want || err != nil {
			t.Errorf("the keys are %s after %v, want %s", got, err, want)
		}
	})
}
