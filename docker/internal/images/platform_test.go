package images

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/system"
)

// The engine answers as Docker 28 does with containerd's image store, which has db:1 for amd64.
func TestForeignVariant(t *testing.T) {
	isolate(t)
	digest := "sha256:" + strings.Repeat("a", 64)
	var pulls atomic.Int32
	var hasDigest atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodPost:
			pulls.Add(1)
			hasDigest.Store(r.FormValue("tag") == digest)
		case strings.Contains(r.URL.Path, digest) && hasDigest.Load():
			fmt.Fprintf(w, `{"Id":%q,"Architecture":"arm64"}`, digest)
		case strings.Contains(r.URL.Path, digest):
			http.NotFound(w, r)
		case r.FormValue("manifests") == "":
			fmt.Fprint(w, `{"Id":"index","Architecture":"amd64"}`)
		default:
			fmt.Fprintf(w, `{"Manifests":[{"Kind":"attestation","Available":true},
				{"Kind":"image","Available":true,"ImageData":{"Platform":{"architecture":"amd64"}}},
				{"Kind":"image","Available":%t,"ImageData":{"Platform":{"architecture":"arm64"}},"Descriptor":{"digest":%q}}]}`, pulls.Load() > 0, digest)
		}
	}))
	defer server.Close()
	cli, err := client.NewClientWithOpts(client.WithHost("tcp://" + server.Listener.Addr().String()))
	must(t, err)
	for range 2 { // the second call needs no registry
		id, err := Ensure(t.Context(), cli, "amd64", system.Image{Ref: "r.test/db:1", Platform: "linux/arm64"}, nil)
		if id != digest || err != nil || pulls.Load() != 2 {
			t.Errorf("got %q, %v after %d pulls; want the variant's digest after 2", id, err, pulls.Load())
		}
	}
	_, err = Ensure(t.Context(), cli, "amd64", system.Image{Ref: "r.test/db:1", Platform: "linux/s390x"}, nil)
	wantError(t, err, "not for the platform linux/s390x")
}
