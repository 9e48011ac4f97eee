package docker

import (
	"testing"
)

func TestEachKindHasAFamily(t *testing.T) {
	w := fakeWorld(t, nil, nil)
	for _, k := range allKinds {
		if w.families[k] == nil {
			t.Errorf("addFamilies in docker/family.go lacks %s", k)
		}
	}
}
