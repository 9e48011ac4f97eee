// Package hunttest tests hunts through the command line.
package hunttest

import (
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest/astorture"
)

func TestMain(m *testing.M) { astorture.Main(m) }
