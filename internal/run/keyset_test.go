package run

import (
	"strings"
	"testing"
)

func TestKeySetsAreImmutable(t *testing.T) {
	base := keySet{}.with("a").with("b").with("a").with("c")
	left := base.with("d").with("e")
	right := base.with("e").with("b").with("d")
	for want, s := range map[string]keySet{"abc": base, "abcde": left, "abced": right, "abcdef": left.with("f")} {
		if got := strings.Join(s.keys, ""); got != want {
			t.Errorf("the set has the keys %s, want %s", got, want)
		}
	}
}
