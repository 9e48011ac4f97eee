package padding

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/internal/histories/variant"
)

func withSizes(f, value, sizes string) gen.Op {
	return gen.Op{F: f, Value: []byte(value), Ext: map[string]json.RawMessage{variant.SizesField: []byte(sizes)}}
}

func TestUnpadUndoesPad(t *testing.T) {
	for _, c := range []struct {
		op     gen.Op
		length int
	}{
		{withSizes("write", `7`, `[32]`), 34},
		{withSizes("enqueue", `0`, `[65536]`), 65538},
		{withSizes("cas", `[3,4]`, `[0,100]`), 106},
		{withSizes("txn", `[["poll",1,4],["send",3,"m7"],["abort"]]`, `[102]`), 140},
		{withSizes("write", `7`, `[1000000000000]`), 1},
	} {
		var l Ledger
		large := l.Pad(c.op)
		if plain, damaged := l.Unpad(c.op, large); len(large) != c.length || damaged || string(plain) != string(c.op.Value) {
			t.Errorf("%s became %d bytes, want %d, and then %s", c.op.Value, len(large), c.length, plain)
		}
	}
}

func TestEveryFlippedBitShows(t *testing.T) {
	var l Ledger
	large := l.Pad(withSizes("write", `17`, `[64]`))
	text := []byte(large[1 : len(large)-1])
	spoiled := [][]byte{nil, text[:3], make([]byte, 2), text[:40], text[1:], slices.Concat(text, text), make([]byte, 64)}
	for bit := range 8 * len(text) {
		flipped := slices.Clone(text)
		flipped[bit/8] ^= 1 << (bit % 8)
		spoiled = append(spoiled, flipped)
	}
	for _, text := range spoiled {
		result, _ := json.Marshal([]any{string(text), large})
		plain, damaged := l.Unpad(gen.Op{}, result)
		if !damaged || !json.Valid(plain) || !strings.HasPrefix(string(plain), `["damaged value`) || !strings.HasSuffix(string(plain), `,17]`) {
			t.Errorf("%q became %s", text, plain)
		}
	}
}

func TestValueOfAnotherSizeIsDamaged(t *testing.T) {
	var l Ledger
	write := withSizes("write", `7`, `[64]`)
	write.Key = []byte(`"k0"`)
	intact := string(l.Pad(write))
	l.Pad(withSizes("send", `[["send",3,"m7"]]`, `[64]`))
	for _, c := range []struct {
		f, key, result string
		damaged        bool
	}{
		{"read", `"k0"`, intact, false},
		{"read", `"k0"`, `7`, true},
		{"read", `"k0"`, `"7"`, true},
		{"read", `"k0"`, string(padded([]byte("7"), 65)), true},
		{"read", `"k0"`, `8`, false},
		{"read", `"k1"`, `7`, false},
		{"dequeue", `"k0"`, `7`, true},
		{"write", `"k0"`, `7`, false}, // a revision
		{"watch", `"k0"`, `[{"revision":7,"value":` + intact + `},{"progress":7}]`, false},
		{"watch", `"k0"`, `[{"revision":9,"value":7}]`, true},
		{"watch", ``, `[{"key":"k0","revision":9,"value":7}]`, true},
		{"watch", ``, `[{"key":"k1","revision":9,"value":7}]`, false},
		{"poll", ``, `[["poll",3,[[0,"m6"]]]]`, false},
		{"poll", ``, `[["poll",3,[[0,"m6"],[1,"m7"]]]]`, true},
		{"txn", ``, `[["send",3,[2,"m8"]],["poll",3,[[1,"m7"]]]]`, true},
		{"poll", ``, `[["poll",3,[7,[]]],5]`, false},
	} {
		op := gen.Op{F: c.f}
		if c.key != "" {
			op.Key = []byte(c.key)
		}
		plain, damaged := l.Unpad(op, []byte(c.result))
		if damaged != c.damaged || !json.Valid(plain) || strings.Contains(string(plain), "damaged value") != c.damaged ||
			!c.damaged && string(plain) != strings.Replace(c.result, intact, "7", 1) {
			t.Errorf("%s of %s: %s became %s", c.f, c.key, c.result, plain)
		}
	}
}
