package spec

import (
	"slices"
	"testing"
)

func TestEachRowHasItsOwnField(t *testing.T) {
	var s Spec
	owners := map[any]string{}
	for _, f := range table {
		if other, taken := owners[f.field(&s)]; taken {
			t.Errorf("--%s and --%s set the same field", other, f.Name)
		}
		owners[f.field(&s)] = f.Name
	}
}

func TestListsNameRowsOfTheTable(t *testing.T) {
	for _, name := range slices.Concat(trailing, Form{Command: Run}.MainFlags(), Form{Command: Hunt}.MainFlags()) {
		if !slices.ContainsFunc(table, named(name)) {
			t.Errorf("the table lacks --%s", name)
		}
	}
}
