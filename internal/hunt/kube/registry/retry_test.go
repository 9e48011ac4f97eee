package registry

import (
	"crypto/rand"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"oras.land/oras-go/v2/registry/remote/errcode"

	"github.com/torture-harness/torture/internal/testaid/registrytest"
)

// behindProxy returns a repository of a real registry, and an image for it. A proxy passes the requests with
// this method to handle, which may forward them to the registry.
func behindProxy(t *testing.T, method string, handle func(w http.ResponseWriter, r *http.Request, registry http.Handler)) (Repository, Content) {
	address := registrytest.StartWithLogin(t).Address
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	registry := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: address})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.SetBasicAuth("user", "a:b")
		if r.Method == method {
			handle(w, r, registry)
		} else {
			registry.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(proxy.Close)
	layer, data := t.TempDir(), make([]byte, 1<<20)
	rand.Read(data)
	write(t, layer, "file", string(data))
	return Repository{name: proxy.Listener.Addr().String() + "/a", plain: true}, Content{Arch: "amd64", Layers: []string{layer}}
}

// The first upload of the layer, of the configuration and of the manifest each fails.
func TestUploadsAreRetried(t *testing.T) {
	for name, fail := range map[string]func(http.ResponseWriter, *http.Request, http.Handler){
		"answer lost": func(w http.ResponseWriter, r *http.Request, registry http.Handler) {
			registry.ServeHTTP(httptest.NewRecorder(), r)
			w.WriteHeader(http.StatusServiceUnavailable)
		},
		"connection broken": func(_ http.ResponseWriter, r *http.Request, _ http.Handler) {
			_, _ = io.CopyN(io.Discard, r.Body, r.ContentLength/2)
			panic(http.ErrAbortHandler)
		},
	} {
		t.Run(name, func(t *testing.T) {
			var tried sync.Map
			var repeated atomic.Int32
			repository, image := behindProxy(t, http.MethodPut, func(w http.ResponseWriter, r *http.Request, registry http.Handler) {
				if _, again := tried.LoadOrStore(r.URL.Query().Get("digest"), true); !again {
					fail(w, r, registry)
					return
				}
				repeated.Add(1)
				registry.ServeHTTP(w, r)
			})
			if err := repository.Push(t.Context(), "one", image); err != nil || repeated.Load() != 3 {
				t.Errorf("%d repeated uploads, want 3; error %v", repeated.Load(), err)
			}
		})
	}
}

func TestRetriesEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for status, want := range map[int]int{http.StatusTooManyRequests: 1 + uploadRetries, http.StatusForbidden: 1} {
			attempts, answer := 0, &errcode.ErrorResponse{StatusCode: status}
			err := retryUpload(t.Context(), func() error { attempts++; return answer })
			if err != answer || attempts != want {
				t.Errorf("status %d: %d attempts, want %d; error %v", status, attempts, want, err)
			}
		}
	})
}

func TestRefusedDeletion(t *testing.T) {
	repository, image := behindProxy(t, http.MethodDelete, func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		w.WriteHeader(http.StatusMethodNotAllowed)
	})
	if err := repository.Push(t.Context(), "one", image); err != nil {
		t.Fatal(err)
	}
	err := repository.Remove(t.Context(), "one")
	for _, want := range []string{repository.Image("one") + " stays", "status code 405", "passwords"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
}
