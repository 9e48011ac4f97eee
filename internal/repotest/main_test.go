// Package repotest tests the repository as a whole: its layers, API, wording, workflows and tutorials.
package repotest

import (
	"os"
	"sync"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/teststate"
)

func TestMain(m *testing.M) { teststate.Run(m) }

var changeToRoot = sync.OnceValue(func() error { return os.Chdir("../..") })

// inRoot makes the repository's root the working directory. Each test calls it first. TestMain cannot do
// that, since the cache of go test would then miss changes to the files that the tests read.
func inRoot(t *testing.T) {
	t.Helper()
	if err := changeToRoot(); err != nil {
		t.Fatal(err)
	}
}
