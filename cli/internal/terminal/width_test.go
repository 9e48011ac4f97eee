package terminal

import "testing"

// A line is cut to the columns that it takes, not to its bytes or characters.
func TestFit(t *testing.T) {
	for _, test := range []struct {
		line  string
		width int
		want  string
	}{
		{"5 of 5 seeds", 0, "5 of 5 seeds"},
		{"5 of 5 seeds", 13, "5 of 5 seeds"},
		{"5 of 5 seeds", 12, "5 of 5 see…"},
		{"5 of 5 seeds", 1, "…"},
		{"größe", 6, "größe"},
		{"分区分区", 9, "分区分区"},
		{"分区分区", 8, "分区分…"},
		{"分区分区", 7, "分区…"},
		{"e\u0301e\u0301e\u0301", 4, "e\u0301e\u0301e\u0301"},
		{"✅✅✅", 6, "✅✅…"},
		{"", 5, ""},
	} {
		if got := fit(test.line, test.width); got != test.want {
			t.Errorf("%q in %d columns: %q, want %q", test.line, test.width, got, test.want)
		}
	}
}
