package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

// The time is up within the first round, which still counts.
func TestSoakGoesOnAfterItsLastRound(t *testing.T) {
	s := newSession(t)
	d := depotAt(t, strangertest.DepotExecutable(t), "")
	if err := os.WriteFile(filepath.Join(s.dir, "client"), []byte("#!/bin/sh\nexec "+d.client+"\n"), 0o777); err != nil {
		t.Fatal(err)
	}
	text := s.text(exitValid, "torture hunt --at "+d.address+" --client ./client --workload set --time-limit 1s --rate 300 --recovery 200ms --first 7 --for 1ms")
	if _, next, _ := strings.Cut(text, "\nnext"); !strings.Contains(strings.Join(strings.Fields(next), " ")+" ", "--first 8 ") {
		t.Errorf("the next soak does not begin with seed 8:\n%s", text)
	}
}
