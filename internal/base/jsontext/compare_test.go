package jsontext

import (
	"cmp"
	"strings"
	"testing"
)

func TestOrderOfNumbers(t *testing.T) {
	ascending := strings.Fields(`-20 -3 -2.5 0 0.5 1 9 9.5 10 19 90 1e2 101 15000000000000000000.0000000001 15000000000000000000.0000000002
		15000000000000000001 15000000000000000002 100000000000000000000`)
	for i, a := range ascending {
		for j, b := range ascending {
			if got := CompareNumbers([]byte(a), []byte(b)); got != cmp.Compare(i, j) || !IsNumber([]byte(a)) {
				t.Errorf("%s against %s: %d", a, b, got)
			}
		}
	}
	if huge, one := []byte("1e99999999999"), []byte("1"); CompareNumbers(huge, one) != 1 || CompareNumbers(one, huge) != -1 {
		t.Errorf("%s is not greater than 1", huge)
	}
	for _, text := range []string{"", "-", "01", "1a", "1 ", "1:", "1/", "a", "true", "[1]", `"1"`} {
		if IsNumber([]byte(text)) {
			t.Errorf("%q is a number", text)
		}
	}
}
