package story

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/histories/diskfault"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/nemesis"
)

// filesMax is the number of files that the clause about a loss names.
const filesMax = 4

// diskEffect returns a clause about f, a fault of the kind disk, with the roles at op i.
func (s *scene) diskEffect(f nemesis.Fault, i int) string {
	p, disk := f.Params, "the disk of "+s.names(f.Targets, i)
	calls := func(call string) string {
		if p.Once {
			call = "one " + call
		} else {
			call += "s"
		}
		if p.File != "" {
			call += " of " + clip(p.File, 60)
		}
		return call
	}
	switch p.Shape {
	case diskfault.Slow:
		return fmt.Sprintf("%s delayed %s by %s", disk, calls("sync"), brief(time.Duration(p.Delay)))
	case diskfault.Stall:
		return disk + " stalled " + calls("sync")
	case diskfault.FailWrite:
		return disk + " failed " + calls("write")
	case diskfault.FailSync:
		return disk + " failed " + calls("sync") + " (a second sync then succeeds, but writes nothing)"
	}
	return disk + " was full"
}

// lostName returns a clause about a name that the power loss of a group of nodes has undone, or "".
// It prefers the nodes of the anomaly.
func (s *scene) lostName(group []outage) string {
	for _, iv := range s.line.Faults {
		if !faultkind.DropsUnsynced(iv.Kind) || iv.InForce < 0 {
			continue
		}
		e := decode[nemesis.Evidence](s.h.Value(iv.InForce))
		aside := func(n nemesis.LostName) bool { return !slices.Contains(s.nodes, n.Node) }
		for _, n := range slices.Concat(slices.DeleteFunc(slices.Clone(e.Names), aside), e.Names) {
			if !slices.ContainsFunc(group, func(o outage) bool { return o.node == n.Node && iv.Inject < o.crash && o.crash < iv.InForce }) {
				continue
			}
			what, more := "the name", ""
			if n.Change != "creation" {
				what = "the " + clip(n.Change, 20) + " of"
			}
			if e.LostNames > 1 {
				more = fmt.Sprintf("; %d unsynced names in all", e.LostNames)
			}
			return fmt.Sprintf(" (%s lost %s %s, because it had not synced the directory%s)", n.Node, what, clip(n.Path, 100), more)
		}
	}
	return ""
}

// lostInOutage returns a clause about the files that lost data in the power loss of a group of nodes, or "".
func (s *scene) lostInOutage(group []outage) string {
	var files []nemesis.LostFile
	total := 0
	for _, iv := range s.line.Faults {
		if !faultkind.DropsUnsynced(iv.Kind) || iv.InForce < 0 {
			continue
		}
		e := decode[nemesis.Evidence](s.h.Value(iv.InForce))
		own := slices.DeleteFunc(e.Files, func(f nemesis.LostFile) bool {
			return !slices.ContainsFunc(group, func(o outage) bool { return o.node == f.Node && iv.Inject < o.crash && o.crash < iv.InForce })
		})
		if len(own) > 0 {
			files, total = append(files, own...), total+e.LostFiles
		}
	}
	return s.lostFiles(files, total)
}

// lostAfterFailedSync returns a clause about the files that lost data in a fault of the kind disk, or "".
func (s *scene) lostAfterFailedSync(iv timeline.Fault) string {
	if iv.Kind != string(nemesis.Disk) || iv.Over < 0 {
		return ""
	}
	e := decode[nemesis.Evidence](s.h.Value(iv.Over))
	return s.lostFiles(e.Files, e.LostFiles)
}

// lostFiles returns a clause that names the files of one node, or "" if there are none. It prefers the
// nodes of the anomaly. total is the number of files that lost data at all nodes.
func (s *scene) lostFiles(files []nemesis.LostFile, total int) string {
	if len(files) == 0 {
		return ""
	}
	atAnomaly := slices.IndexFunc(files, func(f nemesis.LostFile) bool { return slices.Contains(s.nodes, f.Node) })
	node := files[max(atAnomaly, 0)].Node
	files = slices.DeleteFunc(files, func(f nemesis.LostFile) bool { return f.Node != node })
	var paths []string
	for _, f := range files[:min(len(files), filesMax)] {
		paths = append(paths, clip(f.Path, 100))
	}
	text := fmt.Sprintf("%s lost unsynced data of %s", clip(node, 40), list(paths))
	if total > len(paths) {
		text += fmt.Sprintf("; %d files in all", total)
	}
	if i := slices.IndexFunc(files, func(f nemesis.LostFile) bool { return f.Renamed }); i >= 0 {
		text += fmt.Sprintf("; %s was replaced by a rename before a sync of its new content", clip(files[i].Path, 100))
	}
	return " (" + text + ")"
}
