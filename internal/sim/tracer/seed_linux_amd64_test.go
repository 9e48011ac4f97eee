package tracer

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/internal/testaid/short"
)

func TestSeedRepeats(t *testing.T) {
	type test = *testing.T
	for _, c := range []struct {
		name  string
		short bool
		args  func(test) []string
	}{
		{"go", true, func(t test) []string { return goNode(t, "chance") }},
		{"python", true, func(t test) []string { return python(t, "testdata/node.py", "chance") }},
		{"asyncio", true, func(t test) []string { return python(t, "testdata/node.py", "asyncio") }},
		{"wrapper", true, func(t test) []string {
			return append([]string{tool(t, "bash"), "testdata/wrapper.sh"}, goNode(t, "chance")...)
		}},
		{"node", false, func(t test) []string { return []string{tool(t, "node"), "testdata/node.js"} }},
		{"ruby", false, func(t test) []string { return []string{tool(t, "ruby"), "testdata/node.rb"} }},
		{"rust", false, func(t test) []string {
			return []string{compile(t, "rust", tool(t, "rustc"), "-o", built+"/rust", "testdata/node.rs")}
		}},
		{"c++", false, func(t test) []string {
			return []string{compile(t, "c++", tool(t, "g++"), "-pthread", "-o", built+"/c++", "testdata/node.cpp")}
		}},
		{"java", false, func(t test) []string {
			compile(t, "Node.class", tool(t, "javac"), "-d", built, "testdata/Node.java")
			return []string{tool(t, "bash"), "testdata/wrapper.sh", tool(t, "java"), "-cp", built, "Node"}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if testing.Short() && !c.short {
				t.Skip("-short tries only Go and Python")
			}
			args, repeats := c.args(t), 9
			if testing.Short() {
				repeats = 2
			}
			history := func(seed uint64) string {
				s := start(t, seed, args)
				defer s.Close()
				if s.keeper == 0 && c.name != "go" && c.name != "python" && c.name != "asyncio" {
					t.Skip("the kernel refuses a PID namespace, and this program draws on its process id")
				}
				s.play("", 5*time.Second)
				for range 5 {
					s.play("a\nb\nc\n", 3*time.Millisecond)
				}
				s.play("", 5*time.Second)
				if lines := strings.Count(s.out.String(), "\n"); s.err != nil || lines != 15 {
					t.Fatalf("got %d lines and %v, want 15; stderr: %s", lines, s.err, &s.log)
				}
				return fmt.Sprint(&s.out, &s.log, s.again)
			}
			first := history(1)
			for range repeats {
				if next := history(1); next != first {
					t.Fatalf("one seed gave\n%s\nand\n%s", first, next)
				}
			}
			if history(2) == first {
				t.Error("two seeds gave the same output")
			}
		})
	}
}

func TestSeedChoosesProcessID(t *testing.T) {
	s := start(t, 5, script(t, "import ctypes; print(os.getpid(), os.getuid(), os.getgid(), ctypes.CDLL(None).getauxval(11))"))
	if s.keeper == 0 {
		t.Skip("the kernel refuses a PID namespace")
	}
	s.play("", time.Second)
	s.want(t, fmt.Sprintln(1006, os.Getuid(), os.Getgid(), os.Getuid()), success)
}

func TestUnlockedIncrementLosesUpdates(t *testing.T) {
	short.Skip(t, "a search for races")
	for name, args := range map[string][]string{"go": goNode(t, "race"), "python": python(t, "testdata/node.py", "race")} {
		for _, gap := range []time.Duration{0, time.Millisecond} {
			const seeds = 30
			lost := 0
			for seed := range uint64(seeds) {
				s := start(t, seed, args)
				s.play("", time.Second)
				s.play("a\n", gap)
				s.play("b\n", time.Second)
				if s.Close(); s.out.String() == "1\n1\n" {
					lost++
				} else if s.err != nil || !strings.Contains(s.out.String(), "2\n") {
					t.Fatalf("%s, seed %d: got %q and %v", name, seed, &s.out, s.err)
				}
			}
			t.Logf("%s, %v apart: %d of %d seeds lose an update", name, gap, lost, seeds)
			if lost < seeds/10 || lost == seeds {
				t.Errorf("%s, %v apart: want a tenth of the seeds or more, but not all", name, gap)
			}
		}
	}
}
