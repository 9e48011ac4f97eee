package nemesis

import (
	"fmt"
	"path"
	"strings"

	"github.com/torture-harness/torture/histories"
)

// A Point is the crash point that a kill or a power loss with a trigger on the disk has waited for.
type Point struct {
	// Call, File and Side are as in a Trigger. If the point was reached, they describe the call at
	// which the disk froze, and none is empty.
	Call string `json:"call,omitempty"`
	File string `json:"file,omitempty"`
	Side string `json:"side"`
	// Node is the victim that reached the point first, and Path the file of its call. Both are
	// empty if no victim reached the point, so that the victims crashed elsewhere.
	Node string `json:"node,omitempty"`
	Path string `json:"path,omitempty"`
	// Waited is the time from the choice of the point until the disks froze. Within was its limit.
	Waited histories.Duration `json:"waited"`
	Within histories.Duration `json:"within"`
	// Seen is the number of distinct crash points that the system's nodes were seen to reach so far.
	Seen int `json:"seen"`
}

// String returns a phrase such as "just before a sync of wal/*.log".
func (p Point) String() string {
	call := map[string]string{"": "a change", "write": "a write", "rename": "a rename", "unlink": "an unlink"}[p.Call]
	if call == "" {
		call = "a " + p.Call
	}
	of := " of "
	if p.Call == "write" || p.Call == "rename" {
		of = " to "
	}
	switch dir, isDir := strings.CutSuffix(p.File, "/"); {
	case p.File == "":
		of += "any file"
	case dir == ".":
		of += "the data directory"
	case isDir:
		of += "the directory " + dir
	default:
		of += p.File
	}
	return fmt.Sprintf("just %s %s%s", p.Side, call, of)
}

// malformed reports whether no path below a data directory can match the pattern of a crash point.
func malformed(pattern string) bool {
	_, err := path.Match(pattern, "")
	return err != nil || path.IsAbs(pattern)
}
