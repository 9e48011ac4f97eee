package health

import (
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// No node answers during a partition. Exactly those are reported that must serve under it.
func TestPartialPartitions(t *testing.T) {
	const (
		deaf    = `{"n1":["n2","n3","n4","n5"]}`
		twoDeaf = `{"n1":["n3","n4","n5"],"n2":["n3","n4","n5"]}`
		twoMute = `{"n3":["n1","n2"],"n4":["n1","n2"],"n5":["n1","n2"]}`
		bridge  = `{"n1":["n4","n5"],"n2":["n4","n5"],"n4":["n1","n2"],"n5":["n1","n2"]}`
		star    = `{"n1":["n2","n4","n5"],"n2":["n4","n5"],"n4":["n5"]}` // only n3 reaches others
	)
	nodes := []string{"n1", "n2", "n3", "n4", "n5"}
	for _, c := range []struct {
		partial, monitor, drop string
		seconds                int
		want                   string
	}{
		{"", "", deaf, 14, ""},
		{"direct", "", star, 14, "n3"},
		{"direct", "", bridge, 14, "n1 n2 n3 n4 n5"},
		{"deaf", "", deaf, 14, "n2 n3 n4 n5"},
		{"deaf", "", twoMute, 14, "n3 n4 n5"},
		{"deaf", "", twoDeaf, 14, ""},
		{"deaf", "", bridge, 14, ""},
		{"elected", "", twoDeaf, 14, "n3 n4 n5"},
		{"elected", "", twoDeaf, 10, ""}, // the majority has 6 s from the cut on, although its group stays the same
		{"elected", "", bridge, 14, "n3"},
		{"elected", "", star, 14, ""},
		{"appointed", "n5", deaf, 14, "n2 n3 n4 n5"},
		{"appointed", "n1", deaf, 14, ""},
		{"appointed", "n5", bridge, 14, "n3 n4 n5"},
		{"appointed", "n3", bridge, 14, ""},
	} {
		var ops []histories.Op
		now := histories.Time(0)
		requests := func(seconds int, outcome histories.Type) {
			for range seconds {
				first := len(ops)
				for _, typ := range []histories.Type{histories.Invoke, outcome} {
					if typ == histories.Info {
						now = now.Add(time.Second)
					}
					for i, n := range nodes {
						ops = append(ops, histories.Op{Time: now, Process: histories.Process(first + i), Type: typ, F: "read", Node: n})
					}
				}
			}
		}
		now = now.Add(time.Minute)
		requests(5, histories.OK)
		for _, typ := range []histories.Type{histories.Invoke, histories.OK} {
			value := `{"id":"cut","kind":"partition","params":{"drop":` + c.drop + `}}`
			ops = append(ops, histories.Op{Time: now, Process: histories.Named("nemesis/partition"), Type: typ, F: histories.Inject, Value: []byte(value)})
		}
		requests(c.seconds, histories.Info)

		s := Service{Doc: "reads", Needs: map[string]string{"voter+monitor": "majority"}, Partial: c.partial, Settles: 4 * time.Second}
		o := AvailabilityOptions{Nodes: map[string]string{}, Services: []Service{s}}
		for _, n := range nodes {
			o.Nodes[n] = "voter"
		}
		if c.monitor != "" {
			o.Nodes[c.monitor], s.Needs["monitor"] = "monitor", "all"
		}
		h := checkertest.History(t, ops)
		var blamed []string
		for _, a := range Availability(o).Check(t.Context(), h).Anomalies {
			blamed = append(blamed, h.Node(a.Ops[0]))
		}
		if got := strings.Join(blamed, " "); got != c.want {
			t.Errorf("%+v: reported %q", c, got)
		}
	}
}
