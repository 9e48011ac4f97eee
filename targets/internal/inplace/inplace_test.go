package inplace

import (
	"encoding/json"
	"fmt"
	"reflect"
	"testing"

	"github.com/torture-harness/torture/internal/targets/kit"
)

func TestResultsAreThoseOfPlainObjectsAndStay(t *testing.T) {
	var o Objects
	var plain kit.Objects
	var got, want []json.RawMessage
	for i := range 100 {
		c, read := kit.Change{Key: fmt.Sprint(i % 3), Value: fmt.Append(nil, i), Append: i%3 > 0}, kit.Op{F: "read", Key: "1"}
		o.Apply(c)
		plain.Apply(c)
		_, mine, _ := o.Do(read)
		_, theirs, _ := plain.Do(read)
		got, want = append(got, mine, o.Read(c.Key)), append(want, theirs, plain.Read(c.Key))
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}
