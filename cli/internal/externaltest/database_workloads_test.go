package externaltest

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/cli/internal/planner"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/internal/testaid/short"
)

func TestEachWorkloadIsValid(t *testing.T) {
	short.Skip(t, "fifty runs in real time")
	forEachProtocol(t, func(t *testing.T, p protocol) {
		s := p.start(t, dbserver.Options{})
		for _, workload := range database.Workloads(p.name) {
			t.Run(workload, func(t *testing.T) {
				flags := []string{"--workload", workload}
				if p.name == dburl.Etcd && workload == "watch" { // Debian's etcd 3.4.23 reports progress too early, as its issue 15220 says
					flags = append(flags, "--variants", "changes-only")
				}
				runAt(t, s.URL, flags...).Want(t, clitest.ExitValid)
			})
		}
	})
}

func TestModelAndIsolationLevel(t *testing.T) {
	short.Skip(t, "a server that starts slowly")
	t.Parallel()
	s := dbserver.Postgres(t, dbserver.Options{})
	for _, c := range []struct {
		name, query, flags string
		code               int
		level, model       string
	}{
		{"neither", "", "--workload list-append", clitest.ExitValid, "read-committed, which is the server's default", "read-committed"},
		{"model", "", "--model snapshot-isolation", clitest.ExitValid, "repeatable-read", "snapshot-isolation"},
		{"level", "?isolation=serializable", "--workload rw-register", clitest.ExitValid, "serializable", "serializable"},
		{"both", "?isolation=read-committed", "--model serializable --clients 8 --time-limit 3s", clitest.ExitInvalid, "read-committed", "serializable"},
		{"fixed guarantee", "", "--workload bank", clitest.ExitValid, "serializable", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := runAt(t, s.URL+c.query, append(strings.Fields(c.flags), "--json")...)
			d.Want(t, c.code, "isolation level "+c.level)
			o := clitest.Decode[conduct.Outcome](t, d)
			if stored := clitest.Read(t, o.Run, "run.json"); c.model != "" && !strings.Contains(stored, `"model": "`+c.model+`"`) {
				t.Errorf("run.json lacks the model %s:\n%s", c.model, stored)
			}
			clitest.Run(t, "check", o.Run).Want(t, c.code)
		})
	}
}

// The model read-committed would choose another level than MariaDB's default, which has led to it.
func TestReplayKeepsTheLevel(t *testing.T) {
	short.Skip(t, "a server that starts slowly")
	t.Parallel()
	s, store := dbserver.MySQL(t, dbserver.Options{}), t.TempDir()
	const level = "isolation level repeatable-read, which is the server's default"
	clitest.Run(t, briefly(s.URL, store, "--workload", "list-append", "--variants", "none")...).Want(t, clitest.ExitValid, level, "checks the model")
	clitest.Start(t, clitest.Self(t), []string{"MYSQL_PWD=" + s.Password}, "replay", clitest.OnlyRun(t, store), "--store", t.TempDir()).Wait(t).Want(t, clitest.ExitValid, level)
}

func TestWorkloadsThatSeedsDraw(t *testing.T) {
	short.Skip(t, "a process for each seed")
	t.Parallel()
	draw := func(seeds int, flags ...string) map[string]bool {
		drawn := map[string]bool{}
		for seed := range seeds {
			d := clitest.Run(t, append([]string{"run", "--swarm", "--seed", strconv.Itoa(seed), "--dry-run", "--json"}, flags...)...)
			drawn[clitest.Decode[planner.DryRun](t, d).Workload] = true
		}
		return drawn
	}
	const url, seeds = "postgres://app@127.0.0.1:1/app", 70
	if drawn := draw(seeds, "--at", url); !drawn["set"] || !drawn["list-append"] || !drawn["bank"] && !drawn["append"] {
		t.Errorf("the seeds draw %v: want set, and transactions with and without a model", drawn)
	}
	if drawn := draw(seeds, "--at", url+"?isolation=read-committed"); drawn["bank"] || drawn["append"] {
		t.Errorf("at read committed, the seeds draw %v: want no workload that needs serializable", drawn)
	}
	if drawn := draw(15, "--at", url, "--fault", "true"); len(drawn) != 1 || !drawn["set"] {
		t.Errorf("drills draw %v: want only set", drawn)
	}
}

func TestReplicaThatNeverGetsTheTableIsAnError(t *testing.T) {
	short.Skip(t, "half a minute of waiting for replication")
	t.Parallel()
	primary := dbserver.Postgres(t, dbserver.Options{})
	standby := dbserver.PostgresStandby(t, primary)
	standby.Admin("SELECT pg_wal_replay_pause()")
	runAt(t, primary.URL+","+standby.URL).Want(t, clitest.ExitFailed, "still lacks the table")
	if left := primary.Admin("SELECT tablename FROM pg_tables WHERE schemaname = 'public'"); left != "" {
		t.Errorf("the run has left the table %s", left)
	}
}

// The standby replays nothing until the run has created its table at the primary, and a second more.
func TestLoadAwaitsReplicas(t *testing.T) {
	short.Skip(t, "servers that start slowly")
	t.Parallel()
	primary := dbserver.Postgres(t, dbserver.Options{})
	standby := dbserver.PostgresStandby(t, primary)
	standby.Admin("SELECT pg_wal_replay_pause()")
	store := t.TempDir()
	run := clitest.Start(t, clitest.Self(t), nil, briefly(primary.URL+","+standby.URL, store)...)
	const tables = "SELECT tablename FROM pg_tables WHERE schemaname = 'public'"
	clitest.Eventually(t, "the run's table", func() bool { return primary.Admin(tables) != "" })
	time.Sleep(time.Second)
	if rows := primary.Admin("SELECT count(*) FROM " + primary.Admin(tables)); rows != "0" {
		t.Errorf("the table has %s rows before the standby has it", rows)
	}
	standby.Admin("SELECT pg_wal_replay_resume()")
	run.Wait(t).Want(t, clitest.ExitValid)
}
