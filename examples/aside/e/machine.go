package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"log"
	"strings"
	"sync"

	"example.org/aside/front"
	"github.com/seaweedfs/raft"
)

// A machine is the replicated state.
type machine struct {
	mu      sync.Mutex
	next    uint64 // the index of the entry that the library is applying
	Applied uint64
	Digest  uint32 // of all applied transactions
	Values  values
}

type transaction struct{ Steps []front.Step }

func (*transaction) CommandName() string { return "transaction" }

// Apply skips an entry that the state has already, since a snapshot may be newer than its index.
func (t *transaction) Apply(c raft.Context) (any, error) {
	m := c.Server().StateMachine().(*machine)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.next <= m.Applied {
		return nil, errors.New("the entry's index is already applied")
	}
	m.Applied, m.Digest = m.next, crc32.Update(m.Digest, crc32.IEEETable, fmt.Append(nil, t.Steps))
	return front.Perform(m.Values, t.Steps)
}

func (m *machine) Save() ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	log.Print("taking a snapshot at ", m.Applied)
	return json.Marshal(m)
}

func (m *machine) Recovery(snapshot []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.Values)
	if err := json.Unmarshal(snapshot, m); err != nil {
		return err
	}
	log.Print("restored a snapshot at ", m.Applied)
	return nil
}

func (m *machine) sample() map[string]any {
	m.mu.Lock()
	defer m.mu.Unlock()
	return map[string]any{"position": m.Applied, "digest": fmt.Sprintf("%08x", m.Digest)}
}

type values map[string]string

func (v values) Get(key string) (string, error) { return v[key], nil }

func (v values) Put(key, value string) error {
	v[key] = value
	return nil
}

func (v values) Delete(key string) error {
	delete(v, key)
	return nil
}

func (v values) Scan(prefix string) (found []string, err error) {
	for key, value := range v {
		if strings.HasPrefix(key, prefix) {
			found = append(found, value)
		}
	}
	return found, nil
}
