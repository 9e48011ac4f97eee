package layout

import (
	"fmt"
	"strings"
	"testing"
)

func TestFold(t *testing.T) {
	for name, test := range map[string]struct{ line, want string }{
		"full row":        {"0123456789 0123456789 01234567", "0123456789 0123456789 01234567"},
		"prose":           {"  n1 acknowledged a write that n2 has lost", "  n1 acknowledged a write that\n    n2 has lost"},
		"table":           {"  12  n1  ok  write k1 (the node was killed)", "  12  n1  ok  write k1 (the\n              node was killed)"},
		"wide column":     {"  12  a-long-name-of-node  write k1", "  12  a-long-name-of-node\n      write k1"},
		"colours":         {"\x1b[1;31mlost\x1b[0m: 0123456789 0123456789 ab cd", "\x1b[1;31mlost\x1b[0m: 0123456789 0123456789 ab\n  cd"},
		"wide characters": {"分区分区分区分区 分区分区分区分区", "分区分区分区分区\n  分区分区分区分区"},
		"long list":       {"read [1000,1001,1002,1003,1004,1005,1006]", "read [1000,1001,1002,1003,\n  1004,1005,1006]"},
		"long path":       {"run     runs/20260101T000000.000000-raft-sim-1", "run     runs/20260101T000000.000000-raft-sim-1"},
		"flag":            {"a run needs the flag --nemesis kill", "a run needs the flag\n  --nemesis kill"},
		"torture as noun": {"the run has ended, since torture itself failed", "the run has ended, since\n  torture itself failed"},
		"end of command":  {"first run torture doctor, which tests the engine", "first run torture doctor,\n  which tests the engine"},
	} {
		got := Fold(test.line, 30)
		if got != test.want {
			t.Errorf("%s: got\n%s\nwant\n%s", name, got, test.want)
		}
		for row := range strings.SplitSeq(got, "\n") {
			if again := Fold(row, 30); again != row {
				t.Errorf("%s: a second fold changes the row %q to %q", name, row, again)
			}
		}
	}
}

func TestFoldKeepsCommandsWhole(t *testing.T) {
	for _, command := range []string{
		"torture replay runs/20260101T000000.000000-raft-sim-1",
		"\x1b[1m./torture hunt raft --nemesis kill,pause --seeds 1000\x1b[0m",
		"go run ./cmd/torture run raft --store . --seed 1",
		"go run . check history.edn --checker linearizable",
		`'/my tools/torture' run --client 'python3 a.py, it'\''s; b' --budget '2; db=none'`,
		"LEVEL='read committed' MODE=sync torture run --compose compose.yaml",
		"kubectl delete job torture-20260101-000000",
	} {
		for width := 20; width < 100; width++ {
			if got := Fold("to repeat it: "+command, width); !strings.Contains(got, command) {
				t.Fatalf("in %d columns:\n%s", width, got)
			}
		}
	}
}

func TestScreenFoldsLinesOfSeveralWrites(t *testing.T) {
	var out strings.Builder
	s := &Screen{Out: &out, Width: 10}
	for _, part := range []string{"one two", " three\n\nfour", " five six\n"} {
		fmt.Fprint(s, part)
	}
	if want := "one two\n  three\n\nfour five\n  six\n"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}
