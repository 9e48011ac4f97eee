package histories_test

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/edn"
	"github.com/torture-harness/torture/histories/jsonl"
	"github.com/torture-harness/torture/histories/store"
)

// who returns the process of each op, with a * for clients.
func who(h histories.History) string {
	var all []string
	for i := range h.Len() {
		mark := ""
		if h.Process(i).Client() {
			mark = "*"
		}
		all = append(all, h.Process(i).String()+mark)
	}
	return strings.Join(all, " ")
}

func TestClients(t *testing.T) {
	for _, c := range []struct {
		name string
		ops  string // process and type of each op
		o    histories.ReadOptions
		want string
	}{
		{"numbers", `0 invoke, 0 ok`, histories.ReadOptions{}, "0* 0*"},
		{"numbers in quotes", `"0" invoke, 0 ok, "17" invoke`, histories.ReadOptions{}, "0* 0* 17*"},
		{"no number", `"007" invoke, "007" ok, "2000000000" invoke, "00" info`, histories.ReadOptions{}, "007* 007* 2000000000* 00"},
		{"a name that invokes", `"adder" invoke, "adder" ok, 0 invoke`, histories.ReadOptions{}, "adder* adder* 0*"},
		{"its records", `"adder" info, "adder" invoke, "adder" info, "adder" info`, histories.ReadOptions{}, "adder adder* adder* adder"},
		{"a nemesis", `"nemesis" invoke, "nemesis" info, "nemesis/kill" invoke, "nemesis/kill" ok, "nemesis" ok`, histories.ReadOptions{}, "nemesis nemesis nemesis/kill nemesis/kill nemesis"},
		{"the world", `"world" invoke, "world" ok`, histories.ReadOptions{}, "world world"},
		{"a node", `"n1" invoke, "n1" ok, "n2" invoke`, histories.ReadOptions{Recorders: []string{"n1"}}, "n1 n1 n2*"},
		{"completions only", `"adder" ok, "adder" info, 3 fail`, histories.ReadOptions{Compact: true}, "adder* adder 3*"},
	} {
		var text strings.Builder
		for i, op := range strings.Split(c.ops, ", ") {
			process, typ, _ := strings.Cut(op, " ")
			fmt.Fprintf(&text, `{"index":%d,"process":%s,"type":"%s"}`+"\n", i, process, typ)
		}
		h, _, err := store.Read(strings.NewReader(text.String()), "h.jsonl", c.o)
		if err != nil || who(h) != c.want {
			t.Errorf("%s: got %s, %v, want %s", c.name, who(h), err, c.want)
			continue
		}
		for _, name := range []string{"h.jsonl", "h.edn"} {
			var b bytes.Buffer
			write := jsonl.Write
			if name == "h.edn" {
				write = edn.Write
			}
			if err := write(&b, h); err != nil {
				t.Fatal(err)
			}
			again, _, err := store.Read(&b, name, c.o)
			if err != nil || who(again) != c.want {
				t.Errorf("%s, written as %s: got %s, %v", c.name, name, who(again), err)
			}
		}
	}
}

// Errors about a client with a name contain that name.
func TestNamedClientMalformed(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{`{"process":"adder","type":"ok","f":"add"}`, "h.jsonl:1: op 0 (process adder, ok add): the completion has no invocation"},
		{`{"process":"adder","type":"invoke","f":"add"}` + "\n\n" + `{"process":"adder","type":"invoke","f":"add"}`,
			"h.jsonl:3: op 1 (process adder, invoke add): the process has not completed op 0 (add) yet; op 0 is in line 1"},
		{`{"process":18446744073709551616,"type":"invoke"}`, "h.jsonl:1: field process: got 18446744073709551616, want an integer of up to 64 bits, or a name"},
	} {
		if _, _, err := store.Read(strings.NewReader(c.text), "h.jsonl", histories.ReadOptions{}); err == nil || err.Error() != c.want {
			t.Errorf("got %v, want %s", err, c.want)
		}
	}
}

