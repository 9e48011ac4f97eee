//go:build unix

package externaltest

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/internal/testaid/short"
)

var namespace = regexp.MustCompile(`torture_\d{14}`)

func TestOtherDataStays(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, p protocol) {
		s := p.start(t, dbserver.Options{})
		for _, command := range p.foreign {
			s.Admin(command)
		}
		before, values := p.contents(s), p.foreignValues(s)
		runAt(t, s.URL).Want(t, clitest.ExitValid)
		if after := p.contents(s); after != before {
			t.Fatalf("after a valid run, the server has\n%swant\n%s", after, before)
		}

		store := t.TempDir()
		run := clitest.Start(t, clitest.Self(t), nil, briefly(s.URL, store, "--time-limit", "5m")...)
		clitest.Eventually(t, "an acknowledged write", func() bool {
			histories, _ := filepath.Glob(filepath.Join(store, "*", "history.jsonl"))
			return len(histories) > 0 && strings.Contains(clitest.Read(t, histories[0]), `"type":"ok","f":"add"`)
		})
		if err := run.Process.Signal(os.Interrupt); err != nil {
			t.Fatal(err)
		}
		d := run.Wait(t)
		_, advice, _ := strings.Cut(d.Stderr, "To remove it:")
		if own := namespace.FindString(p.contents(s)); own == "" || !strings.Contains(advice, own) {
			t.Errorf("after Ctrl-C, the server has\n%swant the run's data, and advice that names it:\n%s", p.contents(s), d)
		}
		if after := p.foreignValues(s); after != values {
			t.Errorf("after Ctrl-C, the other data is\n%swant\n%s", after, values)
		}
	})
}

func TestPublicationIsRefusedBeforeAnyWrite(t *testing.T) {
	short.Skip(t, "a server that starts slowly")
	t.Parallel()
	s := dbserver.Postgres(t, dbserver.Options{Args: []string{"--wal-level=logical", "--autovacuum=off"}})
	s.Admin("CREATE PUBLICATION everything FOR ALL TABLES")
	const nextID = "SELECT pg_snapshot_xmax(pg_current_snapshot())"
	before := s.Admin(nextID)
	runAt(t, s.URL).Want(t, clitest.ExitFailed, "everything", "another database")
	if after := s.Admin(nextID); after != before {
		t.Errorf("the next transaction ID has moved from %s to %s, so the run has written", before, after)
	}
}

// Even a DROP of an absent table would enter the binary log, and become an errant transaction if the server is a replica.
func TestSeparateServersAreRefusedBeforeAnyWrite(t *testing.T) {
	short.Skip(t, "servers that start slowly")
	t.Parallel()
	logged := dbserver.Options{Args: []string{"--log-bin=log"}}
	a, b := dbserver.MySQL(t, logged), dbserver.MySQL(t, logged)
	runAt(t, strings.Replace(a.URL, a.Address, a.Address+","+b.Address, 1)).Want(t, clitest.ExitFailed, "both take writes", "read_only")
	if logged := a.Admin("SELECT @@gtid_binlog_pos") + b.Admin("SELECT @@gtid_binlog_pos"); logged != "" {
		t.Errorf("the servers have logged the transactions %s, want none", logged)
	}
}

// The server's only tablespace cannot grow.
func TestFullTablespaceEndsTheRun(t *testing.T) {
	short.Skip(t, "a server that starts slowly")
	t.Parallel()
	s := dbserver.MySQL(t, dbserver.Options{Args: []string{"--innodb-file-per-table=OFF", "--innodb-data-file-path=ibdata1:12M"}})
	d := runAt(t, s.URL, "--workload", "queue", "--variants", "large-values", "--time-limit", "2m")
	d.Want(t, clitest.ExitFailed, "no space left")
	if left := s.Admin("SHOW TABLES"); left != "" {
		t.Errorf("the table %s still takes the space", left)
	}
}

