package externaltest

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
)

// The test counts bytes for each operation, so a slow machine only weakens it.
func TestReadsOfSetsStaySmallAndCoverAllElements(t *testing.T) {
	const readBytesPerOp = 100 // sets that keep growing pass it after 2,500 operations
	forEachProtocol(t, func(t *testing.T, p protocol) {
		d := runAt(t, p.start(t, dbserver.Options{}).URL, "--rate", "3000", "--time-limit", "3s", "--json")
		d.Want(t, clitest.ExitValid)
		ops, reads, bytes, unread := 0, 0, 0, map[string]bool{}
		for line := range strings.Lines(clitest.Read(t, clitest.Decode[conduct.Outcome](t, d).Run, "history.jsonl")) {
			var op histories.Op
			if err := json.Unmarshal([]byte(line), &op); err != nil {
				t.Fatal(err)
			}
			switch {
			case op.Type != histories.OK:
			case op.Final && op.F == "read":
				delete(unread, string(op.Key))
			case op.Final:
			case op.F == "read":
				ops, reads, bytes = ops+1, reads+1, bytes+len(op.Value)
			case op.F == "add":
				ops, unread[string(op.Key)] = ops+1, true
			}
		}
		if bytes > readBytesPerOp*ops || ops > 1000 && reads < ops/20 || len(unread) > 0 {
			t.Errorf("%d of %d operations were reads, which returned %d bytes. These sets had no final read: %v", reads, ops, bytes, unread)
		}
	})
}
