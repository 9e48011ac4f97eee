package share

import (
	"errors"
	"io/fs"
	"testing"

	"github.com/torture-harness/torture/histories/store"
)

// The first record has vanished since the search of the store.
func TestUnreadableRecordSparesTheOthers(t *testing.T) {
	c := copier{from: store.Dir(t.TempDir()), to: store.Dir(t.TempDir()), records: map[string][]string{".": {"gone.json", "there.json"}}}
	if err := c.from.SaveFile("there.json", []byte("{}")); err != nil {
		t.Fatal(err)
	}
	if err := c.addHunt(".", nil); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v, want the error of the first record", err)
	}
	if copied, err := readFile(c.to, "there.json"); string(copied) != "{}" {
		t.Errorf("the copy of the second record has %q: %v", copied, err)
	}
}
