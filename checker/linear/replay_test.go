package linear

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
)

func TestReplayAgreesWithStep(t *testing.T) {
	for _, o := range objectSpecs() {
		switch name, _, _ := strings.Cut(o.name, "/"); name {
		case "queue":
			compareReplay(t, Queue(), o)
		case "unordered-queue":
			compareReplay(t, UnorderedQueue(), o)
		case "stack":
			compareReplay(t, Stack(), o)
		case "set":
			compareReplay(t, Set(), o)
		}
	}
	if replaySet("1\n2\n")(SetCall{f: "read", value: "1\n1\n"}) {
		t.Error("a read may return one element twice in place of another")
	}
}

// compareReplay verifies the order of invocations, which is often wrong, in both ways.
func compareReplay[C any](t *testing.T, m Model[string, C], o objectSpec) {
	if o.init != nil {
		m, _ = m.withInit(json.RawMessage(jsonOf(o.init)))
	}
	plain := m
	plain.replay = nil
	checkertest.Sample(t, 1000, func(t *testing.T, r *rand.Rand) {
		calls := o.serial(r, 2+r.IntN(10))
		o.spoil(r, calls)
		h, _ := o.history(t, r, calls)
		_, parts, err := m.split(h)
		if err != nil {
			t.Fatal(err)
		}
		part := slices.Concat(parts...)
		slices.SortFunc(part, func(a, b span[C]) int { return a.begin - b.begin })
		order := sortedBy(len(part), func(i int) (int, bool) { return i, true })
		if got, want := m.verify(part, order), plain.verify(part, order); (got == nil) != (want == nil) {
			t.Errorf("%s: %v, but by Step %v%s", o.name, got, want, checkertest.Show(h))
		}
	})
}
