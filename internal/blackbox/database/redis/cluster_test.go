package redis

import (
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
)

// forward returns a port that leads to an address. Closing it ends its connections too.
func forward(t *testing.T, address string) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			front, err := l.Accept()
			if err != nil {
				return
			}
			defer front.Close()
			if back, err := net.Dial("tcp", address); err == nil {
				go func() { io.Copy(back, front); back.Close() }()
				go io.Copy(front, back)
			}
		}
	}()
	return l
}

// loseOwnNode cuts clients off from the second node of TestCluster. The register key is 1, and lies at the first node.
func loseOwnNode(t *testing.T, nodes [4]dbserver.Server, key string) {
	read := "read " + key
	for _, e := range []struct {
		named      int
		disposable bool
		want       string
	}{{1, false, "ok 1"}, {3, false, "ok 1"}, {4, false, "fail …"}, {1, true, "fail …"}} {
		seed := forward(t, nodes[1].Address)
		settings := config(t, nodes[1].URL)
		settings.Disposable = e.disposable
		endpoint := system.Endpoint{Address: seed.Addr().String(), Nodes: map[string]string{}, Ports: map[string]string{}}
		for i, n := range nodes {
			if endpoint.Ports[n.Address] = n.Address; i < e.named {
				endpoint.Nodes[fmt.Sprint("n", i)] = n.Address
			}
		}
		c := connectTo(t, settings, endpoint)
		fresh := func() system.Client {
			next, err := c.Connect(t.Context(), endpoint)
			must(t, err)
			t.Cleanup(func() { next.Close() })
			return next
		}
		must(t, c.Setup(t.Context(), 1))
		expect(t, c, "final-"+read+" → ok 1")
		seed.Close()
		expect(t, fresh(), read+" → "+e.want, "final-"+read+" → fail …", "leads → fail …")
		c.links[route{}].Close()
		expect(t, c, read+" → ok 1", "final-"+read+" → fail …")

		silent, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		if endpoint.Address = silent.Addr().String(); e.named == 3 {
			expect(t, fresh(), read+" → ok 1")
		}
		silent.Close()
	}
}

func TestClusterOfOneBehindAForward(t *testing.T) {
	short.Skip(t, "a cluster")
	t.Parallel()
	_, bus, _ := strings.Cut(dbserver.FreeAddress(t), ":")
	other := dbserver.Redis(t, dbserver.Options{})
	other.Admin("SET torture_1:{k0} foreign")
	_, port, _ := strings.Cut(other.Address, ":")
	s := dbserver.Redis(t, dbserver.Options{Args: []string{"--cluster-enabled", "yes", "--cluster-port", bus, "--cluster-announce-port", port}})
	s.Admin("CLUSTER ADDSLOTSRANGE 0 16383")
	awaitOutput(t, s, "CLUSTER INFO", "cluster_state:ok")
	c := at(t, s.URL, "register")
	must(t, c.Setup(t.Context(), 1))
	expect(t, c, "write k0 1 → ok 1")
	must(t, c.Remove(t.Context()))
	if got := s.Admin("DBSIZE") + " " + other.Admin("DBSIZE"); got != "(integer) 0 (integer) 1" {
		t.Errorf("the node and the server at its advertised port have %s keys, want 0 and 1", got)
	}
}

func TestConsecutiveKeysReachEachShard(t *testing.T) {
	for shards := 1; shards <= 64; shards++ {
		for layout, shardOf := range map[string]func(slot uint16) int{
			"equal": func(slot uint16) int { return int(slot) * shards / slotCount },
			"the last has taken a part of each": func(slot uint16) int {
				position := int(slot) * (shards - 1)
				if position%slotCount < slotCount/shards {
					return shards - 1
				}
				return position / slotCount
			},
		} {
			spread := spreadOver(func(slot uint16) string { return fmt.Sprint(shardOf(slot)) })
			if layout == "equal" && spread > 2*shards+shards/4 {
				t.Errorf("%d equal shards need %d keys", shards, spread)
			}
			for _, firstKey := range []int{0, 980, 10000000e6, 54321987e6 + 35, 97591256e6} {
				reached := map[int]bool{}
				for i := range spread {
					r, err := plan("torture_1:", "set", histories.Op{F: "read", Key: histories.Encode(fmt.Sprint("k", firstKey+i))})
					must(t, err)
					reached[shardOf(slotOf(r.keys[0]))] = true
				}
				if len(reached) != shards && spread < spreadMax {
					t.Errorf("%s: %d keys from k%d on reach %d of %d shards", layout, spread, firstKey, len(reached), shards)
				}
			}
		}
	}
}
