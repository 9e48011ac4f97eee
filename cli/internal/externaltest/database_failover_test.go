//go:build unix

package externaltest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/checker/failover"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// A pair is a primary with one replica.
type pair struct{ primary, replica dbserver.Server }

func (p pair) url() string {
	return strings.Replace(p.primary.URL, p.primary.Address, p.primary.Address+","+p.replica.Address, 1)
}

func redisPair(t *testing.T) pair {
	p := pair{dbserver.Redis(t, dbserver.Options{}), dbserver.Redis(t, dbserver.Options{})}
	p.replica.Admin(replicaOf(p.primary.Address))
	return p
}

func replicaOf(address string) string { return "REPLICAOF " + strings.Replace(address, ":", " ", 1) }

// postgresPair returns a pair whose standby refuses the default isolation level of torture's user.
func postgresPair(t *testing.T) pair {
	primary := dbserver.Postgres(t, dbserver.Options{})
	primary.Admin("ALTER USER app SET default_transaction_isolation = 'serializable'")
	return pair{primary, dbserver.PostgresStandby(t, primary)}
}

func mysqlPair(t *testing.T) pair {
	p := pair{dbserver.MySQL(t, dbserver.Options{Args: []string{"--log-bin=log"}}), dbserver.MySQL(t, dbserver.Options{Args: []string{"--read-only"}})}
	host, port, _ := strings.Cut(p.primary.Address, ":")
	p.replica.Admin(fmt.Sprintf("CHANGE MASTER TO MASTER_HOST = '%s', MASTER_PORT = %s, MASTER_USER = 'root'; START SLAVE", host, port))
	return p
}

// drill performs a drill at url, during whose fault it calls fault. The replicas get 20 s to catch up.
func drill(t *testing.T, url, store string, fault func()) clitest.Result {
	t.Helper()
	began, ended := filepath.Join(t.TempDir(), "began"), filepath.Join(t.TempDir(), "ended")
	command := fmt.Sprintf("touch %q; until [ -e %q ]; do sleep 0.05; done", began, ended)
	run := clitest.Start(t, clitest.Self(t), nil, briefly(url, store, "--time-limit", "4s", "--timeout", "1s", "--fault", command)...)
	clitest.Eventually(t, "the fault", func() bool { _, err := os.Stat(began); return err == nil })
	fault()
	err := os.WriteFile(ended, nil, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	return run.Wait(t)
}

// wantLine fails the test unless the output has a line that matches the pattern, in which TIME stands for a time of day.
func wantLine(t *testing.T, got clitest.Result, pattern string) {
	t.Helper()
	if !regexp.MustCompile(`(?m)^ *` + strings.ReplaceAll(pattern, "TIME", `\d\d:\d\d:\d\d\.\d{3}`) + `$`).MatchString(got.Stdout) {
		t.Errorf("want a line such as %q in\n%s", pattern, got)
	}
}

func TestAReplicaThatDoesNotCatchUp(t *testing.T) {
	short.Skip(t, "waits for a replica in real time")
	t.Parallel()
	for name, c := range map[string]struct {
		start func(*testing.T) pair
		stop  string
		delay []string // commands that let the replica go on, an hour behind
	}{
		"redis":    {redisPair, replicaOf(dbserver.FreeAddress(t)), nil},
		"postgres": {postgresPair, "SELECT pg_wal_replay_pause()", []string{"ALTER SYSTEM SET recovery_min_apply_delay = '1h'", "SELECT pg_reload_conf()"}},
		"mysql":    {mysqlPair, "STOP SLAVE", []string{"GRANT SLAVE MONITOR ON *.* TO app; CHANGE MASTER TO MASTER_DELAY = 3600; START SLAVE"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := c.start(t)
			runAt(t, p.url()).Want(t, clitest.ExitValid, "the primary's data is at "+p.replica.Address)
			got := drill(t, p.url(), t.TempDir(), func() { p.replica.Admin(c.stop) })
			wantLine(t, got, "replicas +"+p.replica.Address+" stands still")
			if excused := got.Code == clitest.ExitUnknown && strings.Contains(got.Stdout, "overloaded"); !excused {
				got.Want(t, clitest.ExitInvalid, "replica-stuck")
			}
			for _, command := range c.delay {
				p.replica.Admin(command)
			}
			if c.delay != nil {
				runAt(t, p.url()).Want(t, clitest.ExitValid, p.replica.Address+" is configured to lag by")
			}
		})
	}
}

func TestAPrimaryThatStaysAway(t *testing.T) {
	short.Skip(t, "waits for a node in real time")
	t.Parallel()
	p := redisPair(t)
	got := drill(t, p.url(), t.TempDir(), func() {
		p.primary.Admin("CLIENT PAUSE 60000 WRITE")
		p.primary.Admin("SHUTDOWN NOSAVE") // it waits for the replica
		p.replica.Admin("REPLICAOF NO ONE")
	})
	got.Want(t, clitest.ExitValid, "not checked:")
	wantLine(t, got, "primary +"+p.primary.Address+" before, "+p.replica.Address+" after")
	wantLine(t, got, p.replica.Address+" had been promoted by TIME")
	wantLine(t, got, "lost +none found")
	wantLine(t, got, p.primary.Address+" has not returned")
}

func TestAFailoverThatLosesWrites(t *testing.T) {
	short.Skip(t, "runs in real time")
	t.Parallel()
	p, store := redisPair(t), t.TempDir()
	var cut time.Time
	got := drill(t, p.url(), store, func() {
		cut = time.Now().UTC()
		p.replica.Admin(replicaOf(dbserver.FreeAddress(t)))
		members := func() string {
			return p.primary.Admin(`EVAL "return redis.call('INFO', 'commandstats'):match('sadd:calls=%d+')" 0`)
		}
		for range 2 { // the first write may precede the cut
			before := members()
			clitest.Eventually(t, "a write that the replica lacks", func() bool { return members() != before })
		}
		p.primary.Admin(replicaOf(p.replica.Address))
		p.replica.Admin("REPLICAOF NO ONE")
	})
	got.Want(t, clitest.ExitInvalid, "("+p.replica.Address+")")
	wantLine(t, got, `lost +\d+ writes?, acknowledged within [\d.]+s, from TIME to TIME`)
	wantLine(t, got, "replicas +"+p.primary.Address+" had caught up by TIME")
	pages, _ := filepath.Glob(filepath.Join(store, "*", "report.html"))
	page := clitest.Read(t, pages[0])
	if block := strings.Index(page, `id="failover"`); block < 0 || block > strings.Index(page, `id="explanation"`) {
		t.Error("the page does not begin with the failover")
	}
	checked := clitest.Decode[conduct.Outcome](t, clitest.Run(t, "check", filepath.Dir(pages[0]), "--json"))
	summary, _ := failover.SummaryIn(checked.Result.Stats)
	if last := summary.Loss.To; last.Before(cut) || last.After(time.Now()) {
		t.Errorf("the last lost write has the time of day %v, but the replica was cut off at %v", last, cut)
	}
}
