package cluster

import (
	"archive/tar"
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"path"

	cerrdefs "github.com/containerd/errdefs"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/histories/store"
)

// diskMax limits how many bytes of a node's volume are saved in the run's directory.
// Records are always saved in full. Tests lower the limit.
var diskMax int64 = 256 << 20

// saveRecords copies the missing records from the node's volume, which works even if the agent is dead.
// If the engine refuses the copy, it asks the agent.
func (m native) saveRecords(ctx context.Context) error {
	err := m.eachFile(ctx, engine.DataDir+"/"+wire.RecordsFile, m.addRecords)
	if err == nil || cerrdefs.IsNotFound(err) { // not found: the node never ran
		return nil
	}
	if _, unanswered := m.drain(ctx); unanswered != nil {
		return err
	}
	return nil
}

// saveDisk copies the files in the node's volume to nodes/NODE/ in the run's directory,
// up to diskMax bytes. It does not need the agent, which may be dead.
func (m native) saveDisk(ctx context.Context) error {
	room := diskMax
	err := m.eachFile(ctx, engine.DataDir+"/.", func(name string, r io.Reader) error {
		if name == wire.RecordsFile || name == store.NodeLogName {
			return nil
		}
		f, err := m.open(name)
		if err != nil {
			return err
		}
		n, err := io.Copy(f, io.LimitReader(r, room))
		err = errors.Join(err, f.Close())
		if room -= n; err == nil && room == 0 {
			err = errFull
		}
		return err
	})
	if errors.Is(err, errFull) {
		m.cl.Log.Warn("only the first bytes of a node's disk are saved, because it is too large", zap.String("node", m.Name), zap.Int64("bytes", diskMax))
		err = nil
	}
	if err != nil {
		return fmt.Errorf("save the node's disk: %w", err)
	}
	return nil
}

var errFull = errors.New("diskMax is reached")

// eachFile calls save for each file at or below the path from in the node's volume.
func (m native) eachFile(ctx context.Context, from string, save func(name string, r io.Reader) error) error {
	var content io.ReadCloser
	if err := Retry(ctx, func() (err error) {
		content, _, err = m.cl.Engine.CopyFromContainer(ctx, m.AgentID, from)
		return err
	}); err != nil {
		return err
	}
	defer content.Close()
	for r := tar.NewReader(content); ; {
		h, err := r.Next()
		if err == io.EOF {
			return nil
		}
		if err == nil && h.Typeflag == tar.TypeReg {
			// path.Base, because the node chose the names: none may lead to another directory.
			err = save(path.Base(h.Name), r)
		}
		if err != nil {
			return err
		}
	}
}

// addRecords passes on the complete lines of the node's record file r that had not
// arrived yet.
func (m native) addRecords(_ string, r io.Reader) error {
	at, err := io.CopyN(io.Discard, r, m.records.received())
	for lines := bufio.NewReader(r); err == nil; {
		var line string
		if line, err = lines.ReadString('\n'); err == nil {
			m.records.add(agent.Records{Offset: at, Lines: line})
			at += int64(len(line))
		}
	}
	if err == io.EOF {
		return nil
	}
	return err
}
