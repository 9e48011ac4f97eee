package runlog

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories/store"
)

func open(t *testing.T, logs *Logs) io.WriteCloser {
	t.Helper()
	w, err := logs.Open("n1", store.NodeLogName)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { w.Close() })
	return w
}

func content(t *testing.T, dir store.Dir) string {
	t.Helper()
	b, err := os.ReadFile(dir.NodePath("n1", store.NodeLogName))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// Successive and concurrent writers share the limit. The log keeps its first and last lines, and
// those that show a defect. It says how much is missing.
func TestLogLosesItsMiddle(t *testing.T) {
	dir := store.Dir(t.TempDir())
	logs := New(dir, []*regexp.Regexp{regexp.MustCompile(`panic: `)})
	logs.limit = 4000
	var all strings.Builder
	steady := open(t, logs)
	for i := range 3000 {
		line := fmt.Sprintf("line %d\n", i)
		if i == 1000 {
			line = "panic: boom\n"
		}
		w := steady
		if i%7 == 0 {
			w = open(t, logs)
		}
		if _, err := io.WriteString(io.MultiWriter(w, &all), line); err != nil {
			t.Fatal(err)
		}
		if i%7 == 0 {
			w.Close()
		}
		if got := content(t, dir); len(got) > logs.limit || all.Len() <= logs.limit && got != all.String() {
			t.Fatalf("after %d bytes the log has %d", all.Len(), len(got))
		}
	}
	parts := regexp.MustCompile(`(?s)^(.*\n)\[torture omitted (\d+) bytes.*?\]\npanic: boom\n\[torture kept.*?\]\n(line.*)$`).FindStringSubmatch(content(t, dir))
	if parts == nil {
		t.Fatalf("the log is\n%s", content(t, dir))
	}
	head, tail := parts[1], parts[3]
	if !strings.HasPrefix(all.String(), head) || !strings.HasSuffix(all.String(), tail) || len(head) < 900 || len(tail) < 1000 {
		t.Errorf("head %q, tail %q", head, tail)
	}
	if want := fmt.Sprint(all.Len() - len(head) - len(tail)); parts[2] != want {
		t.Errorf("the log claims to lack %s bytes, want %s", parts[2], want)
	}
}

func TestOneEndlessLine(t *testing.T) {
	dir := store.Dir(t.TempDir())
	logs := New(dir, nil)
	logs.limit = 4000
	text := "first" + strings.Repeat("x", 50_000) + "last"
	if n, err := io.WriteString(open(t, logs), text); n != len(text) || err != nil {
		t.Fatal(n, err)
	}
	if got := content(t, dir); len(got) > logs.limit || !strings.HasPrefix(got, "firstx") || !strings.HasSuffix(got, "xlast") {
		t.Errorf("the log has %d bytes: %s", len(got), got)
	}
}

func TestTail(t *testing.T) {
	for name, c := range map[string]struct {
		log  string
		want []string
	}{
		"empty":   {"", nil},
		"Windows": {"a\r\n\r\nb", []string{"a", "b"}},
		"colours": {"\x1b[38;5;160merror\x1b[0m\n\x1b[0m\n\x1b[Kend [0m", []string{"error", "end [0m"}},
		"long":    {"0\n1\n2\n3\n4\n5\n6\n7\n8\n9\n10\n", strings.Fields("1 2 3 4 5 6 7 8 9 10")},
		"Java":    {"java.io.EOFException\n" + strings.Repeat("\tat a.b(C.java:1)\n", 40) + "Exiting\n", []string{"java.io.EOFException", "\tat a.b(C.java:1)", "\tat a.b(C.java:1)", "  …", "Exiting"}},
		"Go": {
			"panic: boom\n\ngoroutine 1 [running]:\n" + strings.Repeat("main.f()\n\t/x.go:1 +0x1\n", 20),
			[]string{"panic: boom", "goroutine 1 [running]:", "main.f()", "\t/x.go:1 +0x1", "  …", "\t/x.go:1 +0x1"},
		},
	} {
		dir := store.Dir(t.TempDir())
		if _, err := io.WriteString(open(t, New(dir, nil)), c.log); err != nil {
			t.Fatal(err)
		}
		if got := Tail(dir, "n1", store.NodeLogName); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
