package tracer

import (
	"os"
	"strings"
	"testing"
	"time"
)

// BenchmarkEcho measures a round trip of one line. Each program gets a line every 10 ms, and also logs it.
// The processor time of the programs includes their starts.
func BenchmarkEcho(b *testing.B) {
	echo := func(b *testing.B, programs int, args []string) {
		var all []*session
		stops, lines, used := 0, 0, time.Duration(0)
		for seed := range programs {
			s := start(b, uint64(seed), args)
			s.play("", time.Second)
			all, stops = append(all, s), stops-s.stops
		}
		before := processorTime(os.Getpid())
		for i := 0; b.Loop(); i++ {
			all[i%programs].play("hello\n", 10*time.Millisecond)
		}
		b.ReportMetric(float64(processorTime(os.Getpid())-before)/float64(b.N), "tracer-ns/op")
		for _, s := range all {
			s.play("", time.Second)
			s.Close()
			stops, lines, used = stops+s.stops, lines+strings.Count(s.out.String(), "hello\n"), used+s.ProcessorTime()
		}
		if lines != b.N {
			b.Fatalf("%d of %d lines came back", lines, b.N)
		}
		b.ReportMetric(float64(used)/float64(b.N), "program-ns/op")
		b.ReportMetric(float64(stops)/float64(b.N), "stops/op")
	}
	b.Run("go", func(b *testing.B) { Do(func() { echo(b, 1, goNode(b, "echo")) }) })
	b.Run("go-25", func(b *testing.B) { Do(func() { echo(b, 25, goNode(b, "echo")) }) })
	b.Run("go-without-Do", func(b *testing.B) { echo(b, 1, goNode(b, "echo")) })
	b.Run("python", func(b *testing.B) { Do(func() { echo(b, 1, python(b, "testdata/node.py", "echo")) }) })
}

func BenchmarkStart(b *testing.B) {
	args := goNode(b, "echo")
	Do(func() {
		for b.Loop() {
			s := start(b, 1, args)
			s.play("", time.Second)
			s.Close()
		}
	})
}
