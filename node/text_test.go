package node

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// A textWriter writes the same as encoding/json, or reports that it cannot.
func TestTextsAreJSON(t *testing.T) {
	type part struct {
		ID    ID              `json:"id"`
		Value json.RawMessage `json:"v"`
		Seq   int             `json:"n,omitempty"`
		Early bool            `json:",omitempty"`
		Words []string        `json:"words,omitempty"`
		Pair  [2]any
		Next  *uint64 `json:"next,omitempty"`
		Inner struct{ A, B int8 }
		Skip  int `json:"-"`
		small int
	}
	type late struct {
		Count int `json:"count,string"`
	}
	n := uint64(1 << 63)
	for _, c := range []struct {
		v    any
		text bool // a textWriter supports it
	}{
		{part{ID: "n1.2.3", Value: json.RawMessage(`[1,"ü"]`), Pair: [2]any{"<&>", 1}, Next: &n, small: 1}, true},
		{[]part{{Seq: -1, Words: []string{"a", ""}, Early: true}, {Words: []string{}}}, true},
		{[]part(nil), true},
		{map[string]int{"b": 1, "a": 2}, false},
		{part{ID: `"k1" and \n`}, true},
		{part{ID: "\n"}, false},
		{part{ID: "\u2028"}, false},
		{part{ID: "\xff"}, false},
		{part{Value: json.RawMessage(" 1 ")}, false},
		{part{Pair: [2]any{time.Second, time.Time{}}}, false},
		{[]byte("bytes"), false},
		{[2]uint8{1, 2}, false},
		{0.1, false},
		{late{1}, false},
		{struct {
			part
			A int
		}{}, false},
	} {
		want, err := marshalUnescaped(c.v)
		if err != nil {
			t.Fatal(err)
		}
		got, ok := jsontext.AppendValue(nil, c.v)
		if ok != c.text || ok && string(got) != string(want) {
			t.Errorf("%+v: %s, %t, want %s, %t", c.v, got, ok, want, c.text)
		}
		if got := marshalJSON(c.v); string(got) != string(want) {
			t.Errorf("%+v became %s, want %s", c.v, got, want)
		}
	}

	r := rand.New(rand.NewPCG(1, 1))
	for range 2000 {
		var v struct {
			Bool  bool
			Small int8
			Span  time.Duration
			Big   uint64
			Name  ID
			Value json.RawMessage `json:",omitempty"`
			Words [][]string
			Point *plain
		}
		fill(r, reflect.ValueOf(&v).Elem(), 4)
		want, _ := marshalUnescaped(v)
		if got := marshalJSON(v); string(got) != string(want) {
			t.Fatalf("got %s, want %s", got, want)
		}
	}
}

func BenchmarkText(b *testing.B) {
	v := struct {
		Idx uint64 `json:"idx"`
		Op  string `json:"op"`
	}{7, "n1.1.7"}
	b.Run("text", func(b *testing.B) {
		for b.Loop() {
			marshalJSON(v)
		}
	})
	b.Run("json", func(b *testing.B) {
		for b.Loop() {
			_, _ = marshalUnescaped(v)
		}
	})
}
