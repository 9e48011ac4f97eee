package main

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/proc"
	"github.com/torture-harness/torture/internal/testaid/teststate"
)

// asClient is the argument that makes the test's program the client of the benchmarks in this file.
const asClient = "client"

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == asClient {
		serveFromMemory(os.Stdin, os.Stdout)
		return
	}
	teststate.Run(m)
}

// serveFromMemory is a client program that is its own store, so a run may have only one. It serves
// registers and lists.
func serveFromMemory(requests io.Reader, answers io.Writer) {
	registers, lists := map[string]json.RawMessage{}, map[any][]any{}
	for in, out := json.NewDecoder(requests), json.NewEncoder(answers); ; {
		var r struct {
			F          string
			Key, Value json.RawMessage
		}
		if in.Decode(&r) != nil {
			return
		}
		answer := map[string]any{"type": "ok"}
		switch r.F {
		case "hello":
			clear(answer)
		case "write":
			registers[string(r.Key)] = r.Value
		case "read":
			answer["value"] = registers[string(r.Key)]
		case "txn":
			var steps [][3]any
			_ = json.Unmarshal(r.Value, &steps)
			for i, s := range steps {
				if s[0] == "append" {
					lists[s[1]] = append(lists[s[1]], s[2])
				} else {
					steps[i][2] = lists[s[1]]
				}
			}
			answer["value"] = steps
		}
		_ = out.Encode(answer)
	}
}

// BenchmarkLongRun compares the peak memory of a run in real time, its interim checks included, with that of
// torture check on its directory and on its history. It interrupts the run after a million operations, so
// that their number does not depend on the machine.
func BenchmarkLongRun(b *testing.B) {
	const ratioMax, exitUnknown = 1.5, 2
	torture := build(b)
	self, err := os.Executable()
	if err != nil {
		b.Fatal(err)
	}
	peakOf := func(b *testing.B, cmd *exec.Cmd) (megabytes float64) {
		peak := watchMemory(torture)
		out, err := cmd.CombinedOutput()
		kB := peak()
		if cmd.ProcessState.ExitCode() != exitUnknown {
			b.Fatalf("%v: %v, want the verdict of an interrupted run\n%.2000s", cmd, err, out)
		}
		if kB == 0 {
			b.Fatalf("%v: no memory was measured; that needs the /proc of Linux", cmd)
		}
		return float64(kB) * 1024 / 1e6
	}
	for _, workload := range []string{"register", "list-append"} {
		b.Run(workload, func(b *testing.B) {
			runs := b.TempDir()
			ctx, interrupt := context.WithCancel(b.Context())
			history := make(chan string, 1)
			go func() {
				history <- awaitHistory(ctx, runs, 2*scaled(1e6))
				interrupt()
			}()
			ofRun := peakOf(b, proc.Torture(ctx, torture, "run", "--at", "localhost:1", "--client", self+" "+asClient, "--clients", "1",
				"--workload", workload, "--rate", "1e6", "--time-limit", "1h", "--seed", "1", "--store", runs))
			interrupt()
			file := <-history
			ofDir, ofFile := peakOf(b, exec.Command(torture, "check", filepath.Dir(file))), peakOf(b, exec.Command(torture, "check", file))
			b.ReportMetric(ofRun, "run-MB")
			b.ReportMetric(ofDir, "check-dir-MB")
			b.ReportMetric(ofFile, "check-file-MB")
			if least := min(ofDir, ofFile); ofRun > ratioMax*least {
				b.Errorf("the run needs %.0f MB, and a check of it %.0f MB", ofRun, least)
			}
		})
	}
}

// awaitHistory returns the path of the history of the only run in the folder runs, once that has so many
// events or ctx has ended.
func awaitHistory(ctx context.Context, runs string, events int) (path string) {
	var file *os.File
	for block := make([]byte, 16<<20); events > 0 && ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		if file != nil {
			n, _ := file.Read(block)
			events -= bytes.Count(block[:n], []byte("\n"))
		} else if found, _ := filepath.Glob(filepath.Join(runs, "*", store.HistoryName)); found != nil {
			path = found[0]
			file, _ = os.Open(path)
		}
	}
	_ = file.Close()
	return path
}

// BenchmarkSoak compares the peak memory of a soak in its second minute with that in its twentieth.
// The flag -scale shortens the minutes, and with them the rounds.
func BenchmarkSoak(b *testing.B) {
	const minutes, ratioMax = 20, 1.5
	minute := time.Duration(scaled(int(time.Minute.Milliseconds()))) * time.Millisecond
	torture := build(b)
	self, err := os.Executable()
	if err != nil {
		b.Fatal(err)
	}
	var out bytes.Buffer
	soak := proc.Torture(b.Context(), torture, "hunt", "--at", "localhost:1", "--client", self+" "+asClient, "--clients", "1",
		"--workload", "register", "--rate", "100", "--time-limit", (minute / 3).String(), "--for", (minutes * minute).String(), "--store", b.TempDir())
	soak.Stdout, soak.Stderr = &out, &out
	if err := soak.Start(); err != nil {
		b.Fatal(err)
	}
	var peaks []float64 // in MB, for each minute
	for range minutes {
		peak := watchMemory(torture)
		time.Sleep(minute)
		peaks = append(peaks, float64(peak())*1024/1e6)
	}
	if err := soak.Wait(); err != nil {
		b.Fatalf("%v: %v\n%.2000s", soak, err, &out)
	}
	early, late := peaks[1], peaks[minutes-1]
	if early == 0 || late == 0 {
		b.Fatalf("%v: no memory was measured; that needs the /proc of Linux", soak)
	}
	b.ReportMetric(early, "minute-2-MB")
	b.ReportMetric(late, "minute-20-MB")
	b.ReportMetric(slices.Max(peaks), "peak-MB")
	if late > ratioMax*early {
		b.Errorf("the memory has grown: the peaks of the minutes are %.0f MB", peaks)
	}
}
