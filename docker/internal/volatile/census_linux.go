package volatile

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/docker/internal/filename"
)

const (
	// siblingsMax is the number of kinds of files in one kind of directory, after which new names
	// differ only by their extension. A store may name its files after its keys.
	siblingsMax = 12
	// kindsMax is the number of kinds of files, after which all new ones are of the kind "*".
	kindsMax = 64
)

// A census counts the calls at each site. It is not safe for concurrent use.
type census struct {
	kinds    map[string]bool
	siblings map[string]int // number of kinds, by their directory
	calls    map[Site]int64
	restarts map[Site]int64 // calls while the count was suspended, except those of the first start
	first    map[Site]int64 // calls of the first start
	since    time.Time      // when the count was last resumed; zero: it is suspended
	before   time.Duration  // how long it had lasted until then
}

// kindOf is like filename.KindOf, but bounds the number of kinds.
func (c *census) kindOf(name string) string {
	kind := filename.KindOf(name)
	dir, base := path.Split(strings.TrimSuffix(kind, "/"))
	switch {
	case c.kinds[kind]:
		return kind
	case c.siblings[dir] < siblingsMax:
	case strings.HasSuffix(kind, "/"):
		kind = dir + "*/"
	default:
		kind = filename.KindOf(dir + "*" + path.Ext(base))
	}
	if c.kinds[kind] {
		return kind
	}
	if len(c.kinds) >= kindsMax {
		if strings.HasSuffix(kind, "/") {
			return "*/"
		}
		return "*"
	}
	if c.kinds == nil {
		c.kinds, c.siblings = map[string]bool{}, map[string]int{}
	}
	c.kinds[kind] = true
	c.siblings[dir]++
	return kind
}

// covers reports whether a pattern stands for the file at a path, which is of the given kind. A
// pattern that is itself a kind stands only for that kind: wal/*.log then excludes wal/index.log.
func (c *census) covers(pattern, kind, name string) bool {
	return pattern == kind || !c.kinds[pattern] && filename.Matches(pattern, name)
}

func (c *census) counting() bool { return !c.since.IsZero() }

func (c *census) add(s Site) {
	if c.calls == nil {
		c.calls, c.restarts, c.first = map[Site]int64{}, map[Site]int64{}, map[Site]int64{}
	}
	switch {
	case c.counting():
		c.calls[s]++
	case c.before > 0:
		c.restarts[s]++
	default:
		c.first[s]++
	}
}

// count resumes or suspends the count.
func (c *census) count(on bool) {
	c.before, c.since = c.duration(), time.Time{}
	if on {
		c.since = time.Now()
	}
}

func (c *census) duration() time.Duration {
	if !c.counting() {
		return c.before
	}
	return c.before + time.Since(c.since)
}

func (c *census) report() Census {
	return Census{Sites: sortedCounts(c.calls), For: c.duration(), Restarts: sortedCounts(c.restarts), First: sortedCounts(c.first)}
}

func sortedCounts(calls map[Site]int64) (all []Count) {
	for s, n := range calls {
		all = append(all, Count{s, n})
	}
	slices.SortFunc(all, func(a, b Count) int {
		return cmp.Or(strings.Compare(a.File, b.File), strings.Compare(a.Call, b.Call))
	})
	return all
}
