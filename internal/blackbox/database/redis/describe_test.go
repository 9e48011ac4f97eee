package redis

import (
	"fmt"
	"slices"
	"testing"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/histories/replica"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
)

func describe(t *testing.T, c *client, advertised string) database.Sighting {
	t.Helper()
	seen, err := c.Describe(t.Context(), advertised, true)
	must(t, err)
	return seen
}

// awaitCopy waits until the server at an address has the digest of the client's own node, and returns its description.
func awaitCopy(t *testing.T, c *client, address string) (seen database.Sighting) {
	t.Helper()
	dbserver.Await(t, "equal digests", func() error {
		own := describe(t, c, "")
		seen = describe(t, c, address)
		if seen.Digest != own.Digest || seen.Shard != own.Shard || own.Role != replica.Primary || seen.Role != replica.Replica {
			return fmt.Errorf("the primary is %+v, and its replica %+v", own, seen)
		}
		return nil
	})
	return seen
}

func TestDigestsCoverEachType(t *testing.T) {
	t.Parallel()
	primary := inspectable(t)
	s := replicaOf(t, primary)
	for workload, writes := range map[string][]string{
		"register": {"write k0 1", "write k0 2"},
		"set":      {"add k1 1", "add k1 2"},
		"queue":    {"enqueue k2 1", "enqueue k2 2"},
		"watch":    {"write k3 1", "write k3 1"},
	} {
		c := at(t, primary.URL, workload)
		digests := []string{awaitCopy(t, c, s.Address).Digest}
		for _, write := range writes {
			expect(t, c, write+" → ok …")
			digests = append(digests, awaitCopy(t, c, s.Address).Digest)
		}
		if len(distinct(digests)) != len(digests) {
			t.Errorf("%s has the digests %q, want another one after each write", workload, digests)
		}
	}
}

// A large set or hash has another order at each server.
func TestDigestsIgnoreTheOrderOfMembers(t *testing.T) {
	t.Parallel()
	primary := inspectable(t, "--set-max-intset-entries", "0", "--hash-max-ziplist-entries", "0")
	s := replicaOf(t, primary)
	c := at(t, primary.URL, "set")
	for i := range 30 {
		expect(t, c, fmt.Sprint("add k0 ", i, " → ok …"))
		primary.Admin(fmt.Sprint("HSET ", c.prefix(), "hash ", i, " v"))
	}
	c.written.Store(c.prefix()+"hash", true)
	awaitCopy(t, c, s.Address)
}

// describeCluster tests the cluster of TestCluster. c is a client of the first primary, and has written to each shard.
func describeCluster(t *testing.T, c *client, nodes [4]dbserver.Server) {
	copied, other := awaitCopy(t, c, nodes[3].Address), describe(t, c, nodes[1].Address)
	if other.Shard == copied.Shard || other.Digest == copied.Digest {
		t.Errorf("a replica is %+v, and the primary of another shard %+v", copied, other)
	}
	if !slices.Contains(other.Neighbours, nodes[3].Address) {
		t.Errorf("a node leads to %v, want also the replica %s", other.Neighbours, nodes[3].Address)
	}
}
