package cluster

import (
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/internal/histories/logmark"
)

func TestOnlyLinesUnderAFailingDiskAreExcused(t *testing.T) {
	var file strings.Builder
	failing, patterns := false, []*regexp.Regexp{regexp.MustCompile(`^FATAL`), regexp.MustCompile(`error$`)}
	l := &excusingLog{WriteCloser: struct {
		io.Writer
		io.Closer
	}{Writer: &file}, patterns: patterns, mark: func() string { return map[bool]string{true: logmark.FailingDisk}[failing] }}
	for _, chunk := range []string{"FATAL before\n", "FA", "TAL during\r\nwell\nI/O error\n", "FATAL after\n"} {
		failing = !strings.Contains(chunk, "before") && !strings.Contains(chunk, "after")
		if n, err := l.Write([]byte(chunk)); n != len(chunk) || err != nil {
			t.Fatal(n, err)
		}
	}
	found, matched, err := health.MatchLogs("n1", strings.NewReader(file.String()), patterns)
	if err != nil || matched != 2 || !strings.HasSuffix(found[1].Why, "line 5 of its log: FATAL after") || !strings.Contains(file.String(), "\nwell\n") {
		t.Errorf("%d lines of %q are fatal: %v, %v", matched, file.String(), found, err)
	}
}
