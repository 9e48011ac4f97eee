package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"sync"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// A recordKeeper saves the records of a node in nodes/NODE/records.jsonl as they arrive.
// So they are not lost if torture is killed.
type recordKeeper struct {
	member *Member

	mu        sync.Mutex
	file      *os.File
	offset    int64  // number of bytes that have arrived of the node's file
	lamport   uint64 // highest Lamport time in the records
	malformed int    // number of lines that are not records
	panicLife int    // number of the last process that recorded a panic
	failed    error  // error of writing the file
}

// add saves the new lines in r. Some may be known, since the agent repeats lines after a
// broken connection. If lines before r are missing, add ignores r, and the next drain
// requests them all.
func (k *recordKeeper) add(r agent.Records) {
	k.mu.Lock()
	defer k.mu.Unlock()
	known := k.offset - r.Offset
	if known < 0 || known >= int64(len(r.Lines)) {
		return // lines are missing before r, or r has nothing new
	}
	fresh := []byte(r.Lines[known:])
	if k.file == nil && k.failed == nil {
		k.file, k.failed = k.member.open(store.RecordsName)
	}
	if k.failed == nil {
		_, k.failed = k.file.Write(fresh)
	}
	if k.failed != nil {
		k.member.cl.Fail(k.member.Errorf("save the node's records: %w", k.failed))
		return
	}
	k.offset += int64(len(fresh))
	for line := range bytes.Lines(fresh) {
		k.read(bytes.TrimSuffix(line, []byte("\n")))
	}
}

// read updates the node's role, last panic and Lamport time from one record, and passes
// the record to Config.Records.
func (k *recordKeeper) read(line []byte) {
	var r wire.Record
	if err := json.Unmarshal(line, &r); err != nil {
		if k.malformed++; k.malformed == 1 {
			k.member.cl.Log.Warn("a record cannot be read", zap.String("node", k.member.Name), zap.ByteString("record", line), zap.Error(err))
		}
		return
	}
	k.lamport = max(k.lamport, r.Lamport)
	switch r.F {
	case histories.PanicRecord:
		k.panicLife = k.member.Life()
	case histories.RoleRecord:
		var v histories.Role
		if json.Unmarshal(r.Value, &v) == nil && k.member.cl.Roster.setRole(k.member.Name, v) {
			k.member.cl.announceLeader(k.member.Name, r.Lamport)
		}
	}
	if f := k.member.cl.Config.Records; f != nil {
		f(k.member.Name, line)
	}
}

// panicked reports whether the node's process with the given number recorded a panic.
func (k *recordKeeper) panicked(life int) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.panicLife == life
}

// received returns how many bytes of the node's record file have arrived.
func (k *recordKeeper) received() int64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.offset
}

// drain requests the records that are still missing, and waits until they have arrived.
// It returns the highest Lamport time in the node's records.
func (k *recordKeeper) drain(ctx context.Context) (uint64, error) {
	// The agent sends all lines before this response.
	_, err := k.member.Link.Ask(ctx, agent.Request{Tail: &agent.Tail{Name: wire.RecordsFile, Offset: k.received()}})
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.lamport, err
}

// follow tells the agent to send new records as soon as the node writes them.
func (k *recordKeeper) follow(ctx context.Context) error {
	_, err := k.member.Link.Ask(ctx, agent.Request{Tail: &agent.Tail{Name: wire.RecordsFile, Offset: k.received(), Follow: true}})
	return err
}

func (k *recordKeeper) close() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.file == nil {
		return nil
	}
	err := k.file.Close()
	k.file = nil
	k.failed = os.ErrClosed
	return err
}
