package repotest

import (
	"os"
	"strings"
	"testing"
)

// TestUpgradeManual runs the commands of the manual's section on deployments.
func TestUpgradeManual(t *testing.T) {
	inRoot(t)
	if os.Getenv("TORTURE_NIGHTLY") == "" {
		t.Skip("it takes minutes: set TORTURE_NIGHTLY=1 and TORTURE_DOCKER=1")
	}
	r := readerOf(t, "examples/payments", "payments")
	for _, found := range blocksUnder(t, "docs/manual/applications.md", "Test a deployment") {
		command, shown, _ := strings.Cut(strings.TrimPrefix(found[3], "$ "), "\n")
		r.expect(command, shown)
	}
}
