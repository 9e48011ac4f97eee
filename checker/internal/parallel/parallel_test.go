package parallel

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	_ "github.com/torture-harness/torture/checker/internal/checkertest" // defines the flag -rounds
)

func TestEach(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for _, processors := range []int{1, 4} {
		runtime.GOMAXPROCS(processors)
		calls := make([]int, 100)
		Each(len(calls), func(_ *int, i int) { calls[i]++ })
		if slices.Min(calls) != 1 || slices.Max(calls) != 1 {
			t.Errorf("%d processors: calls %v", processors, calls)
		}
		func() {
			defer func() {
				if p := recover(); !strings.Contains(fmt.Sprint(p), "job 7") {
					t.Errorf("%d processors: recovered %v", processors, p)
				}
			}()
			Each(10, func(_ *int, i int) {
				if i == 7 {
					panic("job 7")
				}
			})
		}()
	}
}
