package cluster

import (
	"archive/tar"
	"encoding/base64"
	"errors"
	"net/http"
	"os"
	"path"
	"strings"
	"testing"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/histories/store"
)

// The files of a node are saved up to a limit. Missing records are saved first, and in
// full.
func TestSaveDisk(t *testing.T) {
	defer func(n int64) { diskMax = n }(diskMax)
	diskMax = 1000
	const first, rest = `{"f":"a","lamport":1}` + "\n", `{"f":"b","lamport":2}` + "\n" + `{"f":"c","lamport":3}` + "\n"
	volume := []struct{ name, content string }{
		{"clock.json", "{}"}, {"disk.log", strings.Repeat("x", 5000)}, {"log", "spoken"}, {"records.jsonl", first + rest + `{"f":"to`}, {"rest", "y"},
	}
	cl := fakeCluster(t, func(w http.ResponseWriter, r *http.Request) {
		from := r.URL.Query().Get("path")
		w.Header().Set("X-Docker-Container-Path-Stat", base64.StdEncoding.EncodeToString([]byte("{}")))
		out := tar.NewWriter(w)
		defer out.Close()
		for _, f := range volume {
			if path.Base(from) == f.name || path.Base(from) == "." {
				_ = out.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: f.name, Size: int64(len(f.content)), Mode: 0o644})
				_, _ = out.Write([]byte(f.content))
			}
		}
	}, nil)
	m := cl.ByName["n1"]
	m.records.add(agent.Records{Lines: first})
	if err := errors.Join(m.finish(t.Context())); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]int{"clock.json": 2, "disk.log": 998, "records.jsonl": len(first + rest)} {
		got, err := os.ReadFile(store.Dir(cl.Config.Dir).NodePath("n1", name))
		if err != nil || len(got) != want {
			t.Errorf("%s: %d bytes, %v; want %d", name, len(got), err, want)
		}
	}
	if _, err := os.Stat(store.Dir(cl.Config.Dir).NodePath("n1", "rest")); err == nil {
		t.Error("a file beyond diskMax was saved")
	}
}
