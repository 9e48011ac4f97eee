package node

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/internal/testaid/short"
)

type (
	// everything has a field of each kind that the codec supports.
	everything struct {
		Bool    bool
		Small   int8
		Span    time.Duration
		Big     uint64
		Share   float64
		Name    ID
		Raw     []byte
		Value   json.RawMessage
		Words   []string
		Sets    [][]bool
		ByID    map[ID]int
		ByCount map[int]string
		Point   *plain
		Self    *everything
		Nested  struct {
			A, B uint8
			Deep map[string][]plain `json:"deep,omitempty"`
		}
		Empty  []struct{}
		Any    any
		When   time.Time
		Mixed  embeds
		Array  [2]int
		Hidden chan int `json:"-"`
	}
	embeds struct {
		plain
		C int
	}
)

// fill sets v and its parts to random values, down to the given depth.
func fill(r *rand.Rand, v reflect.Value, deep int) {
	some := r.IntN(4) > 0 && deep > 0
	switch v.Interface().(type) {
	case json.RawMessage:
		v.SetBytes([]byte([]string{`null`, `1`, `"<&>"`, `{"a":[]}`}[r.IntN(4)]))
		return
	case time.Time:
		v.Set(reflect.ValueOf(time.Unix(r.Int64N(1e9), 0).UTC()))
		return
	}
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(some)
	case reflect.Int, reflect.Int8, reflect.Int64:
		v.SetInt(int64(r.Uint64()) >> r.IntN(64))
	case reflect.Uint8, reflect.Uint64:
		v.SetUint(r.Uint64() >> r.IntN(64))
	case reflect.Float64:
		v.SetFloat(r.NormFloat64())
	case reflect.String:
		v.SetString(strings.Repeat("ü<", r.IntN(100)))
	case reflect.Interface:
		v.Set(reflect.ValueOf("some"))
	case reflect.Pointer:
		if some {
			v.Set(reflect.New(v.Type().Elem()))
			fill(r, v.Elem(), deep-1)
		}
	case reflect.Slice:
		if some {
			v.Set(reflect.MakeSlice(v.Type(), r.IntN(4), 4))
		}
		for i := range v.Len() {
			fill(r, v.Index(i), deep-1)
		}
	case reflect.Array:
		for i := range v.Len() {
			fill(r, v.Index(i), deep-1)
		}
	case reflect.Map:
		if some {
			v.Set(reflect.MakeMap(v.Type()))
			for range r.IntN(4) {
				key, elem := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
				fill(r, key, deep-1)
				fill(r, elem, deep-1)
				v.SetMapIndex(key, elem)
			}
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() && f.Tag.Get("json") != "-" {
				fill(r, v.Field(i), deep-1)
			}
		}
	}
}

// A decoded message equals one that was sent as JSON. Its encoding is always the same, and
// a truncated one is rejected.
func TestMessagesBringWhatJSONDoes(t *testing.T) {
	c := Messages(everything{})
	r := rand.New(rand.NewPCG(1, 1))
	for range short.Rounds(5000) {
		var m everything
		fill(r, reflect.ValueOf(&m).Elem(), 5)
		b := c.Append(nil, m)
		got, err := c.Decode(b)
		if err != nil {
			t.Fatalf("%+v: %v", m, err)
		}
		if want, have := string(marshalJSON(m)), string(marshalJSON(got)); want != have {
			t.Fatalf("%s became\n%s", want, have)
		}
		if string(c.Append(nil, got)) != string(b) {
			t.Fatalf("%s is encoded in two ways", marshalJSON(m))
		}
		if _, err := c.Decode(b[:r.IntN(len(b))]); err == nil {
			t.Fatalf("a part of %x is a message", b)
		}
		if _, err := c.Decode(append(b, 0)); err == nil {
			t.Fatalf("%x and another byte are a message", b)
		}
	}
}

func BenchmarkMessages(b *testing.B) {
	type entry struct {
		ID    string
		Value json.RawMessage
		Seq   int
	}
	type ship struct {
		From    uint64
		Entries []entry
	}
	m := ship{7, []entry{{"n1.1.7", json.RawMessage(`[1,2]`), 7}, {"n2.1.8", json.RawMessage(`12`), 8}}}
	c := Messages(ship{})
	b.Run("binary", func(b *testing.B) {
		for b.Loop() {
			if _, err := c.Decode(c.Append(nil, m)); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("json", func(b *testing.B) {
		for b.Loop() {
			var got ship
			if err := json.Unmarshal(marshalJSON(m), &got); err != nil {
				b.Fatal(err)
			}
		}
	})
}
