package workload

import (
	"slices"
	"strings"
	"testing"
)

// A user's workload gets the traits of its name only if it got them in 602fde86. It must not change with a later release.
func TestLaterNamesAreBuiltinOnly(t *testing.T) {
	former := strings.Fields(`register cas set eventual-set append list-append rw-register long-fork bank queue kafka kafka-txn lock counter
		unique-ids watch idempotency own etcd/compact etcd/lock broadcast calls once scan service transfers updates`)
	for name, traits := range workloads {
		if traits.BuiltinOnly == slices.Contains(former, name) {
			t.Errorf("%s has BuiltinOnly %v", name, traits.BuiltinOnly)
		}
	}
}
