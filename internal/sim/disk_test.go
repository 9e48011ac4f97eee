package sim

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/node"
)

// The disk keeps its content and decoded values across crashes. A node must nevertheless read what
// the journal says.
func TestDiskAgreesWithItsJournal(t *testing.T) {
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		var d disk
		for step := range 200 {
			switch key := fmt.Sprintf("%c/%d", 'a'+r.IntN(2), r.IntN(10)); r.IntN(10) {
			case 0:
				d.sync()
			case 1:
				keep := r.IntN(d.batches + 1)
				d.takeBack(func(c change) bool { return c.batch >= keep })
				d.sync()
			case 2:
				d.mark()
				d.Read(marker)
				d.unmark()
			case 3:
				d.write([]node.Change{node.Del(key)})
			case 4:
				d.sync()
				d.compact()
				d.sync()
			case 5, 6:
				prefix, data := key[:2*r.IntN(2)], map[string]int{}
				for _, c := range d.journal {
					if delete(data, c.Key); c.Kind == node.PutChange && strings.HasPrefix(c.Key, prefix) {
						var v int
						if err := node.Unmarshal(c.Value, &v); err != nil {
							t.Fatal(err)
						}
						data[c.Key] = v
					}
				}
				keys := slices.Sorted(maps.Keys(data))
				var want []int
				for _, key := range keys {
					want = append(want, data[key])
				}
				listed, kept, unchanged := d.Decoded(prefix)
				got, _ := (*kept).([]int)
				got = got[:unchanged]
				for _, key := range listed[unchanged:] {
					got = append(got, 0)
					node.NewEnv(node.Host{Disk: &d}).Read(key, &got[len(got)-1])
				}
				*kept = got
				if !slices.Equal(got, want) || !slices.Equal(d.Keys(prefix), keys) {
					t.Fatalf("seed %d, step %d: %q are %v, want %q as %v", seed, step, d.Keys(prefix), got, keys, want)
				}
			default:
				d.write([]node.Change{{Key: key, Value: node.Marshal(step)}})
			}
		}
	}
}
