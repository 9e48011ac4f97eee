package postgres

import (
	"errors"
	"fmt"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
)

func TestOnlyTheReadersServeReads(t *testing.T) {
	short.Skip(t, "a primary and its standby")
	first := dbserver.Postgres(t, dbserver.Options{})
	standby := dbserver.PostgresStandby(t, first)
	addresses := map[string]string{"n1": first.Address, "n2": standby.Address, "n3": standby.Address}
	for _, c := range []struct{ reads, want string }{{"primary", "[n1]"}, {"standby", "[n2]"}, {"both", "[n1 n2]"}} {
		var serving []string
		for _, node := range []string{"n1", "n2", "n3"} {
			flags := Target.FlagsOf("", map[string]string{"reads": c.reads})
			client, err := connect(t.Context(), system.Endpoint{Node: node, Address: addresses[node], Workload: listAppend, Flags: flags})
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			if node == primary {
				if err := client.(system.SetupClient).Setup(t.Context(), 0); err != nil {
					t.Fatal(err)
				}
				position := first.Admin("SELECT pg_current_wal_lsn()")
				dbserver.Await(t, "the standby's replay", func() error {
					return map[string]error{"f": errors.New("it lags")}[standby.Admin("SELECT pg_last_wal_replay_lsn() >= '"+position+"'")]
				})
			}
			if _, err := client.Do(t.Context(), histories.Op{F: "txn", Value: []byte(`[["r",1,null]]`)}); err == nil {
				serving = append(serving, node)
			} else if !errors.Is(err, system.NotLeader) {
				t.Errorf("--reads %s: %s answers %v, want a result or not-leader", c.reads, node, err)
			}
		}
		if got := fmt.Sprint(serving); got != c.want {
			t.Errorf("--reads %s: %s serve reads, want %s", c.reads, got, c.want)
		}
	}
}
