package reload

import (
	"testing"

	"github.com/torture-harness/torture/node"
)

// disk has one entry, which never changes.
type disk struct{ entry, kept any }

func (d *disk) Read(string) ([]byte, bool)           { return node.Marshal(d.entry), true }
func (*disk) Keys(string) []string                   { return []string{"log/0"} }
func (d *disk) Decoded(string) ([]string, *any, int) { return d.Keys(""), &d.kept, 1 }

type marked []int

func (marked) NeverChangedInMemory() {}

// afterChange returns the entry after a restart, if the node had changed it in memory.
func afterChange[T ~[]int]() int {
	d := &disk{entry: T{1}}
	All[T](node.NewEnv(node.Host{Disk: d}), "log/")[0][0] = 2
	return All[T](node.NewEnv(node.Host{Disk: d}), "log/")[0][0]
}

func TestOnlyMarkedEntriesAreShared(t *testing.T) {
	if plain, shared := afterChange[[]int](), afterChange[marked](); plain != 1 || shared != 2 {
		t.Errorf("a plain entry is %d, want 1; a marked one is %d, want 2", plain, shared)
	}
}
