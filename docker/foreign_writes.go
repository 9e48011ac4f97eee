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

	"github.com/torture-harness/torture/docker/agent"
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
	seen      int64     // the agent's counter at the latest reading
	since     time.Time // when the latest process that has served began to, by the engine's clock
	elsewhere []string  // files outside of the data directories that the node changed while it served
}

// countWrites begins to count the writes of the node's process with the number life.
func (m *foreign) countWrites(ctx context.Context, life int) error {
	c := &m.writes
	c.mu.Lock()
	defer c.mu.Unlock()
	r, err := m.link.ask(ctx, agent.Request{Disk: true})
	if err == nil && m.currentLife() == life {
		c.counting, c.seen, c.since = true, r.Disk.Written, r.Disk.Time
		m.countCalls(ctx, true)
	}
	return err
}

// written returns the bytes that the node has written to its data directories while it served.
func (m *foreign) written(ctx context.Context) (int64, error) {
	c := &m.writes
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counting {
		r, err := m.link.ask(ctx, agent.Request{Disk: true})
		if err != nil {
			return 0, m.errorf("count the writes to the disks: %w", err)
		}
		c.bytes, c.seen = c.bytes+r.Disk.Written-c.seen, r.Disk.Written
	}
	return c.bytes, nil
}

// restarting suspends the count of writes until the next process serves.
func (m *foreign) restarting(ctx context.Context, life int, cause string) {
	if m.w.cfg.Foreign.Writeback == "" {
		return
	}
	if cause != "stop" {
		_, _ = m.written(ctx) // the writes of the next process will do
	}
	m.writes.mu.Lock()
	m.writes.counting = false
	m.writes.mu.Unlock()
	go func() {
		for ctx := m.w.ctx; m.w.rest(ctx, askEvery) == nil && m.currentLife() == life && m.now() != broken; {
			if m.now() == running && m.alive(ctx, time.Second) == nil && m.w.rest(ctx, startupWrites) == nil && m.countWrites(ctx, life) == nil {
				return
			}
		}
	}()
}

// addWrites adds to the evidence of a power loss where the nodes have written so far. Nodes that
// take no clients count only if the others keep no files anywhere, like a tier of routers.
// Otherwise a monitor with a volume would hide that the store has none.
func (w *World) addWrites(ctx context.Context, e *nemesis.Evidence) error {
	var serving []*foreign
	var front, behind int64
	for _, m := range w.foreigners() {
		n, err := m.written(ctx)
		switch {
		case err != nil:
			return err
		case m.node.Internal:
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
		found[i] = serving[i].changedElsewhere(ctx)
		return nil
	})
	for i, files := range found {
		if files == nil {
			continue
		}
		if e.Elsewhere == nil {
			e.Elsewhere = map[string][]string{}
		}
		e.Elsewhere[serving[i].name] = files
	}
	if e.Elsewhere == nil {
		e.Written = &behind
	}
	return nil
}

// changedElsewhere returns the largest files of the node's container that have changed while it
// served. Data directories are no part of the container. The result is nil if the engine does not tell.
func (m *foreign) changedElsewhere(ctx context.Context) []string {
	c := &m.writes
	c.mu.Lock()
	known, since := c.elsewhere, c.since
	c.mu.Unlock()
	if known != nil {
		return known
	}
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	var files []container.PathStat
	paths := m.changeable(ctx)
	for _, p := range paths[:min(len(paths), examinedMax)] {
		if f, err := m.w.cli.ContainerStatPath(ctx, m.nodeID, p); err == nil && f.Mode.IsRegular() && f.Size > 0 && f.Mtime.After(since) {
			f.Name = p
			files = append(files, f)
		}
	}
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

// changeable returns the paths outside of the data directories that the node may have written. The engine
// lists the changes of the container, but not those of the volumes that hold copied directories.
func (m *foreign) changeable(ctx context.Context) (paths []string) {
	changes, _ := m.w.cli.ContainerDiff(ctx, m.nodeID)
	for _, c := range changes {
		if c.Kind != container.ChangeDelete {
			paths = append(paths, c.Path)
		}
	}
	for _, dir := range m.node.Files {
		if !dir.Hides {
			continue
		}
		content, _, err := m.w.cli.CopyFromContainer(ctx, m.nodeID, path.Clean(dir.Path))
		if err != nil {
			continue
		}
		archive := tar.NewReader(content)
		for h, err := archive.Next(); err == nil; h, err = archive.Next() {
			f := system.File{Path: path.Join(dir.Path, "..", h.Name)}
			if h.Typeflag == tar.TypeReg && !h.ModTime.Equal(m.w.copyTime()) && !f.Inside(m.node.Data) {
				paths = append(paths, f.Path)
			}
		}
		content.Close()
	}
	return paths
}
