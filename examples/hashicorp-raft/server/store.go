package main

import (
	"encoding/json"
	"errors"
	"io"
	"sync"

	"github.com/hashicorp/raft"
)

// A write is an entry of the log.
type write struct {
	Key   string
	Value json.RawMessage
}

// A store is the replicated state machine: registers that hold JSON values.
type store struct {
	mu     sync.Mutex
	values map[string]json.RawMessage
}

func newStore() *store { return &store{values: map[string]json.RawMessage{}} }

// read returns the value of key, or nil if it was never written.
func (s *store) read(key string) json.RawMessage {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.values[key]
}

func (s *store) Apply(entry *raft.Log) any {
	var w write
	must(json.Unmarshal(entry.Data, &w))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.values[w.Key] = w.Value
	return nil
}

func (s *store) Snapshot() (raft.FSMSnapshot, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	data, err := json.Marshal(s.values)
	return snapshot(data), err
}

func (s *store) Restore(r io.ReadCloser) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.values)
	return json.NewDecoder(r).Decode(&s.values)
}

// A snapshot is a store's values in JSON.
type snapshot []byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func (snapshot) Release() {}
