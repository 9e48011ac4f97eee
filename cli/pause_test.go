package cli

import (
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// A leader that is paused while the others elect a successor can answer requests
// before it hears of the election.
func TestPausesDeposeLeadersUnawares(t *testing.T) {
	t.Parallel()
	short.Skip(t, "hunts of several seeds")
	for bug, first := range map[string]string{"lease-by-ticks": "11", "read-index-skips-quorum": "3"} { // a seed that shows it
		clitest.Run(t, "hunt", "raft", "--bug", bug, "--nemesis", "pause", "--first", first, "--seeds", "20", "--workers", "1", "--no-shrink", "--store", t.TempDir()).
			Want(t, exitInvalid, "stale-read")
	}
}
