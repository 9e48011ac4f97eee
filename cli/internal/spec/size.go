package spec

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/histories/store"
)

// Size is a number of bytes. On the command line it is written as 64MB.
type Size int

var units = []struct {
	name  string
	bytes int
}{{"GB", 1 << 30}, {"MB", 1 << 20}, {"kB", 1 << 10}, {"", 1}}

func (s *Size) Type() string { return "size" }

func (s *Size) String() string {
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

func (s *Size) Set(text string) error {
	for _, u := range units {
		digits, ok := strings.CutSuffix(text, u.name)
		if !ok {
			continue
		}
		n, err := strconv.Atoi(digits)
		if err != nil || n < 1 || n > store.RecordMax/u.bytes {
			break
		}
		*s = Size(n * u.bytes)
		return nil
	}
	return fmt.Errorf("want a size from 1 to %dGB, such as 64MB", store.RecordMax>>30)
}
