package largevalues

import (
	"encoding/json"
	"testing"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/system/padding"
)

func withSizes(f, value, sizes string) gen.Op {
	return gen.Op{F: f, Value: []byte(value), Ext: map[string]json.RawMessage{variant.SizesField: []byte(sizes)}}
}

func TestSizesAreMixedAndBounded(t *testing.T) {
	ctx := gen.NewContext(1, []string{"n1"}, 1, nil, nil)
	for rate, seconds := range map[int]int{50: 20, 1000: 20, 100: 200} {
		g := Sized(gen.Count("write", 1), 1, float64(rate), time.Duration(seconds)*time.Second)
		total, least, most := 0, padding.SizeMax, 0
		for range rate * seconds {
			op, rest, _ := gen.Ask(g, ctx)
			n := len(new(padding.Ledger).Pad(*op))
			g, total, least, most = rest, total+n, min(least, n), max(most, n)
		}
		if total < bytesPerRun/3 || total > bytesPerRun*5/4 || least >= padding.SizeMin || most < padding.SizeMax {
			t.Errorf("%d/s for %d s: %d bytes, in values of %d to %d", rate, seconds, total, least, most)
		}
	}
}
