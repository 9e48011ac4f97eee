package engine

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
)

// An image contains the executable, its libraries in directories that the node's user may
// read, and a directory for the node's data.
func TestLayer(t *testing.T) {
	files := []File{{"torture", []byte("program")}, {"lib64/ld.so.2", []byte("loader")}, {"lib/x/liba.so", []byte("a")}, {"lib/libb.so", nil}}
	a, err := layer(files)
	if err != nil {
		t.Fatal(err)
	}
	b, _ := layer(files)
	if !bytes.Equal(a, b) {
		t.Error("the same program makes two images")
	}
	var names []string
	for r := tar.NewReader(bytes.NewReader(a)); ; {
		h, err := r.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, fmt.Sprintf("%s %o %d", h.Name, h.Mode, h.Uid))
	}
	if want := []string{"data/ 775 1000", "torture 755 0", "lib64/ 755 0", "lib64/ld.so.2 755 0", "lib/ 755 0", "lib/x/ 755 0", "lib/x/liba.so 755 0", "lib/libb.so 755 0"}; !slices.Equal(names, want) {
		t.Errorf("layer of %v, want %v", names, want)
	}
}

// The error of Prepare names the Docker engine, and why there is no image.
func TestPrepareRefused(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	info := map[string]string{"Os": "linux", "Arch": "s390x", "Version": "99"}
	cli := fakeEngine(t, func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		switch {
		case strings.HasSuffix(r.URL.Path, "/version"):
			_ = json.NewEncoder(w).Encode(info)
		case strings.HasSuffix(r.URL.Path, "/images/create"):
			http.Error(w, `{"message":"no room"}`, http.StatusInternalServerError)
		default:
			http.Error(w, `{"message":"no such image"}`, http.StatusNotFound)
		}
	})
	for arch, want := range map[string]string{"s390x": "the docker engine's machine is s390x", "unknown to us": "no room"} {
		info["Arch"] = arch
		got, err := Prepare(t.Context(), self, nil)
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), cli.DaemonHost()) || got.Version != "99" {
			t.Errorf("%s: %+v, %v; want %q", arch, got, err, want)
		}
	}
}
