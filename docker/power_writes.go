package docker

import (
	"archive/tar"
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

const (
	// startupWrites is the time after a restarted node's first answer in which its writes do not
	// count yet.
	startupWrites = 200 * time.Millisecond
	// Limits of the search for files outside of the data directories: its nodes, the paths that it
	// examines and reports at each, and its time.
	searchedMax, examinedMax, reportedMax = 3, 200, 3
	searchTimeout                         = 5 * time.Second
)

// A writeCount has the bytes that a node has written to its data directories while it served.
// Writes at a start or a graceful stop, such as a pid file, do not show that its data is there.
type writeCount struct {
	mu        sync.Mutex
	bytes     int64
	counting  bool      // the latest process has served
	nextLife  int       // processes with a lower number were told to stop, so their writes no longer count
	seen      int64     // the agent's counter at the latest reading
	since     time.Time // when the latest process that has served began to, by the engine's clock
	sinceHere time.Time // the same by the harness's clock
	elsewhere []string  // files outside of the data directories that the node changed while it served
}

// countWrites begins to count the writes of the node's process with the number life.
func (pw *powerFaults) countWrites(ctx context.Context, m *cluster.ForeignNode, life int) error {
	c := &pw.nodes[m.Name].writes
	c.mu.Lock()
	defer c.mu.Unlock()
	r, err := m.Link.Ask(ctx, agent.Request{Disk: true})
	if err == nil && m.Life() == life && life >= c.nextLife {
		c.counting, c.seen, c.since, c.sinceHere = true, r.Disk.Written, r.Disk.Time, time.Now()
		m.CountCalls(ctx, true)
	}
	return err
}

// written returns the bytes that the node has written to its data directories while it served.
func (pw *powerFaults) written(ctx context.Context, m *cluster.ForeignNode) (int64, error) {
	c := &pw.nodes[m.Name].writes
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counting {
		r, err := m.Link.Ask(ctx, agent.Request{Disk: true})
		if err != nil {
			return 0, m.Errorf("count the writes to the disks: %w", err)
		}
		c.bytes, c.seen = c.bytes+r.Disk.Written-c.seen, r.Disk.Written
	}
	return c.bytes, nil
}

// stopping is called before the signal of a graceful stop. It counts the writes that the process has made
// so far, and suspends the count, so that the writes of its shutdown are left out.
func (pw *powerFaults) stopping(ctx context.Context, m *cluster.Member) {
	f, ok := m.Guest.(*cluster.ForeignNode)
	if !ok {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, cluster.CallTimeout)
	defer cancel()
	_, _ = pw.written(ctx, f) // after an error, the writes of the next process will do
	c, life := &pw.nodes[m.Name].writes, m.Life()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counting, c.nextLife = false, life+1
}

// restarting suspends the count of writes until the next process serves.
func (pw *powerFaults) restarting(ctx context.Context, m *cluster.ForeignNode, life int, cause string) {
	if pw.cluster.Config.Foreign.Writeback == "" {
		return
	}
	if cause != "stop" {
		_, _ = pw.written(ctx, m) // the writes of the next process will do
	}
	c := &pw.nodes[m.Name].writes
	c.mu.Lock()
	c.counting = false
	c.mu.Unlock()
	go func() {
		for ctx := pw.cluster.Ctx; pw.cluster.Rest(ctx, cluster.AskEvery) == nil && m.Life() == life && m.State() != cluster.Broken; {
			if m.State() == cluster.Running && m.Alive(ctx, time.Second) == nil && pw.cluster.Rest(ctx, startupWrites) == nil && pw.countWrites(ctx, m, life) == nil {
				return
			}
		}
	}()
}

// addWrites adds to the evidence of a power loss where the nodes have written so far. Nodes that
// take no clients count only if the others keep no files anywhere, like a tier of routers.
// Otherwise a monitor with a volume would hide that the store has none.
// If no client's write succeeded before the last power loss, the result gives that reason instead of these files.
func (pw *powerFaults) addWrites(ctx context.Context, e *nemesis.Evidence) error {
	var serving []*cluster.ForeignNode
	var front, behind int64
	for _, m := range pw.cluster.Foreigners() {
		n, err := pw.written(ctx, m)
		switch {
		case err != nil:
			return err
		case m.Node.Internal:
			behind += n
		default:
			front, serving = front+n, append(serving, m)
		}
	}
	if e.Written = &front; front > 0 {
		return nil
	}
	serving = serving[:min(len(serving), searchedMax)]
	found := make([][]string, len(serving))
	_ = parallel.N(len(serving), func(i int) error {
		found[i] = pw.changedElsewhere(ctx, serving[i])
		return nil
	})
	for i, files := range found {
		if files == nil {
			continue
		}
		if e.Elsewhere == nil {
			e.Elsewhere = map[string][]string{}
		}
		e.Elsewhere[serving[i].Name] = files
	}
	if e.Elsewhere == nil {
		e.Written = &behind
	}
	return nil
}

// changedElsewhere returns the largest files of the node's container that have changed while it
// served. Data directories are no part of the container. The result is nil if the engine does not tell.
func (pw *powerFaults) changedElsewhere(ctx context.Context, m *cluster.ForeignNode) []string {
	c := &pw.nodes[m.Name].writes
	c.mu.Lock()
	known, since, sinceHere := c.elsewhere, c.since, c.sinceHere
	c.mu.Unlock()
	if known != nil {
		return known
	}
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	var files []container.PathStat
	paths := pw.changeable(ctx, m)
	for _, p := range paths[:min(len(paths), examinedMax)] {
		if f, err := pw.cluster.Engine.ContainerStatPath(ctx, m.NodeID, p); err == nil && f.Mode.IsRegular() && f.Size > 0 {
			f.Name = p
			files = append(files, f)
		}
	}
	served := period{from: since, length: time.Since(sinceHere)}
	if r, err := m.Link.Ask(ctx, agent.Request{Disk: true}); err == nil {
		served.to = r.Disk.Time
	}
	files = slices.DeleteFunc(files, func(f container.PathStat) bool {
		return !served.includes(f.Mtime) || f.Mtime.Equal(pw.cluster.Storage.CopyTime())
	})
	slices.SortFunc(files, func(a, b container.PathStat) int {
		return cmp.Or(cmp.Compare(b.Size, a.Size), strings.Compare(a.Name, b.Name))
	})
	for _, f := range files[:min(len(files), reportedMax)] {
		known = append(known, f.Name)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.elsewhere = known
	return known
}

// A period lasts until now. Its ends are readings of the engine's time of day, and a monotonic clock has
// measured its length.
type period struct {
	from, to time.Time
	length   time.Duration
}

// includes reports whether the engine's clock may have shown t during p, even if it has jumped back.
func (p period) includes(t time.Time) bool {
	afterJump := t.After(p.to.Add(-p.length)) && !t.After(p.to)
	return t.After(p.from) || afterJump
}

// changeable returns the paths outside of the data directories that the node may have written. The engine
// lists the changes of the container, but not those of the volumes that hold copied directories.
func (pw *powerFaults) changeable(ctx context.Context, m *cluster.ForeignNode) (paths []string) {
	changes, _ := pw.cluster.Engine.ContainerDiff(ctx, m.NodeID)
	for _, c := range changes {
		if c.Kind != container.ChangeDelete {
			paths = append(paths, c.Path)
		}
	}
	for _, dir := range m.Node.Files {
		if !dir.Hides {
			continue
		}
		content, _, err := pw.cluster.Engine.CopyFromContainer(ctx, m.NodeID, path.Clean(dir.Path))
		if err != nil {
			continue
		}
		archive := tar.NewReader(content)
		for h, err := archive.Next(); err == nil; h, err = archive.Next() {
			f := system.File{Path: path.Join(dir.Path, "..", h.Name)}
			if h.Typeflag == tar.TypeReg && !h.ModTime.Equal(pw.cluster.Storage.CopyTime()) && !f.Inside(m.Node.Data) {
				paths = append(paths, f.Path)
			}
		}
		content.Close()
	}
	return paths
}
