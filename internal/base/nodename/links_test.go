package nodename

import (
	"fmt"
	"testing"
)

func TestBundles(t *testing.T) {
	type links = map[string][]string
	for _, c := range []struct {
		in   links
		want string
	}{
		{nil, "[]"},
		{links{"n1": nil}, "[]"},
		{links{"n10": {"n5"}, "n2": {"n5"}}, "[{[n2 n10] [n5] false}]"},
		{links{"n2": {"n5"}, "n3": {"n5"}, "n5": {"n3", "n2"}}, "[{[n2 n3] [n5] true}]"},
		{links{"n2": {"n5"}, "n3": {"n5"}, "n5": {"n2"}}, "[{[n2 n3] [n5] false} {[n5] [n2] false}]"},
	} {
		if got := fmt.Sprint(Bundles(c.in)); got != c.want {
			t.Errorf("%v: got %s, want %s", c.in, got, c.want)
		}
	}
}
