package tracer

import (
	"bytes"
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"
)

func TestCallsAnswerAsTheKernelDoes(t *testing.T) {
	for _, part := range []string{"clocks", "futexes", "polls", "transfers", "prints", "signals", "children", "timers", "machine"} {
		t.Run(part, func(t *testing.T) {
			args := python(t, "testdata/calls.py", part)
			s := start(t, 1, args)
			s.play("", time.Hour)
			want, err := exec.Command(args[0], args[1:]...).CombinedOutput()
			if err != nil || !bytes.HasSuffix(want, []byte("done\n")) {
				t.Fatalf("without the tracer: %v\n%s", err, want)
			}
			s.want(t, string(want), success)
		})
	}
}

// Only Go's stops are limited, since the shortcut does not know every C library.
func TestShortWritesNeedNoStop(t *testing.T) {
	for name, args := range map[string][]string{"go": goNode(t, "count"), "python": script(t, "input()\nfor i in range(1000): os.write(1, b'%d\\n' % i)\ninput()")} {
		s := start(t, 1, args)
		s.play("", time.Second)
		before := s.stops
		s.play("a\n", time.Second)
		var want strings.Builder
		for i := range 1000 {
			fmt.Fprintln(&want, i)
		}
		s.want(t, want.String(), nil)
		if t.Logf("%s: %d stops", name, s.stops-before); name == "go" && s.stops-before > 500 {
			t.Error("want fewer than 500 stops for 1000 writes")
		}
	}
}

func TestLargeInputAndOutput(t *testing.T) {
	line := strings.Repeat("0123456789", 700_000) + "\n"
	s := start(t, 1, script(t, "os.write(1, sys.stdin.buffer.readline())"))
	s.play(line, time.Minute)
	if s.want(t, line, success); s.largest > 2<<20 {
		t.Errorf("one Advance returned %d bytes", s.largest)
	}
}
