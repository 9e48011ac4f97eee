package programs

import (
	"os/exec"
	"path/filepath"

	"github.com/torture-harness/torture/node"
)

// Resolved returns the variables and the words of the flag bin, with an absolute path for each file that the
// working directory selects. A program on the PATH keeps its name. The error says why the program cannot start.
func Resolved(o node.Options) ([]string, error) {
	c, err := commandOf(o)
	if err != nil {
		return nil, err
	}
	variables, words, _ := split(o.Flag(Flag)) // commandOf has split it before
	_, notOnPath := exec.LookPath(words[0])
	if notOnPath == nil && filepath.Base(words[0]) == words[0] {
		c.args[0] = words[0]
	}
	return append(variables, c.args...), nil
}
