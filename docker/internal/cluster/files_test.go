package cluster

import (
	"archive/tar"
	"encoding/base64"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/blackbox/fileowner"
	"github.com/torture-harness/torture/system"
)

func TestCopiesMayBelongToTheContainersUser(t *testing.T) {
	owners := make(chan map[string]string, 1)
	cl := fakeCluster(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/containers/c/json"):
			_, _ = io.WriteString(w, `{"Id": "c", "State": {}, "Config": {"User": "app"}, "NetworkSettings": {}}`)
		case r.Method == http.MethodPut:
			got, archive := map[string]string{}, tar.NewReader(r.Body)
			for h, err := archive.Next(); err == nil; h, err = archive.Next() {
				got[h.Name] = fmt.Sprint(h.Uid, ":", h.Gid)
			}
			owners <- got
		case r.URL.Query().Get("path") == "/etc/passwd":
			const passwd = "app:x:1000:100::/app:/bin/sh\n"
			w.Header().Set("X-Docker-Container-Path-Stat", base64.StdEncoding.EncodeToString([]byte("{}")))
			archive := tar.NewWriter(w)
			_ = archive.WriteHeader(&tar.Header{Name: "passwd", Size: int64(len(passwd))})
			_, _ = io.WriteString(archive, passwd)
		default:
			http.NotFound(w, r)
		}
	}, nil)
	files := []system.File{{Path: "/key", UID: fileowner.ContainerUser}, {Path: "/other", UID: 7, GID: 8}}
	if err := cl.Storage.CopyFiles(t.Context(), "c", files); err != nil {
		t.Fatal(err)
	}
	if got, want := <-owners, map[string]string{"key": "1000:100", "other": "7:8"}; !maps.Equal(got, want) {
		t.Errorf("the owners are %v, want %v", got, want)
	}
	if files[0].UID != fileowner.ContainerUser {
		t.Error("the declaration has changed, although the next container may have another user")
	}
}