// A soak's rounds are processes of their own, whose messages the user does not see.
func TestSoakRemovesOrNamesItsData(t *testing.T) {
	short.Skip(t, "a soak in real time")
	t.Parallel()
	p := protocols[0]
	s, store := p.start(t, dbserver.Options{}), t.TempDir()
	soak := func(flags ...string) clitest.Result {
		args := briefly(s.URL, store, append(flags, "--seeds", "2", "--workload", "set")...)
		return clitest.Run(t, append([]string{"hunt"}, args[1:]...)...)
	}
	before := p.contents(s)
	soak().Want(t, clitest.ExitValid)
	if after := p.contents(s); after != before {
		t.Fatalf("after valid rounds, the server has\n%swant\n%s", after, before)
	}
	host, port := dburl.Split(s.Address)
	d := soak("--time-limit", "3s", "--fault", "REDISCLI_AUTH="+dbserver.RedisAdminPassword+" redis-cli -h "+host+" -p "+port+" flushall")
	own := namespace.FindString(p.contents(s))
	d.Want(t, clitest.ExitInvalid, "lost", "To remove it:", own)
	wantNoPassword(t, s.Password, store, d)
}

func TestPasswordIsNeverStored(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, p protocol) {
		s, store := p.start(t, dbserver.Options{Authority: dbserver.NewAuthority(t)}), t.TempDir()
		u, err := dburl.Parse(s.URL)
		if err != nil {
			t.Fatal(err)
		}
		environment := []string{p.variable + "=" + s.Password}
		torture := func(env []string, code int, says string, args ...string) {
			t.Helper()
			d := clitest.Start(t, clitest.Self(t), env, args...).Wait(t)
			d.Want(t, code, says)
			wantNoPassword(t, s.Password, store, d)
		}
		runs := filepath.Join(store, "from-url")
		torture(nil, clitest.ExitValid, "built-in client", briefly(s.URL, runs, "--dry-run")...)
		torture(nil, clitest.ExitValid, "VALID", briefly(s.URL, runs, "--verbose", "--junit", filepath.Join(store, "junit.xml"), "--summary", filepath.Join(store, "summary.md"))...)
		first := clitest.OnlyRun(t, runs)
		torture(environment, clitest.ExitValid, "VALID", briefly(u.WithoutPasswords().String(), store, "--verbose")...)
		torture(nil, clitest.ExitFailed, p.variable, "replay", first, "--store", store)
		torture(environment, clitest.ExitValid, "VALID", "replay", first, "--store", store)
		if left := namespace.FindString(s.Admin(p.names)); left != "" {
			t.Errorf("valid runs and replays have left %s", left)
		}

		u.Password += "-wrong"
		torture(nil, clitest.ExitFailed, "password", briefly(u.String(), store)...)
	})
}

// The command of a fault repeats the password that the client has read from its file.
func TestPasswordFromAPassfileIsNeverStored(t *testing.T) {
	t.Parallel()
	short.Skip(t, "a server that starts slowly")
	s, store, passfile := dbserver.Postgres(t, dbserver.Options{}), t.TempDir(), filepath.Join(t.TempDir(), "passfile")
	u, err := dburl.Parse(s.URL)
	if err := errors.Join(err, os.WriteFile(passfile, []byte("*:*:*:*:"+s.Password+"\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	d := clitest.Run(t, briefly(u.WithoutPasswords().With("passfile", passfile).String(), store, "--time-limit", "3s", "--fault", "PGPASSWORD="+s.Password+" true")...)
	if _, err := os.Stat(filepath.Join(clitest.OnlyRun(t, store), "system.json")); err != nil {
		t.Fatalf("%v\n%s", err, d)
	}
	wantNoPassword(t, s.Password, store, d)
}

// The password has characters at which the URL would end in other text. The form without a user is that of redis-cli.
func TestUnusualPasswordIsNeverStored(t *testing.T) {
	t.Parallel()
	s, store := dbserver.Redis(t, dbserver.Options{}), t.TempDir()
	s.Admin(`ACL SETUSER default ">MadeUp-1@k'x\"y" >MadeUp-2`)
	for _, login := range []string{`default:MadeUp-1%40k'x"y`, "MadeUp-2"} {
		d := clitest.Run(t, briefly("redis://"+login+"@"+s.Address, store)...)
		d.Want(t, clitest.ExitValid)
		wantNoPassword(t, "MadeUp", store, d)
	}
}

// wantNoPassword fails the test if the output of d or a file below dir has the password.
func wantNoPassword(t *testing.T, password, dir string, d clitest.Result) {
	t.Helper()
	if strings.Contains(d.Stdout+d.Stderr, password) {
		t.Errorf("the output has the password:\n%s", d)
	}
	if found := clitest.MatchesIn(t, dir, regexp.MustCompile(regexp.QuoteMeta(password))); found != nil {
		t.Errorf("found the password: %v", found)
	}
}
