package main

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// The benchmarks of this file time the whole command torture check, as a process, on files
// from torture gen:
//
//	go test ./cmd/torture -run '^$' -bench . -skip 'LongRun|Soak' -benchtime 1x -timeout 0
//
// Each reports the median time of several runs as ns/op, and the median of their peaks of
// anonymous memory. A benchmark fails on a wrong exit code, but never on a time.
var (
	scale = flag.Float64("scale", 1, "factor for the sizes of the histories, such as 0.01 for a trial")
	runs  = flag.Int("runs", 5, "number of runs of torture check on each history")
)

// An input is a history, and the exit code of its check.
type input struct {
	name  string
	calls int
	gen   string // arguments of torture gen; CALLS stands for the number of calls
	file  string // suffix of the file; "" stands for .jsonl
	check string // arguments of torture check; "" stands for those that torture gen names
	exit  int
}

func BenchmarkTransactions(b *testing.B) {
	var inputs []input
	for _, kind := range []string{"list-append", "rw-register"} {
		for _, file := range []string{".jsonl", ".edn", ".jsonl.zst"} {
			inputs = append(inputs, input{name: kind + "/" + file[1:], calls: 1e6, gen: kind, file: file})
		}
	}
	measureAll(b, append(inputs,
		input{name: "rw-register/linearizable-keys", calls: 1e6, gen: "rw-register", check: "--checker rw-register --option wfr-keys=true --option linearizable-keys=true"},
	)...)
}

// BenchmarkExact needs the search for an order of the writes: most writes of gen rw-register are
// blind. With the option exact, a verdict that is not proven fails the benchmark.
func BenchmarkExact(b *testing.B) {
	var inputs []input
	for _, model := range []string{"snapshot-isolation", "serializable", "prefix", "parallel-snapshot-isolation"} {
		inputs = append(inputs, input{name: model, calls: 1e5, gen: "rw-register --model " + model, check: "--checker rw-register --option exact=true --model " + model})
	}
	measureAll(b, inputs...)
}

func BenchmarkRegister(b *testing.B) {
	measureAll(b,
		input{name: "1e6", calls: 1e6, gen: "register"},
		input{name: "1e7", calls: 1e7, gen: "register"},
	)
}

// BenchmarkKeyValue times the models of the checker key-value on 20 sessions and 10 keys. As a user
// would, it names only the model, so the time includes the guess. After an unknown outcome a process
// ends: its session continues only with the option threads.
func BenchmarkKeyValue(b *testing.B) {
	var inputs []input
	for _, m := range []struct {
		model string
		calls int
	}{{"causal", 1e6}, {"causal-memory", 1e5}, {"sequential", 1e5}} {
		gen, check := "register --clients 20 --model "+m.model, "--model "+m.model
		inputs = append(inputs,
			input{name: m.model + "/certain", calls: m.calls, gen: gen + " --info 0", check: check},
			input{name: m.model + "/info", calls: m.calls, gen: gen + " --info 0.05", check: check + " --option threads=20"},
			input{name: m.model + "/info-short-sessions", calls: m.calls, gen: gen + " --info 0.05", check: check},
			input{name: m.model + "/violation", calls: m.calls, gen: gen + " --info 0 --anomaly WriteCORead", check: check, exit: 1},
		)
	}
	measureAll(b, append(inputs,
		input{name: "causal/edn", calls: 1e6, gen: "register --clients 20 --model causal --info 0", file: ".edn", check: "--model causal"},
	)...)
}

func BenchmarkUnknownOutcomes(b *testing.B) {
	const flags = " --clients 10 --info 0.05"
	measureAll(b,
		input{name: "set", calls: 1e5, gen: "set" + flags},
		input{name: "cas-register", calls: 1e5, gen: "cas-register" + flags},
		input{name: "queue", calls: 1e5, gen: "queue --info-only enqueue" + flags},
		input{name: "mutex", calls: 1e5, gen: "mutex --info-only release" + flags},
		input{name: "cas-register-five-values", calls: 100 * 300, gen: fmt.Sprintf("cas-register --values 5 --keys %d%s", scaled(100), flags)},
	)
}

func BenchmarkWorstCases(b *testing.B) {
	var inputs []input
	for _, kind := range []string{"list-append", "rw-register"} {
		// Stale reads put 99 % of the committed transactions into one component, through real
		// time. For registers only a read of null is known to be stale, so keys retire early.
		giant, hot := " --model read-atomic --keys 50 --writes-per-key 3", 1_000_000
		if kind == "list-append" {
			giant = " --model read-atomic"
			hot = 20_000 // each read has the whole list, so the file grows quadratically: 1.2 GB
		}
		inputs = append(inputs,
			input{name: kind + "/violation-at-end", calls: 1e6, gen: kind + " --anomaly G-single-realtime", exit: 1},
			input{name: kind + "/giant-component", calls: 1e6, gen: kind + giant, check: "--checker " + kind, exit: 1},
			input{name: kind + "/concurrent-info", calls: 1e6, gen: kind + " --info 0.01 --delay CALLS"},
			input{name: kind + "/hot-key", calls: hot, gen: kind + " --keys 1 --writes-per-key 0"},
			input{name: kind + "/million-keys", calls: 1e6, gen: kind + " --writes-per-key 1"},
		)
	}
	measureAll(b, append(inputs,
		input{name: "register/violation-at-end", calls: 1e6, gen: "register --info 0.05 --anomaly stale-read", exit: 1},
		input{name: "register/concurrent-info", calls: 1e6, gen: "register --info 0.01 --info-only write --delay CALLS"},
		input{name: "register/hot-key", calls: 1e6, gen: "register --clients 10000"},
		input{name: "register/million-keys", calls: 1e6, gen: "register --keys CALLS"},
	)...)
}

