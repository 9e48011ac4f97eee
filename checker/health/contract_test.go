package health

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
)

func TestUnsyncedMessageIsNamedByItsType(t *testing.T) {
	for name, want := range map[string]string{"vote": "n1 sent the message vote to n2 while", "message": "n1 sent a message to n2 while"} {
		h, err := histories.Of(histories.Op{
			Process: histories.Named("n1"), Type: histories.Info, F: "acted-before-sync", Value: histories.Encode(histories.Unsynced{Message: name, To: "n2", Key: "term"}),
		})
		if err != nil {
			t.Fatal(err)
		}
		if found := Contract().Check(t.Context(), h).Anomalies; len(found) != 1 || !strings.Contains(found[0].Why, want) {
			t.Errorf("want %q in %v", want, found)
		}
	}
}
