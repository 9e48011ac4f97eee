package docker

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/nemesis"
)

// If the Docker engine uses SELinux, Doctor names it as a possible cause of failures.
func TestDoctorNamesSELinux(t *testing.T) {
	for options, want := range map[string]bool{
		`["name=apparmor","name=seccomp,profile=default"]`: false,
		`["name=seccomp,profile=default","name=selinux"]`:  true,
	} {
		w := fakeWorld(t, func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, `{"SecurityOptions":`+options+`}`)
		}, nil)
		selinux, err := enforcesSELinux(t.Context(), w.cluster.Engine)
		if err != nil {
			t.Fatal(err)
		}
		found := w.capabilities(abilities{agent: map[string]string{agent.AbleFilter: "permission denied"}, selinux: selinux})
		for _, c := range found {
			named := strings.Contains(c.Reason, "SELinux")
			if filters := needs[c.Kind] == agent.AbleFilter; c.OK == filters || named != (filters && want) {
				t.Errorf("%s: %+v, want SELinux named: %v", options, c, filters && want)
			}
		}
		if !slices.ContainsFunc(found, func(c Capability) bool { return c.Kind == nemesis.Partition }) {
			t.Errorf("%s: partitions are missing", options)
		}
	}
}
