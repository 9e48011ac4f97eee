package kit_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

func parse(t *testing.T, f, key, value string) kit.Op {
	t.Helper()
	r, err := node.NewRequest(1, f, json.RawMessage(key), json.RawMessage(value))
	if err != nil {
		t.Fatal(err)
	}
	op, err := kit.ParseOp(r)
	if err != nil {
		t.Fatal(err)
	}
	return op
}

// Objects behave like maps of numbers and of lists of numbers.
func TestObjects(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	registers, lists := map[string]string{}, map[string][]int{}
	list := func(key string) string {
		if lists[key] == nil {
			return "null"
		}
		b, _ := json.Marshal(lists[key])
		return string(b)
	}
	register := func(key string) string {
		if v, ok := registers[key]; ok {
			return v
		}
		return "null"
	}
	var o kit.Objects
	for i := range 5000 {
		k, n := fmt.Sprintf(`"k%d"`, r.IntN(4)), r.IntN(5)
		var op kit.Op
		var want string
		switch r.IntN(6) {
		case 0:
			op, want = parse(t, "read", k, ""), register(k)
		case 1:
			op, want = parse(t, "write", k, fmt.Sprint(n)), fmt.Sprint(n)
			registers[k] = want
		case 2:
			op, want = parse(t, "cas", k, fmt.Sprintf("[%d, %d]", n, i)), "mismatch"
			if register(k) == fmt.Sprint(n) {
				registers[k], want = fmt.Sprint(i), fmt.Sprintf("[%d,%d]", n, i)
			}
		case 3:
			op, want = parse(t, "add", "", fmt.Sprint(i)), fmt.Sprint(i)
			lists["null"] = append(lists["null"], i)
		case 4:
			op, want = parse(t, "read", "", ""), list("null")
			want = strings.Replace(want, "null", "[]", 1)
		case 5:
			var asked, told []string
			for range r.IntN(5) {
				key := fmt.Sprint(r.IntN(3))
				if r.IntN(2) == 0 {
					asked = append(asked, fmt.Sprintf(`["append",%s,%d]`, key, i))
					told = append(told, fmt.Sprintf(`["append",%s,%d]`, key, i))
					lists[key] = append(lists[key], i)
				} else {
					asked = append(asked, fmt.Sprintf(`["r",%s,null]`, key))
					told = append(told, fmt.Sprintf(`["r",%s,%s]`, key, list(key)))
				}
			}
			op, want = parse(t, "txn", "", "["+strings.Join(asked, ", ")+"]"), "["+strings.Join(told, ",")+"]"
		}
		before, _ := json.Marshal(&o)
		changes, result, err := o.Do(op)
		if after, _ := json.Marshal(&o); string(after) != string(before) {
			t.Fatalf("step %d: Do(%+v) changed the objects", i, op)
		}
		got := string(result)
		if err != nil {
			got = err.Error()
		}
		if got != want || op.ReadOnly() && len(changes) > 0 {
			t.Fatalf("step %d: %+v: got %s and %d changes, want %s", i, op, got, len(changes), want)
		}
		o.Apply(changes...)
		if i%500 == 0 {
			b, err := json.Marshal(&o)
			var same kit.Objects
			if err == nil {
				err = json.Unmarshal(b, &same)
			}
			if err != nil || !reflect.DeepEqual(same, o) {
				t.Fatalf("step %d: %v: %s", i, err, b)
			}
			o = same
		}
	}
}

// Later additions do not change a list that was read before.
func TestReadsStay(t *testing.T) {
	var o kit.Objects
	add := func(v string) {
		changes, _, err := o.Do(parse(t, "add", "", v))
		if err != nil {
			t.Fatal(err)
		}
		o.Apply(changes...)
	}
	add("1")
	was := o.Read("null")
	add("2")
	if got := string(was) + string(o.Read("null")); got != "[1][1,2]" {
		t.Errorf("got %s", got)
	}
}

// Objects that applied the same changes are equal, also as JSON. Reads, failed operations
// and copying make no difference.
func TestWhatChangesNothing(t *testing.T) {
	for _, change := range [][3]string{{}, {"write", `"a"`, "1"}, {"add", "", "1"}} {
		var one, other kit.Objects
		for _, op := range [][3]string{change, {"read", `"a"`, ""}, {"txn", "", `[["r",1,null]]`}, {"cas", `"a"`, "[7,8]"}} {
			if op[0] == "" {
				continue
			}
			parsed := parse(t, op[0], op[1], op[2])
			changes, _, _ := one.Do(parsed)
			one.Apply(changes...)
			if op == change {
				other.Apply(changes...)
			}
		}
		b := node.Marshal(&other)
		var copied kit.Objects
		if err := node.Unmarshal(b, &copied); err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(one, other) || !reflect.DeepEqual(copied, other) || string(node.Marshal(&one)) != string(b) {
			t.Errorf("after %v: read %+v, a copy %+v, and unread %+v", change, one, copied, other)
		}
	}
}

