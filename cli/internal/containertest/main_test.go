// Package containertest tests whole runs and hunts in containers. Its tests need TORTURE_DOCKER=1.
package containertest

import (
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest/astorture"
)

func TestMain(m *testing.M) { astorture.Main(m) }
