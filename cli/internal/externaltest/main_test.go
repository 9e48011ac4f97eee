// Package externaltest tests runs and soaks of a system that already runs (--at), on loopback. The built-in clients meet real servers.
package externaltest

import (
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest/astorture"
)

func TestMain(m *testing.M) { astorture.Main(m) }
