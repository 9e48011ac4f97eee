package kinds

import (
	"slices"
	"testing"
)

func TestClassHasTheRangesOfItsInvocations(t *testing.T) {
	txn := func(value, sizes string) Class { return ClassOf("txn", nil, []byte(value), []byte(sizes)) }
	class := Class(nil).With(txn(`[["w",1,7]]`, "[100]")).With(txn(`[["w",1,7],["w",2,8],["w",3,9]]`, "[0,300,0]"))
	for name, c := range map[string]struct {
		other Class
		want  bool
	}{
		"in between":        {txn(`[["w",5,1],["w",6,2]]`, "[200,0]"), true},
		"a larger value":    {txn(`[["w",5,1]]`, "[301]"), false},
		"no padding":        {txn(`[["w",5,1]]`, ""), false},
		"another step":      {txn(`[["w",5,1],["r",6,null]]`, "[200]"), false},
		"another operation": {ClassOf("write", []byte("5"), []byte("1"), []byte("[200]")), false},
	} {
		if got := class.Includes(c.other); got != c.want || Class(nil).Includes(c.other) {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestPartsOfATransaction(t *testing.T) {
	value := []byte(`[["r",1,null],["r",3,null],["append",1,7],["append",2,8],["r",1,null]]`)
	if got := Parts("txn", nil, value, true); !slices.Equal(got, []string{"1", "2", "1 and 2", "1 read and written"}) {
		t.Errorf("got %q", got)
	}
}
