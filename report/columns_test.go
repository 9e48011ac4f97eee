package report

import (
	"fmt"
	"strings"
	"testing"
)

func TestKeysOfTransactionsAreLimited(t *testing.T) {
	c, long := newColumns(pageValue), strings.Repeat("k", keysSize/10)
	for i := range 13 {
		c.add(event{keys: fmt.Sprint(long, i)})
	}
	if c.keysCut != 3 || len(c.keys.numbers) != 10 {
		t.Errorf("%d transactions have their keys, and %d lack them", len(c.keys.numbers), c.keysCut)
	}
}
