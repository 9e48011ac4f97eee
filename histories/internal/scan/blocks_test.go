package scan

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

// counter is a Parser that takes all whole lines, and panics at an exclamation mark.
type counter struct {
	lines int
	total *int
}

func (c *counter) Parse(text []byte) int {
	if bytes.Contains(text, []byte("!")) {
		panic("a defect")
	}
	c.lines = bytes.Count(text, []byte("\n"))
	return bytes.LastIndexByte(text, '\n') + 1
}

func (c *counter) Commit(int) (int, error) {
	*c.total += c.lines
	return 0, nil
}

func count(text string) (ahead, inOrder int, err error) {
	defer func(size int) { Buffer = size }(Buffer)
	Buffer = 100
	_, err = EachLine(strings.NewReader(text), "f", 1000, func() Parser { return &counter{total: &ahead} }, func(int, []byte) error {
		inOrder++
		return nil
	})
	return ahead, inOrder, err
}

func TestParsersTakeAllButTheFirstBlock(t *testing.T) {
	if ahead, inOrder, err := count(strings.Repeat("{23456789\n", 1000)); err != nil || ahead != 991 || inOrder != 9 {
		t.Errorf("%d lines parsed ahead, %d in order, %v", ahead, inOrder, err)
	}
}

func TestPanicReachesTheCaller(t *testing.T) {
	defer func() {
		if p := recover(); !strings.Contains(fmt.Sprint(p), "a defect") {
			t.Errorf("recovered %v", p)
		}
	}()
	_, _, _ = count(strings.Repeat("line\n", 1000) + "!\n")
}
