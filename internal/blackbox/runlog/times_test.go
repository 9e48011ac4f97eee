package runlog

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories/store"
)

// Each line keeps its time, also after the log has lost its middle.
func TestLinesKeepTheirTimes(t *testing.T) {
	dir, zero := store.Dir(t.TempDir()), time.Unix(1000, 0)
	logs := New(dir, nil)
	logs.limit = 4000
	w, err := logs.Open("n1", store.NodeLogName)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	l := w.(*writer).log
	for i := range 1000 {
		fmt.Fprintf(w, "line %d\n", i)
		l.arrivals[len(l.arrivals)-1].at = zero.Add(time.Duration(i))
	}
	if err := logs.SaveTimes(zero); err != nil {
		t.Fatal(err)
	}
	all, whole := Around(dir, "n1", 0, Limit)
	if !whole || all[0].Text != "line 0" || all[len(all)-1].Text != "line 999" || len(all) > 500 {
		t.Fatalf("%d lines, from %v to %v", len(all), all[0], all[len(all)-1])
	}
	near, whole := Around(dir, "n1", 950, 40)
	if whole || len(near) < 6 || near[0].Time >= 950 || near[len(near)-1].Time <= 950 {
		t.Errorf("around 950: %v", near)
	}
	for _, line := range append(all, near...) {
		if isNote := strings.Contains(line.Text, "torture"); !isNote && line.Text != fmt.Sprint("line ", int64(line.Time)) {
			t.Errorf("%q at %d", line.Text, line.Time)
		}
	}
}
