// Package teststate keeps the runs of tests out of the folder in which torture remembers what the developer trusts.
package teststate

import (
	"os"
	"testing"

	"github.com/torture-harness/torture/internal/results/trust"
)

// Run is m.Run with a temporary folder for the state of torture, also in child processes.
func Run(m *testing.M) int {
	dir, err := os.MkdirTemp("", "torture-state-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	os.Setenv(trust.EnvState, dir)
	return m.Run()
}
