//go:build requirements

package repotest

// No build includes this file. Its imports keep some indirect requirements in go.mod.
//
// In a user's module, "go mod tidy" also resolves the imports of the tests of Docker's client. Docker's module has no
// go.mod. So the command takes the latest release of each module that torture's go.mod lacks. Such a release can raise the
// versions of other modules, and torture would then be built with versions that it was never tested with.
// TestTutorial verifies that a user gets the versions of go.mod.
import (
	_ "github.com/docker/docker/api/server/httputils"
	_ "github.com/docker/docker/testutil"
)
