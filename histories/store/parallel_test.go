package store

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/klauspost/compress/zstd"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/edn"
	"github.com/torture-harness/torture/histories/internal/historytest"
	"github.com/torture-harness/torture/histories/internal/scan"
	"github.com/torture-harness/torture/histories/jsonl"
)

// readInOrder is like Limits.Read, but parses one op after the other.
func readInOrder(r io.Reader, name string, o histories.ReadOptions, l Limits) (h histories.History, info ReadInfo, err error) {
	in, compressed, done, err := unpack(r, name, l)
	if err != nil {
		return h, info, err
	}
	defer done()
	info.Compressed, info.Format = compressed, formatOf(name, in)
	reader := histories.NewReader(o, 0)
	if info.Format == "edn" {
		info.Torn, err = edn.Read(in, name, l.record(), reader.Op)
	} else {
		info.Torn, err = jsonl.Read(in, name, l.record(), reader.Op)
	}
	if err != nil {
		return h, info, err
	}
	if h, info.ReadInfo, err = reader.History(); err != nil {
		err = scan.AtLine(name, info.IndexBack, err)
	}
	return h, info, err
}

// sameInParallel returns the result of readInOrder. It checks that Limits.Read has the same with
// buffers of the given sizes.
func sameInParallel(t *testing.T, data []byte, name string, o histories.ReadOptions, l Limits, sizes ...int) (histories.History, ReadInfo, error) {
	t.Helper()
	h, info, err := readInOrder(bytes.NewReader(data), name, o, l)
	for _, size := range sizes {
		historytest.Buffers(t, size, func() {
			got, gotInfo, gotErr := l.Read(iotest.HalfReader(bytes.NewReader(data)), name, o)
			if !reflect.DeepEqual(gotInfo, info) || wording(gotErr) != wording(err) && !tooLongAndWrong(gotErr, err) {
				t.Fatalf("%s, %+v, buffers of %d bytes:\n got %+v, %v\nwant %+v, %v", name, l, size, gotInfo, gotErr, info, err)
			}
			historytest.WantEqual(t, got, h)
		})
	}
	return h, info, err
}

// tooLongAndWrong reports whether one error is about the length of a record, and the other about
// a defect that is no earlier. Which of them a reader meets first depends on its buffer.
func tooLongAndWrong(a, b error) bool {
	var long, wrong *InputError
	if !errors.As(a, &long) || !errors.As(b, &wrong) {
		return false
	}
	if strings.Contains(wrong.Error(), "--max-record") {
		long, wrong = wrong, long
	}
	return strings.Contains(long.Error(), "--max-record") && !strings.Contains(wrong.Error(), "--max-record") && long.Line <= wrong.Line
}

