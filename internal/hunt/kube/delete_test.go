package kube

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

const huntName = "torture-kv-abc123"

// An apiServer has the Job and the Secret of one hunt, and answers what kubectl needs to delete them.
type apiServer struct {
	ignores bool // it confirms deletions, but keeps the objects
	lingers bool // a deleted object is there for one more read, as with a finalizer
	hides   bool // the user may not read Secrets

	mu      sync.Mutex
	objects map[string]map[string]any // the metadata, by kind
}

func (s *apiServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	type value = map[string]any
	s.mu.Lock()
	defer s.mu.Unlock()
	resources := func(version string, kinds ...string) value {
		var all []value
		for _, kind := range kinds {
			all = append(all, value{"name": strings.ToLower(kind) + "s", "singularName": strings.ToLower(kind), "kind": kind, "namespaced": true, "verbs": []string{"get", "list", "delete"}})
		}
		return value{"kind": "APIResourceList", "groupVersion": version, "resources": all}
	}
	read := func(version, kind string) (found []value) {
		if metadata := s.objects[kind]; metadata != nil {
			if found = []value{{"apiVersion": version, "kind": kind, "metadata": metadata}}; metadata["deletionTimestamp"] != nil {
				delete(s.objects, kind)
			}
		}
		return found
	}
	remove := func(kind string) value {
		if s.lingers {
			s.objects[kind]["deletionTimestamp"] = "2020-01-01T00:00:00Z"
		} else if !s.ignores {
			delete(s.objects, kind)
		}
		return value{"apiVersion": "v1", "kind": "Status", "status": "Success"}
	}
	var answer value
	status := http.StatusNotFound
	switch batch := (value{"groupVersion": "batch/v1", "version": "v1"}); r.Method + " " + strings.Replace(r.URL.Path, "/namespaces/default", "", 1) {
	case "GET /version":
		answer = value{"major": "1", "minor": "33", "gitVersion": "v1.33.0"}
	case "GET /api":
		answer = value{"kind": "APIVersions", "versions": []string{"v1"}}
	case "GET /apis":
		answer = value{"kind": "APIGroupList", "groups": []value{{"name": "batch", "versions": []value{batch}, "preferredVersion": batch}}}
	case "GET /api/v1":
		answer = resources("v1", "Pod", "Secret")
	case "GET /apis/batch/v1":
		answer = resources("batch/v1", "Job")
	case "POST /apis/authorization.k8s.io/v1/selfsubjectaccessreviews":
		answer = value{"apiVersion": "authorization.k8s.io/v1", "kind": "SelfSubjectAccessReview", "status": value{"allowed": !s.hides}}
	case "GET /api/v1/pods":
		answer = value{"apiVersion": "v1", "kind": "PodList", "items": []value{}}
	case "GET /apis/batch/v1/jobs":
		answer = value{"apiVersion": "batch/v1", "kind": "JobList", "items": append([]value{}, read("batch/v1", "Job")...)}
	case "GET /api/v1/secrets/" + huntName:
		if s.hides {
			status = http.StatusForbidden
		} else if found := read("v1", "Secret"); found != nil {
			answer = found[0]
		}
	case "DELETE /apis/batch/v1/jobs/" + huntName:
		answer = remove("Job")
	case "DELETE /api/v1/secrets/" + huntName:
		answer = remove("Secret")
	}
	_, _ = io.Copy(io.Discard, r.Body)
	if w.Header().Set("Content-Type", "application/json"); answer == nil {
		w.WriteHeader(status)
	} else {
		_ = json.NewEncoder(w).Encode(answer)
	}
}

// connectTo returns the cluster of s, for a user whose kuberc makes kubectl ask before each deletion.
func connectTo(t *testing.T, s *apiServer) *Cluster {
	s.objects = map[string]map[string]any{}
	for _, kind := range []string{"Job", "Secret"} {
		s.objects[kind] = map[string]any{"name": huntName, "namespace": "default"}
	}
	server, home := httptest.NewServer(s), t.TempDir()
	t.Cleanup(server.Close)
	if err := os.Mkdir(filepath.Join(home, ".kube"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{
		"config": fmt.Sprintf("apiVersion: v1\nkind: Config\ncurrent-context: c\nclusters: [{name: c, cluster: {server: %q}}]\ncontexts: [{name: c, context: {cluster: c}}]", server.URL),
		"kuberc": "apiVersion: kubectl.config.k8s.io/v1alpha1\nkind: Preference\noverrides: [{command: delete, flags: [{name: interactive, default: 'true'}]}]",
	} {
		if err := os.WriteFile(filepath.Join(home, ".kube", name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("HOME", home)
	t.Setenv("KUBECONFIG", filepath.Join(home, ".kube", "config"))
	t.Setenv("KUBERC", "")
	t.Setenv("KUBECTL_KUBERC", "true") // for kubectl 1.33; later ones read the file by default
	c, err := Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestDeletions(t *testing.T) {
	if _, err := exec.LookPath("kubectl"); err != nil || testing.Short() {
		t.Skip("it needs kubectl, and no -short")
	}
	for name, s := range map[string]*apiServer{"plain": {}, "finalizers": {lingers: true}, "unreadable Secret": {hides: true}, "ignored": {ignores: true}} {
		t.Run(name, func(t *testing.T) {
			c, h := connectTo(t, s), Hunt{Name: huntName, HasSecret: true}
			for kind, err := range map[string]error{"Secret": c.RemoveSecret(t.Context(), h), "Job": c.Remove(t.Context(), h)} {
				if s.ignores && !strings.Contains(fmt.Sprint(err), "the "+kind+" "+huntName+" is still in") {
					t.Errorf("the %s stays, and the error is %v", kind, err)
				} else if !s.ignores && (err != nil || s.objects[kind] != nil) {
					t.Errorf("the server has the %s %v, and the error is %v", kind, s.objects[kind], err)
				}
			}
		})
	}
}
