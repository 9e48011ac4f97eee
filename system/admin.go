package system

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
)

// Command is a request of an administrator about one node, its target. Exactly one of Exec and
// Op is set. A command that fails is repeated, so it should be idempotent.
type Command struct {
	// Exec is a program with its arguments. It runs in a node's container, and must exit with 0. The
	// variable TORTURE_TARGET has the target's name, which also replaces the text $TORTURE_TARGET.
	Exec []string `json:"exec,omitempty"`
	// Op is an operation of the system's Client in Go. Its value is the target's name.
	Op string `json:"op,omitempty"`
	// At is the node that gets the command: AtTarget or AtLeader. If it is "", that is the target of
	// an Admin, and any other member for Members.
	At      string             `json:"at,omitempty"`
	Timeout histories.Duration `json:"timeout,omitempty"` // of one attempt; 0: 15 s
}

// Values of Command.At.
const (
	AtTarget = "target"
	AtLeader = "leader" // the node that passes its probe Leader
)

// TimeLimit returns Timeout or its default.
func (c Command) TimeLimit() time.Duration { return cmp.Or(time.Duration(c.Timeout), 15*time.Second) }

// Members has the commands of the fault membership. All nodes that have them form one group, of
// at least three members.
type Members struct {
	// List prints the members. A node is a member if a word of the output is one of its addresses,
	// or a name that no other node has.
	List   Command `json:"list"`
	Remove Command `json:"remove"`
	Add    Command `json:"add"`
	// Rejoin, if not nil, makes a removed node return as a new one. Otherwise it stays up with its data.
	Rejoin *Rejoin `json:"rejoin,omitempty"`
}

// Rejoin describes the container that replaces a node after its confirmed removal. Its data
// directories are as before the first start. It starts after Members.Add, unless that runs AtTarget.
type Rejoin struct {
	Env     []string `json:"env,omitempty"`     // NAME=value; overrides Node.Env
	Command []string `json:"command,omitempty"` // nil: Node.Command
}

// Admin is an operation of the fault maintenance, such as a compaction.
type Admin struct {
	Name string   `json:"name"` // in histories and schedules
	Doc  string   `json:"doc,omitempty"`
	Run  Command  `json:"run"`
	Undo *Command `json:"undo,omitempty"` // for the cure; nil: there is nothing to undo
}

// Names of the commands of Members in histories.
const (
	RemoveMember = "remove-member"
	AddMember    = "add-member"
)

// UndoName returns the name of a.Undo in histories, or "" if there is none.
func (a Admin) UndoName() string {
	if a.Undo == nil {
		return ""
	}
	return undoPrefix + a.Name
}

const undoPrefix = "undo-"

// groupMin is the size of the smallest group from which a member may be removed.
const groupMin = 3

var adminName = regexp.MustCompile(`^[a-z][a-z0-9-]{0,39}$`)

// CheckAdminName returns an error unless an Admin may have that name.
func CheckAdminName(name string) error {
	reserved := []string{RemoveMember, AddMember, histories.Inject, histories.Cure}
	if !adminName.MatchString(name) || slices.Contains(reserved, name) || strings.HasPrefix(name, undoPrefix) {
		return fmt.Errorf("want a name of up to 40 lower-case letters, digits and hyphens, other than %s and %s…", strings.Join(reserved, ", "), undoPrefix)
	}
	return nil
}

// Group returns the names of the nodes that have Members.
func (s System) Group() (names []string) {
	for _, n := range s.Nodes {
		if n.Members != nil {
			names = append(names, n.Name)
		}
	}
	return names
}

// adminMistakes returns the mistakes in n.Members and n.Admin.
func (s System) adminMistakes(n Node) (all []string) {
	wrong := func(format string, args ...any) { all = append(all, fmt.Sprintf(format, args...)) }
	check := func(name string, c Command) {
		switch {
		case (len(c.Exec) == 0) == (c.Op == ""):
			wrong("command %s: want either exec or op", name)
		case c.At != "" && c.At != AtTarget && c.At != AtLeader:
			wrong("command %s runs at %q: want %s or %s", name, c.At, AtTarget, AtLeader)
		case c.At == AtLeader && n.Leader == nil:
			wrong("command %s runs at the leader, but the node has no probe leader: declare one", name)
		case c.Timeout < 0:
			wrong("command %s: its timeout is negative", name)
		}
	}
	if m := n.Members; m != nil {
		check("members.list", m.List)
		check("members.remove", m.Remove)
		check("members.add", m.Add)
		if m.List.At != "" {
			wrong("command members.list runs at all other members: leave out at")
		}
		if size := len(s.Group()); size < groupMin {
			wrong("the group has %d members: want at least %d, so that two remain after a removal", size, groupMin)
		}
	}
	for i, a := range n.Admin {
		if err := CheckAdminName(a.Name); err != nil {
			wrong("admin command %q: %v", a.Name, err)
		}
		if slices.ContainsFunc(n.Admin[:i], func(b Admin) bool { return b.Name == a.Name }) {
			wrong("two admin commands are named %s: rename one", a.Name)
		}
		if check(a.Name, a.Run); a.Undo != nil {
			check(a.UndoName(), *a.Undo)
		}
	}
	return all
}