func TestParseOpRefuses(t *testing.T) {
	for _, test := range []struct{ f, value, want string }{
		{"fly", "1", `there is no operation "fly"`},
		{"cas", "1", "want [old, new]"},
		{"cas", "[1]", "want [old, new]"},
		{"txn", "{}", "want a list of"},
		{"txn", `[["w",1,2]]`, "want a list of"},
		{"txn", `[["r",1]]`, "want a list of"},
		{"write", "\"\xff\"", "not valid UTF-8"},
	} {
		if _, err := kit.ParseOp(node.Request{F: test.f, Value: json.RawMessage(test.value)}); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s of %s: got %v, want %q", test.f, test.value, err, test.want)
		}
	}
}

func TestReadOnly(t *testing.T) {
	for value, want := range map[string]bool{
		`[]`: true, `[["r",1,null]]`: true, `[["r",1,null],["append",1,2]]`: false, `[["r","[\"append\",",null]]`: true,
	} {
		if got := parse(t, "txn", "", value).ReadOnly(); got != want {
			t.Errorf("%s: got %v", value, got)
		}
	}
}

type disk map[string][]byte

func (d disk) Read(key string) ([]byte, bool) { b, ok := d[key]; return b, ok }
func (d disk) Keys(prefix string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(d)), func(k string) bool { return !strings.HasPrefix(k, prefix) })
}

// A long log is loaded from disk in its order.
func TestLog(t *testing.T) {
	var l kit.Log[int]
	d := disk{"other": []byte("1")}
	for i := range 1234 {
		c := l.Add(i * i)
		d[c.Key] = c.Value
	}
	var again kit.Log[int]
	again.Load(node.NewEnv(node.Host{ID: "n1", Disk: d}))
	if !slices.Equal(l.All(), again.All()) || again.Len() != 1234 {
		t.Errorf("got %d entries", again.Len())
	}
	if got := again.From(1232, 10); !slices.Equal(got, []int{1232 * 1232, 1233 * 1233}) {
		t.Errorf("got %v", got)
	}
}

// Reply answers each waiting request once.
func TestPending(t *testing.T) {
	var p kit.Pending
	env := node.NewEnv(node.Host{ID: "n1"})
	env.Begin(0, 0)
	p.Reply(env, "a", 1)
	p.Wait("a", node.Request{ID: 7})
	p.Reply(env, "b", 1)
	p.Reply(env, "a", 1)
	p.Reply(env, "a", 2)
	if out := env.End(); len(out) != 1 || out[0].Req != 7 || string(out[0].Value) != "1" {
		t.Errorf("got %+v", out)
	}
}

func TestRetry(t *testing.T) {
	var r kit.Retry
	var at []time.Duration
	for now := time.Duration(0); now < 15*time.Second; now += 100 * time.Millisecond {
		if r.Due(now) {
			at = append(at, now)
			r.Sent(now, 300*time.Millisecond)
		}
	}
	want := []time.Duration{0, 300 * time.Millisecond, 900 * time.Millisecond, 2100 * time.Millisecond, 4500 * time.Millisecond, 9300 * time.Millisecond, 14100 * time.Millisecond}
	if !slices.Equal(at, want) {
		t.Errorf("sent at %v, want %v", at, want)
	}
}

func TestPlacesSortAsNumbers(t *testing.T) {
	for _, i := range []uint64{0, 1, 9, 15, 16, 255, 1 << 40, 1<<64 - 2} {
		if got, want := kit.Place(i), fmt.Sprintf("log/%016x", i); got != want {
			t.Errorf("place of %d: got %s, want %s", i, got, want)
		}
		if kit.Place(i) >= kit.Place(i+1) {
			t.Errorf("place of %d does not sort before the next", i)
		}
	}
}

func TestEffects(t *testing.T) {
	for want, changes := range map[string][]kit.Change{
		`[]`:                                nil,
		`[["w","a",1],["append",null,[2]]]`: {{Key: `"a"`, Value: json.RawMessage("1")}, {Key: "null", Value: json.RawMessage("[2]"), Append: true}},
	} {
		if got, err := json.Marshal(kit.Effects(changes)); err != nil || string(got) != want {
			t.Errorf("got %s, %v, want %s", got, err, want)
		}
	}
}
