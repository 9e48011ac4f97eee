package sim

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/unruly"
	"github.com/torture-harness/torture/node"
)

// Messages that grow without bound end a world as messages without number do: nodes that
// repeat all that they were ever told send 60 messages a second, each three times as long
// as the one before.
func TestSwellingMessagesAreAStorm(t *testing.T) {
	const most = 1000
	b := cluster(t, 1, 3, func(c *Config) {
		c.New = func(string) node.Node { return unruly.New(node.Options{Bug: "swells"}) }
		c.Messages, c.MessagesMax = unruly.Messages, most
	})
	b.run(1300 * time.Millisecond)
	ends := b.records("world", histories.StormRecord)
	if len(ends) != 1 {
		t.Fatalf("the world records %d storms, want 1", len(ends))
	}
	var storm histories.Storm
	if err := json.Unmarshal([]byte(ends[0]), &storm); err != nil {
		t.Fatal(err)
	}
	if storm.Messages >= most/10 || storm.Bytes < most*longMax/2 || !strings.HasSuffix(storm.Most, "'s hello") {
		t.Errorf("the storm is %+v: want few messages of many bytes, most of them hellos", storm)
	}
}