// An error about a completion that contradicts its invocation names both ops and their
// lines.
func TestContradictions(t *testing.T) {
	for _, c := range []struct{ name, invoke, complete, want string }{
		{"another f", `{:process 0 :type :invoke :f :read}`, `{:process 0 :type :ok :f :write :value 6}`,
			`h.edn:4: op 2 (process 0, ok write): the invocation, op 1, has f "read"; op 1 is in line 3`},
		{"no f", `{:process 0 :type :invoke :f :read}`, `{:process 0 :type :ok :value 6}`, ""},
		{"another key", `{:process 0 :type :invoke :f :read :key 1}`, `{:process 0 :type :info :f :read :key 2}`,
			`h.edn:4: op 2 (process 0, info read): its key is 2, but the invocation, op 1, has key 1; op 1 is in line 3`},
		{"no key", `{:process 0 :type :invoke :f :read :key 1}`, `{:process 0 :type :info :f :read}`, ""},
		{"a nemesis", `{:process :nemesis :type :invoke :f :start}`, `{:process :nemesis :type :info :f :stop :value 1}`, ""},
		{"a read as an append", `{:process 0 :type :invoke :f :txn :value [[:append 1 2] [:r 9 nil]]}`, `{:process 0 :type :ok :f :txn :value [[:append 1 2] [:append 9 [1]]]}`,
			`h.edn:4: op 2 (process 0, ok txn): the completion of op 1 has ["append",9,[1]] where it invoked ["r",9,null]; op 1 is in line 3`},
		{"another list", `{:process 0 :type :invoke :f :txn :value [[:r 9 nil]]}`, `{:process 0 :type :ok :f :txn :value [[:r 8 [1]]]}`,
			`h.edn:4: op 2 (process 0, ok txn): the completion of op 1 has ["r",8,[1]] where it invoked ["r",9,null]; op 1 is in line 3`},
		{"another element", `{:process 0 :type :invoke :f :txn :value [[:append 9 1]]}`, `{:process 0 :type :ok :f :txn :value [[:append 9 2]]}`,
			`h.edn:4: op 2 (process 0, ok txn): the completion of op 1 has ["append",9,2] where it invoked ["append",9,1]; op 1 is in line 3`},
		{"fewer", `{:process 0 :type :invoke :f :txn :value [[:w 9 1] [:r 9 nil]]}`, `{:process 0 :type :ok :f :txn :value [[:w 9 1]]}`,
			`h.edn:4: op 2 (process 0, ok txn): the completion of op 1 has another number of operations than it invoked; op 1 is in line 3`},
		{"fewer, and it failed", `{:process 0 :type :invoke :f :txn :value [[:w 9 1] [:r 9 nil]]}`, `{:process 0 :type :fail :f :txn :value [[:w 9 1]]}`, ""},
		{"results", `{:process 0 :type :invoke :f :txn :value [[:w 9 1] [:r 9 nil]]}`, `{:process 0 :type :ok :f :txn :value [[:w 9 1] [:r 9 1]]}`, ""},
	} {
		text := "{:process 1 :type :invoke}\n\n" + c.invoke + "\n" + c.complete + "\n"
		h, _, err := store.Read(strings.NewReader(text), "h.edn", histories.ReadOptions{})
		if c.want == "" {
			if err != nil || h.Pair(1) != 2 || h.F(2) == "" {
				t.Errorf("%s: %v", c.name, err)
			}
		} else if err == nil || err.Error() != c.want {
			t.Errorf("%s\n got %v\nwant %s", c.name, err, c.want)
		}
	}
}

// Numbers of 64 bits are different clients, also if a float64 confuses them. Files keep them as numbers.
func TestWideProcessNumbers(t *testing.T) {
	numbers := []string{"-9223372036854775808", "-1", "2000000000", "9007199254740992", "9007199254740993", "18446744073709551615"}
	var text []byte
	for _, n := range numbers {
		text = fmt.Appendf(text, "{:process %s, :type :invoke, :f :read}\n", n)
	}
	for _, n := range numbers {
		text = fmt.Appendf(text, "{:process %q, :type :info, :f :read}\n", n)
	}
	for _, write := range []func(io.Writer, histories.History) error{jsonl.Write, edn.Write, jsonl.WriteArray, jsonl.Write} {
		h, _, err := store.Read(bytes.NewReader(text), "h", histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		var b bytes.Buffer
		if err := write(&b, h); err != nil {
			t.Fatal(err)
		}
		text = b.Bytes()
		for i, n := range numbers {
			if p := h.Process(i); !p.Client() || p.String() != n || h.Pair(i) != i+len(numbers) || bytes.Contains(text, []byte(`"`+n)) {
				t.Errorf("%s is the process %s, completed by op %d, in\n%s", n, p, h.Pair(i), text)
			}
		}
	}
}
