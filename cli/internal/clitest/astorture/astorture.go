// Package astorture lets the test program of a package below cli act as torture. It is not part of package clitest,
// since the tests of cli import that package.
package astorture

import (
	"os"
	"testing"

	"github.com/torture-harness/torture/cli"
	"github.com/torture-harness/torture/cli/internal/clitest"
	systems "github.com/torture-harness/torture/internal/blackbox/shipped/all"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
	"github.com/torture-harness/torture/targets/all"
)

// Main is clitest.Main with the targets and systems of cmd/torture.
func Main(m *testing.M) {
	clitest.Main(m, func() {
		os.Args[0] = "torture" // printed commands begin with it
		cli.Main(append(all.Targets(), systems.Systems()...)...)
	})
}
