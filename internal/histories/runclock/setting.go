package runclock

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// File is the name of the file with the Setting, in a node's directory.
const File = "time.json"

// A Setting gives a node the run's time. The harness writes it before each start of the node's process.
type Setting struct {
	// Origin is the run's time at which the kernel's monotonic clock was zero, in ns since the Unix
	// epoch. It is the same for all nodes and all their processes.
	Origin int64 `json:"origin"`
	// After is a timestamp that all events of the process must follow.
	After uint64 `json:"after"`
}

// Load returns the Setting in a node's directory, or nil if there is none.
func Load(dir string) (*Setting, error) {
	path := filepath.Join(dir, File)
	b, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	var s Setting
	if err := json.Unmarshal(b, &s); err != nil {
		return nil, fmt.Errorf("time file %s: %w", path, err)
	}
	return &s, nil
}

// Physical returns the run's physical time on the engine's machine. It reads Go's monotonic clock,
// which needs no system call.
func (s Setting) Physical() func() int64 {
	t, kernel := pair()
	return func() int64 { return s.Origin + kernel + int64(time.Since(t)) }
}
