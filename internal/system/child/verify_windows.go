package child

import (
	"os"

	"github.com/torture-harness/torture/system"
)

// Verify returns an error if the directory of program is missing. It leaves the command to cmd.exe, which
// has no way to check one without executing it.
func Verify(program system.Program) error {
	if program.Dir == "" {
		return nil
	}
	_, err := os.Stat(program.Dir)
	return err
}
