package externaltest

import (
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// A protocol has a server, and the commands by which its administrator sees the data.
type protocol struct {
	name     dburl.Protocol
	start    func(testing.TB, dbserver.Options) dbserver.Server
	variable string   // the one from which the protocol's tools take a password
	foreign  []string // commands that write data with names like torture's
	names    string   // a command that lists the names of all data
	values   []string // commands that show the foreign data
}

var (
	foreignTables = []string{"CREATE TABLE torture (k int PRIMARY KEY)", "CREATE TABLE torture_0 (k int PRIMARY KEY)", "INSERT INTO torture VALUES (1)", "INSERT INTO torture_0 VALUES (2)"}
	foreignRows   = []string{"SELECT * FROM torture", "SELECT * FROM torture_0"}
)

var protocols = []protocol{
	{dburl.Redis, dbserver.Redis, "REDISCLI_AUTH", []string{"SET k0 a", "SET torture_0:k0 b"}, "KEYS *", []string{"MGET k0 torture_0:k0"}},
	{dburl.Postgres, dbserver.Postgres, "PGPASSWORD", foreignTables, "SELECT relname FROM pg_class WHERE relnamespace = 'public'::regnamespace", foreignRows},
	{dburl.MySQL, dbserver.MySQL, "MYSQL_PWD", foreignTables, "SHOW TABLES", foreignRows},
	{dburl.Etcd, dbserver.Etcd, "ETCDCTL_PASSWORD", []string{"put k0 a", "put torture_0/k0 b"}, "get --from-key ! --keys-only", []string{"get k0", "get torture_0/k0"}},
}

// forEachProtocol runs a test for each protocol, side by side. With -short, it has only the server that starts fastest.
func forEachProtocol(t *testing.T, test func(*testing.T, protocol)) {
	t.Parallel()
	for i, p := range protocols {
		t.Run(string(p.name), func(t *testing.T) {
			if i > 0 {
				short.Skip(t, "a server that starts slowly")
			}
			t.Parallel()
			test(t, p)
		})
	}
}

// contents returns the names of all data of the server, and the values of the foreign data.
func (p protocol) contents(s dbserver.Server) string {
	var names []string
	for line := range strings.Lines(s.Admin(p.names)) {
		if words := strings.Fields(line); len(words) > 0 {
			names = append(names, words[len(words)-1]) // redis-cli numbers its lines
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ") + "\n" + p.foreignValues(s)
}

func (p protocol) foreignValues(s dbserver.Server) (values string) {
	for _, command := range p.values {
		values += s.Admin(command) + "\n"
	}
	return values
}

// briefly returns the arguments of a short run at url. Its timeout allows for a busy machine.
func briefly(url, store string, flags ...string) []string {
	return slices.Concat([]string{"run", "--at", url, "--store", store, "--time-limit", "1s", "--recovery", "100ms", "--timeout", "20s"}, flags)
}

// runAt performs a short run at url. A busy machine can stall it for most of its second, so a vacuous run gets a longer second try.
func runAt(t *testing.T, url string, flags ...string) clitest.Result {
	t.Helper()
	if d := clitest.Run(t, briefly(url, t.TempDir(), flags...)...); d.Code != clitest.ExitVacuous {
		return d
	}
	return clitest.Run(t, append(briefly(url, t.TempDir(), flags...), "--time-limit", "10s")...)
}