// BenchmarkGrowth reports the exponent by which the time grows from 10⁴ to 10⁶ calls. The
// start of the process weighs on the smallest history, so it also reports that from 10⁵.
func BenchmarkGrowth(b *testing.B) {
	torture := build(b)
	for _, kind := range []string{"list-append", "rw-register", "register"} {
		for _, info := range []string{"0", "0.05"} {
			b.Run(kind+"/info="+info, func(b *testing.B) {
				var seconds []float64
				for _, calls := range []int{1e4, 1e5, 1e6} {
					seconds = append(seconds, measure(b, torture, input{calls: calls, gen: kind + " --info " + info}).Seconds())
				}
				b.ReportMetric(math.Log10(seconds[2]/seconds[0])/2, "exponent")
				b.ReportMetric(math.Log10(seconds[2]/seconds[1]), "exponent-from-1e5")
			})
		}
	}
}

func scaled(n int) int { return max(1, int(math.Round(float64(n)**scale))) }

// build returns the path of a new binary of this package.
func build(b *testing.B) string {
	torture := filepath.Join(b.TempDir(), "torture.exe")
	if out, err := exec.Command("go", "build", "-o", torture, ".").CombinedOutput(); err != nil {
		b.Fatalf("go build: %v\n%s", err, out)
	}
	return torture
}

func measureAll(b *testing.B, inputs ...input) {
	torture := build(b)
	for _, in := range inputs {
		b.Run(in.name, func(b *testing.B) { measure(b, torture, in) })
	}
}

// measure generates the input, checks it several times, and reports the medians. It returns
// that of the times.
func measure(b *testing.B, torture string, in input) time.Duration {
	dir, file, calls := b.TempDir(), "history.jsonl", strconv.Itoa(scaled(in.calls))
	defer os.RemoveAll(dir) // before the next input fills the disk
	if in.file != "" {
		file = "history" + in.file
	}
	gen := exec.Command(torture, strings.Fields("gen "+strings.ReplaceAll(in.gen, "CALLS", calls)+" --seed 1 --json --ops "+calls+" --out "+file)...)
	gen.Dir, gen.Stderr = dir, os.Stderr
	var generated struct{ Check string }
	if out, err := gen.Output(); err != nil || json.Unmarshal(out, &generated) != nil {
		b.Fatalf("%v: %v\n%s", gen, err, out)
	}
	if in.check == "" {
		_, in.check, _ = strings.Cut(generated.Check, " check "+file)
	}
	var walls, cpus []time.Duration
	var peaks []int
	for range max(1, *runs) {
		var out bytes.Buffer
		check := exec.Command(torture, strings.Fields("check "+file+" "+in.check)...)
		check.Dir, check.Stdout, check.Stderr = dir, &out, &out
		start := time.Now()
		if err := check.Start(); err != nil {
			b.Fatal(err)
		}
		peak := watchMemory(torture)
		err := check.Wait()
		walls, cpus = append(walls, time.Since(start)), append(cpus, check.ProcessState.UserTime()+check.ProcessState.SystemTime())
		peaks = append(peaks, peak())
		if code := check.ProcessState.ExitCode(); code != in.exit {
			b.Fatalf("%v: exit code %d (%v), want %d\n%.2000s", check, code, err, in.exit, &out)
		}
	}
	b.ReportMetric(float64(median(walls)), "ns/op")
	b.ReportMetric(median(walls).Seconds(), "wall-s")
	b.ReportMetric(median(cpus).Seconds(), "cpu-s")
	if kB := median(peaks); kB > 0 {
		b.ReportMetric(float64(kB)*1024/1e6, "anon-MB")
	}
	if info, err := os.Stat(filepath.Join(dir, file)); err == nil {
		b.ReportMetric(float64(info.Size())/1e6, "file-MB")
	}
	return median(walls)
}

func median[T int | time.Duration](all []T) T {
	slices.Sort(all)
	return all[len(all)/2]
}

// watchMemory samples the anonymous memory of all processes of a program together. The result stops
// the sampling, and returns the peak in kB. Without Linux's /proc the peak is 0. The maximum of
// rusage would include mapped files.
func watchMemory(program string) (stop func() int) {
	done, result := make(chan struct{}), make(chan int)
	go func() {
		ticker := time.NewTicker(5 * time.Millisecond)
		defer ticker.Stop()
		peak, pids := 0, []int{}
		for tick := 0; ; tick++ {
			select {
			case <-done:
				result <- peak
				return
			case <-ticker.C:
			}
			if len(pids) < 2 || tick%40 == 0 { // torture works in a child, which may start another
				pids = processesOf(program)
			}
			sum := 0
			for _, pid := range pids {
				sum += status(pid, "RssAnon")
			}
			peak = max(peak, sum)
		}
	}()
	return func() int {
		close(done)
		return <-result
	}
}

// processesOf returns the ids of the processes that execute a program.
func processesOf(program string) (pids []int) {
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		executed, _ := os.Readlink("/proc/" + e.Name() + "/exe")
		if pid, err := strconv.Atoi(e.Name()); err == nil && executed == program {
			pids = append(pids, pid)
		}
	}
	return pids
}

// status returns a number from the status of a process, or 0.
func status(pid int, field string) (n int) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, rest, _ := strings.Cut(string(text), "\n"+field+":")
	fmt.Sscan(rest, &n)
	return n
}
