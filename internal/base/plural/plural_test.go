package plural

import "testing"

func TestNumber(t *testing.T) {
	for n, want := range map[int]string{12: "12", 1000: "1,000", 1234567: "1,234,567", -123456: "-123,456"} {
		if got := Number(n); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
