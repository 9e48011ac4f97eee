package realsystem

import (
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/system"
)

func TestReplicas(t *testing.T) {
	// A node is ROLE:IMAGE, followed by ! if it is internal, or by - if it has no data directory.
	for nodes, want := range map[string]string{
		"a:etcd b:etcd c:etcd proxy:etcd-":                "[[n1 n2 n3]]",
		"broker:k broker:k broker:k meta:k meta:k meta:k": "[[n1 n2 n3] [n4 n5 n6]]",
		"primary:r replica:r replica:r s1:r! s2:r! s3:r!": "[[n1 n2 n3] [n4 n5 n6]]",
		"db:pg db:pg cache:redis":                         "[[n1 n2] [n3]]",
	} {
		var s system.System
		for i, word := range strings.Fields(nodes) {
			role, image, _ := strings.Cut(strings.TrimRight(word, "!-"), ":")
			n := system.Node{Name: fmt.Sprint("n", i+1), Role: role, Image: system.Image{Ref: image}, Internal: strings.HasSuffix(word, "!")}
			if !strings.HasSuffix(word, "-") {
				n.Data = []string{"/data"}
			}
			s.Nodes = append(s.Nodes, n)
		}
		if got := fmt.Sprint(Replicas(s)); got != want {
			t.Errorf("%s: %s, want %s", nodes, got, want)
		}
	}
}
