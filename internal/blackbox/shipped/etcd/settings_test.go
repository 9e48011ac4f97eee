package etcd

import (
	"slices"
	"testing"

	"github.com/torture-harness/torture/node"
)

func TestSettingHasOneVariable(t *testing.T) {
	for release, want := range map[string]string{"3.5.0": "ETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT=10", "3.7.4": "ETCD_COMPACTION_BATCH_LIMIT=10"} {
		flags := Target.Defaults()
		flags["release"], flags["compaction-batch"] = release, "10"
		if got := environment(node.Options{Flags: flags}); !slices.Equal(got, []string{want}) {
			t.Errorf("%s: got %v, want %s", release, got, want)
		}
	}
}
