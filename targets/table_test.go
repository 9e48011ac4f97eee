package targets_test

import (
	"encoding/json"
	"math"
	"reflect"
	"testing"

	"github.com/torture-harness/torture/targets"
)

var (
	cost  = targets.Column{Name: "cost"}
	other = targets.Column{Name: "other"}
	table = targets.Table{Against: "nodes", At: []string{"1", "2", "4"}, Columns: []string{"other", "cost"}, Rows: [][]targets.Figure{{5, 3}, {5, 5}, {4.9, 9}}}
)

func TestLine(t *testing.T) {
	if got, want := table.Line(cost), (targets.Line{Slope: 2, Start: 1, Fit: 1}); math.Abs(got.Slope-2)+math.Abs(got.Start-1)+math.Abs(got.Fit-1) > 1e-9 {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if l := table.Line(other); l.Fit > 0.99 || l.Slope >= 0 {
		t.Errorf("got %+v, want one that falls and does not fit", l)
	}
}

func TestGrows(t *testing.T) {
	for _, test := range []struct {
		column      targets.Column
		least, most float64
		want        targets.Finding
	}{
		{cost, 0.7, 0.9, targets.Finding{Holds: true, Says: "from 1 to 4 nodes (×4), cost go from 3 to 9 (×3)"}},
		{cost, 0.9, 1.1, targets.Finding{Holds: false, Says: "from 1 to 4 nodes (×4), cost go from 3 to 9 (×3)"}},
		{other, -0.1, 0.1, targets.Finding{Holds: true, Says: "from 1 to 4 nodes (×4), other go from 5 to 4.9 (×0.98)"}},
	} {
		if got := targets.Grows(test.column, test.least, test.most)(table); got != test.want {
			t.Errorf("%s: got %+v, want %+v", test.column.Name, got, test.want)
		}
	}
}

// A figure survives JSON. An unknown one becomes null.
func TestFigure(t *testing.T) {
	for _, test := range []struct {
		f          targets.Figure
		text, json string
	}{
		{0, "0", "0"}, {12, "12", "12"}, {1.23456, "1.23", "1.23456"}, {123456.7, "123457", "123456.7"}, {0.00012345, "0.000123", "0.00012345"},
		{targets.Figure(math.NaN()), "–", "null"}, {targets.Figure(math.Inf(1)), "–", "null"},
	} {
		b, err := json.Marshal(test.f)
		if err != nil || string(b) != test.json || test.f.String() != test.text {
			t.Errorf("%v is %s in JSON, %v; want %s and %s", test.f, b, err, test.text, test.json)
		}
		var back targets.Figure
		if err := json.Unmarshal(b, &back); err != nil || back.Known() != test.f.Known() || back.Known() && !reflect.DeepEqual(back, test.f) {
			t.Errorf("%s is read as %v, %v", b, back, err)
		}
	}
}

// The units in the titles of columns follow their numbers.
func TestGrowsWithUnits(t *testing.T) {
	table := targets.Table{Against: "outage, s", At: []string{"2", "8"}, Columns: []string{"write, ms"}, Rows: [][]targets.Figure{{3}, {6}}}
	const want = "from 2 to 8 s of outage (×4), “write” goes from 3 to 6 ms (×2)"
	if got := targets.Grows(targets.Column{Name: "write, ms"}, 0, 1)(table).Says; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
