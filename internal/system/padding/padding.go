// Package padding implements the variant large-values. A value is padded on its way to the client,
// and is verified and unpadded on its way back. So generators, histories and checkers see only the
// small values, and a client merely stores strings.
//
// The value 7 with the size 4096 becomes the string "7:4096:", followed by random letters and digits.
// The value and the size determine these.
package padding

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
)

// SizeMin and SizeMax are the least and the greatest length of a padded value.
const SizeMin, SizeMax = 32, 64 << 10

// shortName matches the strings in results that are neither padded values nor their remains: keys,
// messages, and the names of steps and fields.
var shortName = regexp.MustCompile(fmt.Sprintf(`^"[^:\\]{1,%d}"$`, SizeMin-1))

// InEffect reports whether values are padded, given the run's requests and the variants that its client supports.
func InEffect(requests []system.Request, supports []string) bool {
	ofVariant := func(r system.Request) bool { return r.Variant == variant.LargeValues }
	return slices.Contains(supports, variant.LargeValues) && slices.ContainsFunc(requests, ofVariant)
}

// Pad returns the argument of op, with its values padded to the sizes that Sized has chosen.
func (l *Ledger) Pad(op histories.Op) json.RawMessage {
	var sizes []int
	if json.Unmarshal(op.Ext[variant.SizesField], &sizes) != nil {
		return op.Value
	}
	i := -1
	return MapValues(op, func(value []byte) []byte {
		if i++; i >= len(sizes) || !possible(sizes[i]) {
			return value
		}
		name := bytes.Trim(value, `"`)
		l.sizes.Store(entry{string(op.Key), string(name)}, sizes[i])
		return padded(name, sizes[i])
	})
}

func possible(size int) bool { return SizeMin <= size && size <= SizeMax }

// MapValues returns the argument of op after f has replaced each value that op writes or expects.
func MapValues(op histories.Op, f func(value []byte) []byte) json.RawMessage {
	_, isNumber := jsontext.Integer(op.Value)
	var pair [2]json.RawMessage
	var steps [][]json.RawMessage
	switch {
	case isNumber && (op.F == "write" || op.F == "enqueue"):
		return f(op.Value)
	case op.F == "cas" && json.Unmarshal(op.Value, &pair) == nil:
		return fmt.Appendf(nil, "[%s,%s]", f(pair[0]), f(pair[1]))
	case json.Unmarshal(op.Value, &steps) == nil:
		for _, step := range steps {
			if len(step) == 3 && string(step[0]) == `"send"` {
				step[2] = f(step[2])
			}
		}
		return histories.Encode(steps)
	}
	return op.Value
}

// padded returns the JSON string of size characters that stands for a number or a message.
func padded(name []byte, size int) []byte {
	const alphabet = "abcdefghijklmnopqrstuvwxyz234567"
	text := fmt.Appendf(make([]byte, 0, size+2), `"%s:%d:`, name, size)
	for r := Source(0, text); len(text) <= size; {
		text = append(text, alphabet[r.Uint64()%uint64(len(alphabet))])
	}
	return append(text, '"')
}

// Source returns random numbers that depend only on seed and text.
func Source(seed uint64, text []byte) *rand.PCG {
	h := fnv.New64a()
	h.Write(text)
	return rand.NewPCG(seed, h.Sum64())
}

// Unpad returns the result of op, which must be valid JSON, with the original values in place of padded
// ones. Any other string is a damaged value, unless it is a short name. So is a value that was written
// with another size. A damaged value becomes a description, which checkers report as a value that no
// client wrote.
func (l *Ledger) Unpad(op histories.Op, result []byte) (plain json.RawMessage, damaged bool) {
	result = mapReturned(op, result, l.resized)
	for {
		begin := bytes.IndexByte(result, '"')
		if begin < 0 {
			return append(plain, result...), damaged
		}
		end := begin + 1
		for ; result[end] != '"'; end++ {
			if result[end] == '\\' {
				end++
			}
		}
		value, intact := original(result[begin : end+1])
		plain = append(append(plain, result[:begin]...), value...)
		result, damaged = result[end+1:], damaged || !intact
	}
}

// original returns the value for which a JSON string stands, or the description of a damaged one.
func original(quoted []byte) (value []byte, intact bool) {
	if shortName.Match(quoted) {
		return quoted, true
	}
	if bytes.HasPrefix(quoted[1:], []byte(damagedPrefix)) {
		return quoted, false
	}
	name, rest, _ := bytes.Cut(quoted[1:], []byte(":"))
	digits, _, _ := bytes.Cut(rest, []byte(":"))
	size, _ := strconv.Atoi(string(digits))
	if !possible(size) || !bytes.Equal(quoted, padded(name, size)) {
		return describe(quoted), false
	}
	if _, isNumber := jsontext.Integer(name); isNumber {
		return name, true
	}
	return histories.Encode(string(name)), true
}

const damagedPrefix = "damaged value of "

// describe returns the JSON string that stands for a damaged value.
func describe(value []byte) []byte {
	text := string(value)
	_ = json.Unmarshal(value, &text) // any other type than a string keeps its JSON text
	return histories.Encode(fmt.Sprintf("%s%d bytes: %.20s…", damagedPrefix, len(text), text))
}
