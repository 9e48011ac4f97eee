package engine

import (
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"

	"github.com/docker/docker/client"
)

// fakeEngine starts a Docker engine whose answers come from serve, makes it the current
// one, and returns a client for it.
func fakeEngine(t *testing.T, serve http.HandlerFunc) *client.Client {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Api-Version", "1.41")
		if !strings.HasSuffix(r.URL.Path, "/_ping") {
			serve(w, r)
		}
	}))
	t.Cleanup(server.Close)
	t.Setenv("DOCKER_HOST", "tcp://"+server.Listener.Addr().String())
	cli, err := Connect()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cli.Close() })
	return cli
}

// The report lists all removed objects, and the error all others.
func TestCleanPartly(t *testing.T) {
	cli := fakeEngine(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodDelete && strings.HasSuffix(r.URL.Path, "/n-stuck"):
			http.Error(w, `{"message":"it is stuck: it has active endpoints"}`, http.StatusForbidden)
		case r.Method == http.MethodDelete && strings.HasSuffix(r.URL.Path, "-stuck"):
			http.Error(w, `{"message":"it is stuck"}`, http.StatusInternalServerError)
		case r.Method == http.MethodDelete && strings.HasSuffix(r.URL.Path, "-gone"):
			http.Error(w, `{"message":"it is gone"}`, http.StatusNotFound)
		case r.Method == http.MethodDelete && strings.Contains(r.URL.Path, "/images/"):
			io.WriteString(w, `[]`)
		case strings.HasSuffix(r.URL.Path, "/containers/json"):
			io.WriteString(w, `[{"Id":"c-stuck","Names":["/stuck"]},{"Id":"c-gone","Names":["/gone"]},{"Id":"c","Names":["/removed"]}]`)
		case strings.HasSuffix(r.URL.Path, "/networks"):
			io.WriteString(w, `[{"Id":"n-stuck","Name":"stuck"},{"Id":"n","Name":"removed"}]`)
		case strings.HasSuffix(r.URL.Path, "/volumes"):
			io.WriteString(w, `{"Volumes":[{"Name":"v-stuck"},{"Name":"v"}]}`)
		case strings.HasSuffix(r.URL.Path, "/images/json"):
			io.WriteString(w, `[{"Id":"i-stuck","RepoTags":["stuck"]},{"Id":"i","RepoTags":["removed"]},{"Id":"theirs","RepoTags":["built-upon"]}]`)
		case strings.HasSuffix(r.URL.Path, "/images/theirs/json"):
			io.WriteString(w, `{}`)
		case strings.Contains(r.URL.Path, "/images/"):
			io.WriteString(w, `{"Comment":"made by torture"}`)
		}
	})
	got, err := remove(t.Context(), cli, "", true)
	if err == nil || strings.Count(err.Error(), "it is stuck") != 4 || !strings.Contains(err.Error(), "restart the docker engine") {
		t.Errorf("error %v, want the four stuck objects, and a remedy for the network", err)
	}
	want := Report{Containers: []string{"gone", "removed"}, Networks: []string{"removed"}, Volumes: []string{"v"}, Images: []string{"removed"}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("removed %+v, want %+v", got, want)
	}
}
