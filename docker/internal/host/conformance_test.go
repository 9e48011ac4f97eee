package host

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/conformance"
	"github.com/torture-harness/torture/node"
)

func TestConformance(t *testing.T) {
	conformance.Run(t, time.Millisecond, func(t *testing.T, c conformance.Cluster) conformance.World {
		w := &conforming{t: t, cluster: c, dir: t.TempDir(), addrs: map[node.ID]string{}, nodes: map[node.ID]*running{}}
		listeners := map[node.ID]net.Listener{"n1": listenLocal(t, "127.0.0.1:0"), "n2": listenLocal(t, "127.0.0.1:0")}
		for id, ln := range listeners {
			w.addrs[id] = ln.Addr().String()
		}
		for id, ln := range listeners {
			w.boot(id, ln)
		}
		return w
	})
}

// conforming is two hosts on loopback as a conformance.World.
type conforming struct {
	t       *testing.T
	cluster conformance.Cluster
	dir     string
	addrs   map[node.ID]string
	nodes   map[node.ID]*running

	clients sync.WaitGroup
	mu      sync.Mutex
	answers []histories.Op
}

// running is one life of a host.
type running struct {
	*host
	stop context.CancelFunc
	done chan struct{}
}

// fatal is a codec that ends the goroutine of a host when its node sends itself a Tripwire. The
// host decodes such a message while it performs the send. As after SIGKILL, it then performs and
// flushes nothing more.
type fatal struct{ node.Codec }

func (c fatal) Decode(b []byte) (any, error) {
	m, err := c.Codec.Decode(b)
	if _, ok := m.(conformance.Tripwire); ok {
		runtime.Goexit()
	}
	return m, err
}

func (w *conforming) boot(id node.ID, peers net.Listener) {
	cfg := Config{
		ID: id, Peers: []node.ID{"n1", "n2"}, Addrs: w.addrs, PeerListener: peers, HTTPListener: listenLocal(w.t, "127.0.0.1:0"),
		Dir: filepath.Join(w.dir, string(id)), New: w.cluster.New, Messages: fatal{w.cluster.Messages}, NoFsync: true,
	}
	must(w.t, cfg.complete())
	h, err := open(cfg)
	must(w.t, err)
	ctx, stop := context.WithCancel(w.t.Context())
	r := &running{h, stop, make(chan struct{})}
	w.nodes[id] = r
	go func() {
		defer close(r.done)
		killed := true
		defer func() {
			if killed { // the kernel would close the files and connections
				_, _, _ = h.close(), peers.Close(), cfg.HTTPListener.Close()
				close(h.dead)
			}
		}()
		if err := h.run(ctx); err != nil && !errors.Is(err, ErrPanic) {
			w.t.Errorf("%s: %v", id, err)
		}
		killed = false
	}()
}

func (w *conforming) Call(key json.RawMessage, crash *conformance.Crash) {
	n1 := w.nodes["n1"]
	before := n1.counters.requests.Load()
	w.clients.Go(func() { w.ask(n1, key) })
	eventually(w.t, "n1 takes the request", func() bool { return n1.counters.requests.Load() > before })
	if crash == nil {
		return
	}
	select {
	case <-n1.done:
	case <-time.After(30 * time.Second):
		w.t.Fatal("n1 has not reached its crash")
	}
	if crash.Power {
		must(w.t, os.WriteFile(filepath.Join(n1.cfg.Dir, wire.PowerFile), nil, 0o644))
	}
	w.boot("n1", listenLocal(w.t, "127.0.0.1:0")) // n2 sends nothing to the former address
}

// ask sends a request, and notes its answer unless the outcome is unknown.
func (w *conforming) ask(n1 *running, key json.RawMessage) {
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	body := histories.Encode(wire.Operation{F: conformance.F, Key: key})
	var fields map[string]json.RawMessage
	if status, err := try(client, "http://"+n1.cfg.HTTPListener.Addr().String(), "POST", wire.Op, string(body), &fields); err != nil || status != http.StatusOK {
		return
	}
	op := histories.Op{Type: histories.OK, Key: key, Ext: fields}
	var err error
	if string(fields["type"]) == `"ok"` {
		op.Value, err = node.Canon(fields["value"])
	} else {
		op.Type, err = histories.Fail, json.Unmarshal(fields["error"], &op.Error)
	}
	for _, own := range []string{"type", "value", "error", "lamport"} {
		delete(fields, own)
	}
	if err == nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.answers = append(w.answers, op)
	}
}

func (w *conforming) Settle(reached func([]histories.Op) bool) {
	eventually(w.t, "the awaited record", func() bool { return reached(w.records()) })
}

// records returns the complete lines of the nodes' files of records.
func (w *conforming) records() (ops []histories.Op) {
	for id, r := range w.nodes {
		b, err := os.ReadFile(filepath.Join(r.cfg.Dir, wire.RecordsFile))
		must(w.t, err)
		for line := range bytes.Lines(b[:bytes.LastIndexByte(b, '\n')+1]) {
			var record struct {
				F     string
				Value json.RawMessage
			}
			must(w.t, json.Unmarshal(line, &record))
			ops = append(ops, histories.Op{Process: histories.Named(string(id)), Type: histories.Info, F: record.F, Value: record.Value})
		}
	}
	return ops
}

func (w *conforming) End() []histories.Op {
	for _, id := range []node.ID{"n1", "n2"} {
		w.nodes[id].stop()
		<-w.nodes[id].done
	}
	w.clients.Wait()
	return append(w.records(), w.answers...)
}
