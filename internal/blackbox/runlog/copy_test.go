package runlog

import (
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories/store"
)

func TestCopyKeepsTimes(t *testing.T) {
	from, to := store.Dir(t.TempDir()), store.Dir(t.TempDir())
	for name, text := range map[string]string{"log": "a long word\r\nsecond\nthird long", "log.times": "0 10\n13 20\n16 30\n"} {
		if err := appendTo(from, "n1", name, text); err != nil {
			t.Fatal(err)
		}
	}
	if err := Copy(from, to, "n1", store.NodeLogName, strings.NewReplacer("long", "*").Replace); err != nil {
		t.Fatal(err)
	}
	if got, _ := Around(to, "n1", 0, Limit); !slices.Equal(got, []Line{{10, "a * word"}, {20, "second"}, {30, "third *"}}) {
		t.Errorf("got %v", got)
	}
}
