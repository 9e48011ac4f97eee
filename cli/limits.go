package cli

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/histories/store"
)

// limitFlags are the flags of addLimitFlags, as help.Group takes them.
const limitFlags = "max-record max-ratio"

// addLimitFlags adds the flags that raise the limits on histories that a command reads.
func (a *app) addLimitFlags(cmd *cobra.Command) {
	a.addRecordFlag(cmd)
	cmd.Flags().Uint32Var(&a.limits.Ratio, "max-ratio", store.RatioDefault, "largest ratio of a compressed file's content to its size, beyond 1 GB")
}

// addRecordFlag adds only --max-record, for commands that read runs without their
// histories.
func (a *app) addRecordFlag(cmd *cobra.Command) {
	cmd.Flags().Var((*sizeFlag)(&a.limits.Record), "max-record", "longest line, op or document to read")
}

// sizeFlag is a number of bytes. On the command line it is written as 64MB.
type sizeFlag int

var units = []struct {
	name  string
	bytes int
}{{"GB", 1 << 30}, {"MB", 1 << 20}, {"kB", 1 << 10}, {"", 1}}

func (s *sizeFlag) Type() string { return "size" }

func (s *sizeFlag) String() string {
	n := int(*s)
	if n == 0 {
		n = store.RecordDefault
	}
	for _, u := range units {
		if n%u.bytes == 0 {
			return strconv.Itoa(n/u.bytes) + u.name
		}
	}
	return strconv.Itoa(n)
}

func (s *sizeFlag) Set(text string) error {
	for _, u := range units {
		digits, ok := strings.CutSuffix(text, u.name)
		if !ok {
			continue
		}
		n, err := strconv.Atoi(digits)
		if err != nil || n < 1 || n > store.RecordMax/u.bytes {
			break
		}
		*s = sizeFlag(n * u.bytes)
		return nil
	}
	return fmt.Errorf("want a size from 1 to %dGB, such as 64MB", store.RecordMax>>30)
}