func transactions(t testing.TB, seed uint64, n int) histories.History {
	h, err := histories.Of(historytest.Appends(rand.New(rand.NewPCG(seed, 2)), n, true)...)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func written(t testing.TB, h histories.History, write func(io.Writer, histories.History) error) []byte {
	var b bytes.Buffer
	if err := write(&b, h); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// compressed returns text in gzip and in zstd.
func compressed(t testing.TB, text []byte) [2][]byte {
	var g, z bytes.Buffer
	zw, err := zstd.NewWriter(&z, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range []io.WriteCloser{gzip.NewWriter(&g), zw} {
		if _, err := w.Write(text); errors.Join(err, w.Close()) != nil {
			t.Fatal(err)
		}
	}
	return [2][]byte{g.Bytes(), z.Bytes()}
}

// damage returns text with one random defect.
func damage(r *rand.Rand, text []byte) []byte {
	at := r.IntN(len(text))
	lines := slices.Collect(bytes.Lines(text))
	n := r.IntN(len(lines))
	switch r.IntN(5) {
	case 0:
		return text[:at]
	case 1:
		return bytes.Join(slices.Delete(lines, n, n+1), nil)
	case 2:
		lines[n] = append(bytes.Clone(lines[n][:len(lines[n])/2]), '\n')
		return bytes.Join(lines, nil)
	}
	const marks = "\n\n\n\"\x00\xff{}[],;#1 "
	return slices.Insert(bytes.Clone(text), at, marks[r.IntN(len(marks))])
}

// The history, the ReadInfo and the first error depend neither on the size of blocks nor on
// the number of processors.
func TestParallelIsSequential(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	r := rand.New(rand.NewPCG(1, 2))
	mixed, err := histories.Of(historytest.Some(r, 60)...)
	if err != nil {
		t.Fatal(err)
	}
	failed := 0
	for k, h := range []histories.History{mixed, transactions(t, 1, 40)} {
		runtime.GOMAXPROCS([]int{1, 4}[k])
		lines, forms := written(t, h, jsonl.Write), written(t, h, edn.Write)
		broken := func(text []byte, before string) []byte {
			return bytes.ReplaceAll(text, []byte(before), []byte("\n"+before))
		}
		for _, file := range []struct {
			name string
			text []byte
		}{
			{"h.jsonl", lines}, {"array.json", written(t, h, jsonl.WriteArray)}, {"indented.json", broken(lines, `"time"`)},
			{"h.edn", forms}, {"vector.edn", slices.Concat([]byte("["), forms, []byte("]"))}, {"indented.edn", broken(forms, ":f ")},
		} {
			if got, _, err := sameInParallel(t, file.text, file.name, histories.ReadOptions{}, Limits{}, 30, 500); err != nil || got.Len() != h.Len() {
				t.Fatalf("%s: %d ops, %v", file.name, got.Len(), err)
			}
			for range 25 {
				o := histories.ReadOptions{Bare: r.IntN(4) == 0, Compact: r.IntN(2) == 0}
				l := Limits{Record: []int{0, 0, 0, 150}[r.IntN(4)]}
				if _, _, err := sameInParallel(t, damage(r, file.text), file.name, o, l, 1+r.IntN(40), 100+r.IntN(700)); err != nil {
					failed++
				}
			}
		}
		for _, packed := range compressed(t, forms) {
			sameInParallel(t, packed, "h.edn.z", histories.ReadOptions{}, Limits{}, 200)
			sameInParallel(t, packed[:len(packed)-20], "h.edn.z", histories.ReadOptions{}, Limits{}, 200)
		}
	}
	if failed < 100 || failed > 280 {
		t.Errorf("%d of 300 damaged files fail: the test is one-sided", failed)
	}
}

// An error in the text comes before a later error of the reader, although that is read ahead.
func TestFirstErrorWins(t *testing.T) {
	text := append(written(t, transactions(t, 1, 10), jsonl.Write), "?\n"...)
	historytest.Buffers(t, 200, func() {
		broken := errors.New("broken pipe")
		var bad *InputError
		if _, _, err := Read(io.MultiReader(bytes.NewReader(text), iotest.ErrReader(broken)), "h.jsonl", histories.ReadOptions{}); !errors.As(err, &bad) {
			t.Errorf("got %v, want an error in the text", err)
		}
	})
}

func BenchmarkRead(b *testing.B) {
	appends, err := histories.Of(historytest.Appends(rand.New(rand.NewPCG(1, 1)), 50_000, false)...)
	registers, err2 := histories.Of(historytest.Typical(400_000)...)
	if err := errors.Join(err, err2); err != nil {
		b.Fatal(err)
	}
	lines := written(b, appends, jsonl.Write)
	packed := compressed(b, lines)
	for _, file := range []struct {
		name string
		text []byte
	}{
		{"list-append.jsonl", lines}, {"list-append.edn", written(b, appends, edn.Write)},
		{"list-append.jsonl.gz", packed[0]}, {"list-append.jsonl.zst", packed[1]},
		{"register.jsonl", written(b, registers, jsonl.Write)}, {"register.edn", written(b, registers, edn.Write)},
	} {
		b.Run(file.name, func(b *testing.B) {
			b.SetBytes(int64(len(file.text)))
			b.ReportAllocs()
			ops := 0
			for b.Loop() {
				h, _, err := Read(bytes.NewReader(file.text), file.name, histories.ReadOptions{})
				if err != nil {
					b.Fatal(err)
				}
				ops += h.Len()
			}
			b.ReportMetric(float64(ops)/b.Elapsed().Seconds(), "ops/s")
		})
	}
}

func BenchmarkWrite(b *testing.B) {
	appends, err := histories.Of(historytest.Appends(rand.New(rand.NewPCG(1, 1)), 20_000, false)...)
	registers, err2 := histories.Of(historytest.Typical(100_000)...)
	if err := errors.Join(err, err2); err != nil {
		b.Fatal(err)
	}
	for _, file := range []struct {
		name  string
		h     histories.History
		write func(io.Writer, histories.History) error
	}{
		{"list-append.jsonl", appends, jsonl.Write}, {"list-append.edn", appends, edn.Write},
		{"register.jsonl", registers, jsonl.Write}, {"register.edn", registers, edn.Write},
	} {
		b.Run(file.name, func(b *testing.B) {
			for b.Loop() {
				if err := file.write(io.Discard, file.h); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.Elapsed())/float64(b.N*file.h.Len()), "ns/line")
		})
	}
}
