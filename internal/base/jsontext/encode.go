package jsontext

import (
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// A textWriter appends a value of one type to a buffer as JSON. It needs half of the time
// of encoding/json, which matters because nodes record many values. It returns false for
// rare values that it does not support. The caller then uses encoding/json.
type textWriter func(dst []byte, v reflect.Value) ([]byte, bool)

// textWriters caches the textWriter of each type. The entry of a type is nil if only
// encoding/json can encode it.
var textWriters sync.Map

// AppendValue appends v to dst as encoding/json does without escapes for HTML. It returns
// false if only encoding/json can encode v. v must not be nil.
func AppendValue(dst []byte, v any) ([]byte, bool) {
	t := reflect.TypeOf(v)
	known, ok := textWriters.Load(t)
	if !ok {
		known, _ = textWriters.LoadOrStore(t, textWriterOf(t))
	}
	if write := known.(textWriter); write != nil {
		return write(dst, reflect.ValueOf(v))
	}
	return dst, false
}

// textWriterOf returns the textWriter of type t, or nil if only encoding/json can encode
// t. The list within has the types that contain t. If t is itself in this list, it is
// recursive, and the result is nil.
func textWriterOf(t reflect.Type, within ...reflect.Type) textWriter {
	if t == reflect.TypeFor[json.RawMessage]() {
		return rawText
	}
	if Marshals(t) || slices.Contains(within, t) {
		return nil
	}
	within = append(slices.Clip(within), t)
	switch t.Kind() {
	case reflect.Bool:
		return func(dst []byte, v reflect.Value) ([]byte, bool) { return strconv.AppendBool(dst, v.Bool()), true }
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return func(dst []byte, v reflect.Value) ([]byte, bool) { return strconv.AppendInt(dst, v.Int(), 10), true }
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return func(dst []byte, v reflect.Value) ([]byte, bool) { return strconv.AppendUint(dst, v.Uint(), 10), true }
	case reflect.String:
		return stringText
	case reflect.Interface:
		return anyText
	case reflect.Array, reflect.Slice:
		if elem := textWriterOf(t.Elem(), within...); elem != nil && t.Elem().Kind() != reflect.Uint8 {
			return listText(elem)
		}
	case reflect.Pointer:
		if elem := textWriterOf(t.Elem(), within...); elem != nil {
			return pointerText(elem)
		}
	case reflect.Struct:
		return structText(t, within)
	}
	return nil
}

// Marshals reports whether t or a pointer to it has a method MarshalJSON or MarshalText.
func Marshals(t reflect.Type) bool {
	for _, own := range []reflect.Type{reflect.TypeFor[json.Marshaler](), reflect.TypeFor[encoding.TextMarshaler]()} {
		if t.Implements(own) || reflect.PointerTo(t).Implements(own) {
			return true
		}
	}
	return false
}

func rawText(dst []byte, v reflect.Value) ([]byte, bool) {
	if v.IsNil() {
		return append(dst, "null"...), true
	}
	b := v.Bytes()
	return append(dst, b...), len(b) > 0 && SkipCanonical(b, 0, 0) == len(b)
}

// stringText supports printable ASCII only: encoding/json escapes some other characters in
// its own way.
func stringText(dst []byte, v reflect.Value) ([]byte, bool) {
	s := v.String()
	for i := range len(s) {
		if s[i] < ' ' || s[i] > '~' {
			return dst, false
		}
	}
	return AppendString(dst, s), true
}

func anyText(dst []byte, v reflect.Value) ([]byte, bool) {
	if v.IsNil() {
		return append(dst, "null"...), true
	}
	return AppendValue(dst, v.Interface())
}

func listText(elem textWriter) textWriter {
	return func(dst []byte, v reflect.Value) (_ []byte, ok bool) {
		if v.Kind() == reflect.Slice && v.IsNil() {
			return append(dst, "null"...), true
		}
		dst = append(dst, '[')
		for i := range v.Len() {
			if i > 0 {
				dst = append(dst, ',')
			}
			if dst, ok = elem(dst, v.Index(i)); !ok {
				return dst, false
			}
		}
		return append(dst, ']'), true
	}
}

func pointerText(elem textWriter) textWriter {
	return func(dst []byte, v reflect.Value) ([]byte, bool) {
		if v.IsNil() {
			return append(dst, "null"...), true
		}
		return elem(dst, v.Elem())
	}
}

func structText(t reflect.Type, within []reflect.Type) textWriter {
	type field struct {
		at    int
		name  string // with its quotes and colon
		empty bool   // it is left out if it is empty
		textWriter
	}
	var fields []field
	names := map[string]bool{}
	for i := range t.NumField() {
		f := t.Field(i)
		tag := f.Tag.Get("json")
		if !f.IsExported() && !f.Anonymous || tag == "-" {
			continue
		}
		name, options, _ := strings.Cut(tag, ",")
		if name == "" {
			name = f.Name
		}
		one := field{at: i, empty: options == "omitempty", textWriter: textWriterOf(f.Type, within...)}
		quoted, plain := stringText(nil, reflect.ValueOf(name))
		if one.textWriter == nil || f.Anonymous || names[name] || !plain || strings.ContainsAny(name, `<>&"\`) || options != "" && !one.empty {
			return nil
		}
		one.name, names[name] = string(quoted)+":", true
		fields = append(fields, one)
	}
	return func(dst []byte, v reflect.Value) (_ []byte, ok bool) {
		open := len(dst)
		dst = append(dst, '{')
		for _, f := range fields {
			part := v.Field(f.at)
			if f.empty && empty(part) {
				continue
			}
			if len(dst) > open+1 {
				dst = append(dst, ',')
			}
			if dst, ok = f.textWriter(append(dst, f.name...), part); !ok {
				return dst, false
			}
		}
		return append(dst, '}'), true
	}
}

// empty reports whether encoding/json omits v from a field with the option omitempty.
func empty(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Array, reflect.Slice, reflect.String:
		return v.Len() == 0
	case reflect.Struct:
		return false
	}
	return v.IsZero()
}
