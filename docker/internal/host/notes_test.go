package host

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/node"
)

// TestNotes kills a node between any two of its effects and within a write, and
// takes power from it: a batch that is durable has its note in the history, once
// and in order, and one that was lost has none.
func TestNotes(t *testing.T) {
	dir := t.TempDir()
	cfg := Config{ID: "n1", Peers: []node.ID{"n1"}, PeerAddr: "x", HTTPAddr: "x", Dir: dir, New: newToy, Messages: toyMessages, NoFsync: true, CompactMin: 1000}
	must(t, cfg.complete())
	records := filepath.Join(dir, wire.RecordsFile)
	noted := func() (all []int) {
		data, err := os.ReadFile(records)
		must(t, err)
		for line := range bytes.Lines(data) {
			var rec wire.Record
			var n int
			if json.Unmarshal(line, &rec) == nil && rec.F == "wrote" && json.Unmarshal(rec.Value, &n) == nil {
				all = append(all, n)
			}
		}
		return all
	}

	r := rand.New(rand.NewPCG(1, 2))
	var written []int // batches that were not lost
	lost, lives, compactions := 0, 0, int64(0)
	h, err := open(cfg)
	must(t, err)
	for i := range short.Rounds(20_000) {
		switch r.IntN(12) {
		case 0, 1:
			must(t, h.perform(&node.Effect{Kind: node.Sync}))
			if r.IntN(10) == 0 {
				must(t, h.flush())
				if got := noted(); !slices.Equal(got, written) {
					t.Fatalf("step %d: %d notes of %d batches that are durable: %v, want %v", i, len(got), len(written), got, written)
				}
			}
		case 2:
			must(t, h.perform(&node.Effect{Kind: node.Record, Name: "r", Value: json.RawMessage("1")}))
		case 3: // the step ends
			must(t, h.flush())
			must(t, h.compact())
		case 4:
			if len(h.disk.buf) == 0 && r.IntN(2) == 0 { // killed within a write of records
				before := h.records.size.Load()
				must(t, h.records.flush())
				must(t, os.Truncate(records, before+r.Int64N(h.records.size.Load()-before+1)))
			}
			lives++
			compactions += h.disk.stats.compactions.Load()
			must(t, h.disk.close(nil))
			must(t, h.records.close(nil))
			must(t, h.lock.Close())
			if r.IntN(2) == 0 {
				must(t, os.WriteFile(filepath.Join(dir, wire.PowerFile), nil, 0o644))
			}
			h, err = open(cfg)
			must(t, err)
			last := -1
			if b, ok := h.disk.Read("last"); ok {
				must(t, node.Unmarshal(b, &last))
			}
			for len(written) > 0 && written[len(written)-1] > last {
				written = written[:len(written)-1]
				lost++
			}
			if got := noted(); !slices.Equal(got, written[:min(len(got), len(written))]) {
				t.Fatalf("step %d: after a crash there are notes %v, want no others than %v", i, got, written)
			}
		default:
			must(t, h.perform(&node.Effect{Kind: node.Write, Changes: []node.Change{node.Put("last", i), node.Note("wrote", i)}}))
			written = append(written, i)
		}
		if len(written) > 300 { // reading them takes time
			must(t, h.perform(&node.Effect{Kind: node.Sync}))
			must(t, h.flush())
			must(t, h.disk.compact())
			must(t, os.Truncate(records, 0))
			h.records.size.Store(0)
			written = nil
		}
	}
	if !testing.Short() && (lives < 500 || lost < 500 || compactions < 10) {
		t.Errorf("%d lives, %d batches lost, %d compactions", lives, lost, compactions)
	}
	must(t, h.close())
}
