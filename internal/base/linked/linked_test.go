package linked

import (
	"slices"
	"testing"
)

func TestListsShareTheirBeginning(t *testing.T) {
	var none List[int]
	one := none.With(1)
	a, b := one.With(2), one.With(3)
	if !none.Empty() || one.Empty() || !slices.Equal(a.Items(), []int{1, 2}) || !slices.Equal(b.Items(), []int{1, 3}) {
		t.Error(none.Items(), one.Items(), a.Items(), b.Items())
	}
}
