package synth

import (
	"encoding/json"
	"fmt"
	"io"
	"strconv"

	"github.com/torture-harness/torture/histories"
)

// Format is the text format of a history, named by the suffix of its files.
type Format string

// All formats have one op on each line.
const (
	JSONLines Format = "jsonl"
	EDN       Format = "edn"  // as Jepsen writes it
	JSONArray Format = "json" // for elle-cli
)

// Validate returns an error if f is none of the formats.
func (f Format) Validate() error {
	if f != JSONLines && f != EDN && f != JSONArray {
		return fmt.Errorf("--format %q: want jsonl, edn or json (one array)", string(f))
	}
	return nil
}

// Write writes the history that o describes to w, while it generates it. It returns the
// number of ops, which is twice the number of calls. The first op has this number too, as
// histories.OpsMark.
func Write(w io.Writer, o Options, f Format) (n int, err error) {
	if err := f.Validate(); err != nil {
		return 0, err
	}
	ops, err := Ops(o)
	if err != nil {
		return 0, err
	}
	const chunk = 256 << 10
	var text []byte
	for op := range ops {
		if n == 0 {
			op.Ext = map[string]json.RawMessage{histories.OpsMark: histories.Complete.Mark(countOps(o))}
		}
		switch {
		case f == JSONLines:
			text = append(histories.AppendJSON(text, op), '\n')
		case f == EDN:
			text = append(appendEDN(text, op), '\n')
		case n == 0:
			text = histories.AppendForJepsen(append(text, "[\n"...), op)
		default:
			text = histories.AppendForJepsen(append(text, ",\n"...), op)
		}
		n++
		if len(text) >= chunk {
			if _, err := w.Write(text); err != nil {
				return n, err
			}
			text = text[:0]
		}
	}
	if f == JSONArray {
		text = append(text, "\n]\n"...)
	}
	_, err = w.Write(text)
	return n, err
}

// appendEDN appends op with its fields in Jepsen's order. A key is part of the value.
func appendEDN(dst []byte, op histories.Op) []byte {
	dst = appendInt(append(dst, "{:index "...), op.Index)
	dst = strconv.AppendInt(append(dst, ", :time "...), int64(op.Time), 10)
	dst = append(append(dst, ", :type :"...), op.Type.String()...)
	dst = appendInt(append(dst, ", :process "...), int(op.Process))
	dst = append(append(append(dst, ", :f :"...), op.F...), ", :value "...)
	if op.Key == nil {
		dst = appendEDNValue(dst, op.Value)
	} else {
		dst = appendEDNValue(append(append(append(dst, '['), op.Key...), ' '), op.Value)
		dst = append(dst, "], :"+histories.KeyMark+" true"...)
	}
	if op.Final {
		dst = append(dst, ", :final true"...)
	}
	if op.Error != "" {
		dst = append(append(append(dst, `, :error "`...), op.Error...), '"')
	}
	if mark := op.Ext[histories.OpsMark]; mark != nil {
		dst = append(append(dst, ", :"+histories.OpsMark+" "...), mark...)
	}
	return append(dst, '}')
}

// appendEDNValue appends a JSON value of this package as EDN. Its strings are words, which
// become keywords, or numbers that name the members of an object.
func appendEDNValue(dst, value []byte) []byte {
	if value == nil {
		return append(dst, "nil"...)
	}
	for i := 0; i < len(value); i++ {
		switch c := value[i]; c {
		case ',', ':':
			dst = append(dst, ' ')
		case 'n':
			dst = append(dst, "nil"...)
			i += len("null") - 1
		case '"':
			if value[i+1] > '9' {
				dst = append(dst, ':')
			}
			for i++; value[i] != '"'; i++ {
				dst = append(dst, value[i])
			}
		default:
			dst = append(dst, c)
		}
	}
	return dst
}
