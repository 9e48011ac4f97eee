package synth_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"testing"

	"github.com/torture-harness/torture/generators/synth"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/jsonl"
	"github.com/torture-harness/torture/histories/store"
)

func defaults(t testing.TB, kind string) synth.Options {
	t.Helper()
	o, err := synth.Defaults(kind)
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func history(t testing.TB, o synth.Options) histories.History {
	t.Helper()
	h, err := synth.History(o)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func text(t testing.TB, o synth.Options, f synth.Format) string {
	t.Helper()
	var b strings.Builder
	if _, err := synth.Write(&b, o, f); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func lines(t testing.TB, h histories.History) string {
	t.Helper()
	var b strings.Builder
	if err := jsonl.Write(&b, h); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestSeedDecides(t *testing.T) {
	for _, k := range synth.Kinds() {
		o := defaults(t, k.Name)
		o.Calls, o.Info = 200, 0.2
		first := text(t, o, synth.JSONLines)
		if text(t, o, synth.JSONLines) != first {
			t.Errorf("%s: one seed gives two histories", k.Name)
		}
		if o.Seed++; text(t, o, synth.JSONLines) == first {
			t.Errorf("%s: two seeds give one history", k.Name)
		}
	}
}

func TestFormatsAgree(t *testing.T) {
	for _, k := range synth.Kinds() {
		o := defaults(t, k.Name)
		o.Calls, o.Info, o.Fail, o.Anomaly = 100, 0.1, 0.1, k.Anomalies[0]
		if k.Name == "cas-register" || k.Name == "set" {
			o.Keys = 3
		}
		want := lines(t, history(t, o).WithCompleteness(histories.Complete))
		if k.Name == "long-fork" { // the reader calls every list of micro-operations txn
			want = strings.NewReplacer(`"f":"read"`, `"f":"txn"`, `"f":"write"`, `"f":"txn"`).Replace(want)
		}
		for _, f := range []synth.Format{synth.JSONLines, synth.EDN, synth.JSONArray} {
			if k.Name == "bank" && f == synth.EDN {
				continue // see TestEDN
			}
			h, _, err := store.Read(strings.NewReader(text(t, o, f)), "history", histories.ReadOptions{})
			if err != nil {
				t.Fatalf("%s as %s: %v", k.Name, f, err)
			}
			if got := lines(t, h); got != want {
				t.Errorf("%s as %s: got\n%.1000s\nwant\n%.1000s", k.Name, f, got, want)
			}
		}
	}
}

// The mark has the number of ops, whatever calls an anomaly or the end of a history adds.
func TestMarkCountsOps(t *testing.T) {
	for _, k := range synth.Kinds() {
		for _, anomaly := range append([]string{""}, k.Anomalies...) {
			o := defaults(t, k.Name)
			o.Calls, o.Info, o.Anomaly = 40, 0.1, anomaly
			got := text(t, o, synth.JSONLines)
			if first, _, _ := strings.Cut(got, "\n"); !strings.HasSuffix(first, fmt.Sprintf(`"torture/ops":%d}`, strings.Count(got, "\n"))) {
				t.Errorf("%s with %q: %d ops, of which the first is %s", k.Name, anomaly, strings.Count(got, "\n"), first)
			}
		}
	}
}

func TestEDN(t *testing.T) {
	for kind, wants := range map[string][]string{
		"list-append": {"{:index 0, :time ", ", :type :invoke, :process ", ":f :txn, :value [[:r ", " nil] [:append ", " [1 2]]"},
		"bank":        {":f :transfer, :value {:from ", " :amount ", ":f :read, :value {0 ", ":f :read, :value nil}\n"},
	} {
		got := text(t, defaults(t, kind), synth.EDN)
		for _, want := range wants {
			if !strings.Contains(got, want) {
				t.Errorf("%s: no %q in\n%.2000s", kind, want, got)
			}
		}
	}
}

func TestClients(t *testing.T) {
	for _, test := range []struct{ kind, infoOnly string }{{"list-append", ""}, {"register", ""}, {"queue", "enqueue"}, {"mutex", "release"}} {
		o := defaults(t, test.kind)
		o.Calls, o.Clients, o.Info, o.Fail, o.InfoOnly = 4000, 10, 0.05, 0.1, test.infoOnly
		h := history(t, o)
		ended := map[histories.Process]bool{}
		var open, most, info, rejected int
		for i, op := range h.All() {
			if ended[op.Process] || i > 0 && op.Time <= h.Time(i-1) {
				t.Fatalf("%s: op %d is not later than the one before, or its process has ended", test.kind, i)
			}
			if open--; op.Type == histories.Invoke {
				open += 2
			}
			most = max(most, open)
			if op.Error == "unavailable" {
				rejected++
			}
			if op.Type == histories.Info {
				info++
				ended[op.Process] = true
				if test.infoOnly != "" && op.F != test.infoOnly {
					t.Fatalf("%s: op %d, a %s, has an unknown outcome", test.kind, i, op.F)
				}
			}
		}
		if h.Len() != 2*o.Calls || open != 0 || most != o.Clients || info < 160 || info > 240 || rejected < 340 || rejected > 460 {
			t.Errorf("%s: %d ops, %d calls open at the end and %d at most, %d unknown, %d rejected; want 8000, 0 and 10, about 200 and 400", test.kind, h.Len(), open, most, info, rejected)
		}
	}
}

// TestUnknownOutcomes looks at a set, whose final read shows when additions took effect.
func TestUnknownOutcomes(t *testing.T) {
	o := defaults(t, "grow-set")
	o.Clients, o.Info, o.InfoOnly, o.Delay = 1, 0.3, "add", 10
	h := history(t, o)
	elements, err := histories.Decode[[]int](h.At(h.Len() - 1))
	if err != nil {
		t.Fatal(err)
	}
	lag, newest := map[int]int{}, 0 // the elements are added in ascending order
	for _, v := range elements {
		newest = max(newest, v)
		lag[v] = newest - v
	}
	var atOnce, later, never int
	for _, op := range h.All() {
		if op.Type != histories.Info {
			continue
		}
		v, _ := histories.Decode[int](op)
		switch n, ok := lag[v]; {
		case !ok:
			never++
		case n == 0:
			atOnce++
		case n > 2*o.Delay:
			t.Errorf("%d took effect after %d", v, v+n)
		default:
			later++
		}
	}
	if min(atOnce, later, never) < 70 {
		t.Errorf("%d additions took effect at once, %d later and %d never; want about 100 each", atOnce, later, never)
	}
}

func TestTransactions(t *testing.T) {
	o := defaults(t, "list-append")
	o.Calls = 5000
	var longest, most int
	writes := map[string]int{}
	h := history(t, o)
	for s := range h.Spans() {
		mops, _ := h.AppendMops(nil, s.Begin)
		longest = max(longest, len(mops))
		for _, m := range mops {
			if m.Kind == histories.AppendMop {
				writes[string(m.Key)]++
				most = max(most, writes[string(m.Key)])
			}
		}
	}
	if longest != 4 || most != 256 || len(writes) < 25 {
		t.Errorf("at most %d micro-operations, and %d appends to one of %d keys; want 4, 256 and at least 25", longest, most, len(writes))
	}
	if size := len(text(t, o, synth.JSONLines)); size < 500*o.Calls {
		t.Errorf("%d bytes; want at least 500 for each transaction", size)
	}
}

func TestKeysAndValues(t *testing.T) {
	o := defaults(t, "cas-register")
	o.Calls, o.Keys, o.Values = 3000, 10, 5
	calls, values := map[string]int{}, map[string]bool{}
	for _, c := range history(t, o).Calls() {
		calls[string(c.Invoke.Key)]++
		if c.Invoke.F == "write" {
			values[string(c.Invoke.Value)] = true
		}
	}
	if len(calls) != 10 || calls["0"] != 300 || calls["9"] != 300 || len(values) != 5 {
		t.Errorf("calls by key %v, values %v; want 10 keys of 300 calls, and 5 values", calls, values)
	}
}

func TestAt(t *testing.T) {
	o := defaults(t, "bank")
	o.Anomaly = "wrong-total"
	for _, o.At = range []float64{0, 0.25, 1} {
		var wrong []int
		for i, op := range history(t, o).All() {
			var balances map[string]int
			if op.F != "read" || json.Unmarshal(op.Value, &balances) != nil {
				continue
			}
			total := 0
			for _, b := range balances {
				total += b
			}
			if total != 100 {
				wrong = append(wrong, i)
			}
		}
		if want := int(o.At*2000) + 1; len(wrong) != 1 || wrong[0] != want {
			t.Errorf("at %v: wrong totals in ops %v, want in op %d", o.At, wrong, want)
		}
	}
}

// TestExtremes requires that every system ends, also if no call succeeds.
func TestExtremes(t *testing.T) {
	for _, k := range synth.Kinds() {
		for _, change := range []func(*synth.Options){
			func(o *synth.Options) { o.Calls = 1 },
			func(o *synth.Options) { o.Clients, o.At = 1, 0 },
			func(o *synth.Options) { o.Info, o.Fail, o.InfoOnly, o.Delay = 1, 0, "", 1 },
			func(o *synth.Options) { o.Info, o.Fail = 0, 1 },
		} {
			o := defaults(t, k.Name)
			o.Calls, o.Anomaly = 50, k.Anomalies[0]
			change(&o)
			if h := history(t, o); h.Len() <= 2*o.Calls {
				t.Errorf("%+v: %d ops", o, h.Len())
			}
		}
	}
}

func TestBadOptions(t *testing.T) {
	for _, test := range []struct {
		kind   string
		change func(*synth.Options)
		want   string
	}{
		{"set", func(o *synth.Options) { o.Kind = "heap" }, `"heap": want one of list-append, rw-register`},
		{"set", func(o *synth.Options) { o.Calls = 0 }, "--ops 0: want a number from 1"},
		{"set", func(o *synth.Options) { o.Clients = 1e6 + 1 }, "--clients 1000001: want"},
		{"set", func(o *synth.Options) { o.Delay = 0 }, "--delay 0: want"},
		{"set", func(o *synth.Options) { o.Values = 0 }, "--values 0: want"},
		{"set", func(o *synth.Options) { o.Info = math.NaN() }, "--info NaN: want a share"},
		{"set", func(o *synth.Options) { o.At = 1.5 }, "--at 1.5: want a share"},
		{"set", func(o *synth.Options) { o.Info, o.Fail = 0.6, 0.6 }, "the sum must be at most 1"},
		{"set", func(o *synth.Options) { o.InfoOnly = "read" }, "are add, remove, contains"},
		{"set", func(o *synth.Options) { o.Model = "prefix" }, "only list-append and rw-register"},
		{"set", func(o *synth.Options) { o.Mops = 4 }, "--mops 4: the kind set has no such option"},
		{"mutex", func(o *synth.Options) { o.Keys = 2 }, "--keys 2: the kind mutex has no such option"},
		{"list-append", func(o *synth.Options) { o.Model = "acid" }, "want one of read-uncommitted, read-committed"},
		{"rw-register", func(o *synth.Options) { o.Anomaly = "duplicate-elements" }, "the anomalies of rw-register are G0, G0-process"},
	} {
		o := defaults(t, test.kind)
		test.change(&o)
		if _, err := synth.Ops(o); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("got %v, want %q", err, test.want)
		}
	}
	if _, err := synth.Write(new(bytes.Buffer), defaults(t, "set"), "xml"); err == nil {
		t.Error("the format xml is accepted")
	}
}

func TestWriteStopsAtError(t *testing.T) {
	r, w := io.Pipe()
	r.Close()
	o := defaults(t, "register")
	o.Calls = 1e9
	if _, err := synth.Write(w, o, synth.EDN); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("got %v, want the error of the writer", err)
	}
}

func BenchmarkWrite(b *testing.B) {
	for _, kind := range []string{"list-append", "rw-register", "register"} {
		for _, f := range []synth.Format{synth.JSONLines, synth.EDN} {
			b.Run(kind+"/"+string(f), func(b *testing.B) {
				o := defaults(b, kind)
				o.Calls = 100_000
				for b.Loop() {
					if _, err := synth.Write(io.Discard, o, f); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
