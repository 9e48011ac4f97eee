package docker

import (
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
)

// If this process cannot open more files, neither the nodes nor the Docker engine are
// blamed. The run ends with an error that gives the reason.
func TestStarved(t *testing.T) {
	for name, connect := range map[string]func(*World){
		"to a node":     func(w *World) { w.byName["n1"].invoke(t.Context(), histories.Op{F: "read"}) },
		"to the engine": func(w *World) { _ = engine.Check(t.Context(), w.cli) },
	} {
		w := fakeWorld(t, nil, nil)
		w.cfg.Timeout = time.Minute
		w.byName["n1"].address = "127.0.0.1:1" // where nothing listens
		w.byName["n1"].invoke(t.Context(), histories.Op{F: "read"})
		if err := w.failure(); err != nil {
			t.Errorf("%s: the run ended because a node refuses connections: %v", name, err)
		}
		var files unix.Rlimit
		if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &files); err != nil {
			t.Fatal(err)
		}
		if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 3, Max: files.Max}); err != nil {
			t.Fatal(err)
		}
		connect(w)
		if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &files); err != nil {
			t.Fatal(err)
		}
		if err := w.failure(); err == nil || !strings.Contains(err.Error(), "too many open files") {
			t.Errorf("%s: the run ended with %v, want too many open files", name, err)
		}
	}
}
