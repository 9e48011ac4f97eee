package node

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Values without an AppendBinary are encoded field by field: integers as varints, strings
// and lists after their length, maps in the order of their keys. Other types are encoded as
// JSON, for example interfaces, types with a MarshalJSON or MarshalText, and types that
// contain themselves.
//
// Encoding takes much of a simulation's time. Therefore the form of a type is computed
// only once, and then works with addresses. This takes two thirds of the time of plain
// reflection.

// A form encodes and decodes values of one type. Both functions get a pointer to the
// value.
type form struct {
	write func(dst []byte, p unsafe.Pointer) []byte
	read  func(b []byte, p unsafe.Pointer) (rest []byte, err error) // the value at p must be zero before
}

var errShort = errors.New("it ends too early")

// scalars has the encoder and decoder for each kind of boolean, number and string.
var scalars = map[reflect.Kind]form{
	reflect.Bool:    {writeBool, readBool},
	reflect.Int:     signed[int](),
	reflect.Int8:    signed[int8](),
	reflect.Int16:   signed[int16](),
	reflect.Int32:   signed[int32](),
	reflect.Int64:   signed[int64](),
	reflect.Uint:    unsigned[uint](),
	reflect.Uint8:   unsigned[uint8](),
	reflect.Uint16:  unsigned[uint16](),
	reflect.Uint32:  unsigned[uint32](),
	reflect.Uint64:  unsigned[uint64](),
	reflect.Float32: float[float32](),
	reflect.Float64: float[float64](),
	reflect.String:  {writeString, readString},
}

// formOf returns the encoder and decoder for values of type t. The list within has the
// types that contain t. If t is itself in this list, it is recursive, and its values are
// encoded as JSON.
func formOf(t reflect.Type, within ...reflect.Type) form {
	if t == reflect.TypeFor[json.RawMessage]() {
		return bytesForm
	}
	if jsontext.Marshals(t) || slices.Contains(within, t) {
		return jsonForm(t)
	}
	within = append(slices.Clip(within), t)
	if scalar, ok := scalars[t.Kind()]; ok {
		return scalar
	}
	switch t.Kind() {
	case reflect.Slice:
		if t.Elem().Kind() == reflect.Uint8 {
			return bytesForm
		}
		return sliceForm(t, formOf(t.Elem(), within...))
	case reflect.Map:
		if key := t.Key().Kind(); key == reflect.String || key >= reflect.Int && key <= reflect.Uint64 {
			return mapForm(t, formOf(t.Key(), within...), formOf(t.Elem(), within...))
		}
	case reflect.Pointer:
		return pointerForm(t.Elem(), formOf(t.Elem(), within...))
	case reflect.Struct:
		return structForm(t, within)
	}
	return jsonForm(t)
}

// number reads an unsigned varint.
func number(b []byte) (n uint64, rest []byte, err error) {
	if len(b) > 0 && b[0] < 0x80 { // as most are
		return uint64(b[0]), b[1:], nil
	}
	n, size := binary.Uvarint(b)
	if size <= 0 {
		return 0, nil, errShort
	}
	return n, b[size:], nil
}

// length reads the length of a slice, map or byte string. The encoding stores the length
// plus one, because 0 stands for nil. For nil, length returns -1. It fails if rest has
// fewer bytes than the value has elements: each element takes at least one byte.
func length(b []byte) (n int, rest []byte, err error) {
	size, rest, err := number(b)
	if err == nil && size > uint64(len(rest))+1 {
		err = errShort
	}
	return int(size) - 1, rest, err
}

func writeBool(dst []byte, p unsafe.Pointer) []byte {
	if *(*bool)(p) {
		return append(dst, 1)
	}
	return append(dst, 0)
}

func readBool(b []byte, p unsafe.Pointer) ([]byte, error) {
	n, b, err := number(b)
	*(*bool)(p) = n != 0
	return b, err
}

func signed[T int | int8 | int16 | int32 | int64]() form {
	return form{
		func(dst []byte, p unsafe.Pointer) []byte { return binary.AppendVarint(dst, int64(*(*T)(p))) },
		func(b []byte, p unsafe.Pointer) ([]byte, error) {
			n, size := binary.Varint(b)
			if size <= 0 || int64(T(n)) != n {
				return nil, fmt.Errorf("%.10x is no %T", b, T(0))
			}
			*(*T)(p) = T(n)
			return b[size:], nil
		},
	}
}

func unsigned[T uint | uint8 | uint16 | uint32 | uint64]() form {
	return form{
		func(dst []byte, p unsafe.Pointer) []byte { return binary.AppendUvarint(dst, uint64(*(*T)(p))) },
		func(b []byte, p unsafe.Pointer) ([]byte, error) {
			n, rest, err := number(b)
			if err == nil && uint64(T(n)) != n {
				err = fmt.Errorf("%.10x is no %T", b, T(0))
			}
			*(*T)(p) = T(n)
			return rest, err
		},
	}
}

func float[T float32 | float64]() form {
	return form{
		func(dst []byte, p unsafe.Pointer) []byte {
			return binary.LittleEndian.AppendUint64(dst, math.Float64bits(float64(*(*T)(p))))
		},
		func(b []byte, p unsafe.Pointer) ([]byte, error) {
			if len(b) < 8 {
				return nil, errShort
			}
			*(*T)(p) = T(math.Float64frombits(binary.LittleEndian.Uint64(b)))
			return b[8:], nil
		},
	}
}

func writeString(dst []byte, p unsafe.Pointer) []byte {
	s := *(*string)(p)
	return append(binary.AppendUvarint(dst, uint64(len(s))), s...)
}

func readString(b []byte, p unsafe.Pointer) ([]byte, error) {
	n, b, err := number(b)
	if err != nil || n > uint64(len(b)) {
		return nil, errShort
	}
	*(*string)(p) = string(b[:n])
	return b[n:], nil
}

var bytesForm = form{
	func(dst []byte, p unsafe.Pointer) []byte {
		s := *(*[]byte)(p)
		if s == nil {
			return append(dst, 0)
		}
		return append(binary.AppendUvarint(dst, uint64(len(s))+1), s...)
	},
	func(b []byte, p unsafe.Pointer) ([]byte, error) {
		n, b, err := length(b)
		if err != nil || n < 0 {
			return b, err
		}
		*(*[]byte)(p) = append(make([]byte, 0, n), b[:n]...)
		return b[n:], nil
	},
}

func sliceForm(t reflect.Type, elem form) form {
	size := t.Elem().Size()
	return form{
		func(dst []byte, p unsafe.Pointer) []byte {
			s := reflect.NewAt(t, p).Elem()
			if s.IsNil() {
				return append(dst, 0)
			}
			n, first := s.Len(), s.UnsafePointer()
			dst = binary.AppendUvarint(dst, uint64(n)+1)
			for i := range n {
				dst = elem.write(dst, unsafe.Add(first, uintptr(i)*size))
			}
			return dst
		},
		func(b []byte, p unsafe.Pointer) ([]byte, error) {
			n, b, err := length(b)
			if err != nil || n < 0 {
				return b, err
			}
			s := reflect.MakeSlice(t, n, n)
			reflect.NewAt(t, p).Elem().Set(s)
			first := s.UnsafePointer()
			for i := 0; i < n && err == nil; i++ {
				b, err = elem.read(b, unsafe.Add(first, uintptr(i)*size))
			}
			return b, err
		},
	}
}

func mapForm(t reflect.Type, key, elem form) form {
	return form{
		func(dst []byte, p unsafe.Pointer) []byte {
			m := reflect.NewAt(t, p).Elem()
			if m.IsNil() {
				return append(dst, 0)
			}
			n := m.Len()
			keys, elems := reflect.MakeSlice(reflect.SliceOf(t.Key()), n, n), reflect.MakeSlice(reflect.SliceOf(t.Elem()), n, n)
			order := make([]int, n)
			for i, entries := 0, m.MapRange(); entries.Next(); i++ {
				keys.Index(i).SetIterKey(entries)
				elems.Index(i).SetIterValue(entries)
				order[i] = i
			}
			slices.SortFunc(order, func(i, j int) int { return compare(keys.Index(i), keys.Index(j)) })
			dst = binary.AppendUvarint(dst, uint64(n)+1)
			for _, i := range order {
				dst = key.write(dst, keys.Index(i).Addr().UnsafePointer())
				dst = elem.write(dst, elems.Index(i).Addr().UnsafePointer())
			}
			return dst
		},
		func(b []byte, p unsafe.Pointer) ([]byte, error) {
			n, b, err := length(b)
			if err != nil || n < 0 {
				return b, err
			}
			m := reflect.MakeMapWithSize(t, n)
			reflect.NewAt(t, p).Elem().Set(m)
			k, e := reflect.New(t.Key()), reflect.New(t.Elem())
			for i := 0; i < n && err == nil; i++ {
				k.Elem().SetZero()
				e.Elem().SetZero()
				if b, err = key.read(b, k.UnsafePointer()); err == nil {
					b, err = elem.read(b, e.UnsafePointer())
				}
				m.SetMapIndex(k.Elem(), e.Elem())
			}
			return b, err
		},
	}
}

// compare orders two map keys of the same type: strings or integers.
func compare(a, b reflect.Value) int {
	switch {
	case a.CanInt():
		return cmp.Compare(a.Int(), b.Int())
	case a.CanUint():
		return cmp.Compare(a.Uint(), b.Uint())
	}
	return strings.Compare(a.String(), b.String())
}

// pointerForm returns the encoder and decoder for pointers to values of type t. The
// parameter elem encodes and decodes these values.
func pointerForm(t reflect.Type, elem form) form {
	return form{
		func(dst []byte, p unsafe.Pointer) []byte {
			to := *(*unsafe.Pointer)(p)
			if to == nil {
				return append(dst, 0)
			}
			return elem.write(append(dst, 1), to)
		},
		func(b []byte, p unsafe.Pointer) ([]byte, error) {
			there, b, err := number(b)
			if err != nil || there == 0 {
				return b, err
			}
			to := reflect.New(t).UnsafePointer()
			*(*unsafe.Pointer)(p) = to
			return elem.read(b, to)
		},
	}
}

// structForm returns the encoder and decoder for structs of type t. It includes the
// fields that encoding/json would encode. The list within has the types that contain t:
// see formOf.
//
// Fields can be pointers to numbers, booleans or strings. The decoder allocates these
// values in one block for each struct, which is faster.
func structForm(t reflect.Type, within []reflect.Type) form {
	type field struct {
		form
		offset  uintptr
		pointed bool    // the field points to a scalar, and form is that of the scalar
		place   uintptr // offset of this scalar in the struct that holds them all
		name    string
	}
	var fields []field
	var scalar []reflect.StructField
	for i := range t.NumField() {
		f := t.Field(i)
		if !f.IsExported() && !f.Anonymous || f.Tag.Get("json") == "-" {
			continue
		}
		one := field{form: formOf(f.Type, within...), offset: f.Offset, name: f.Name}
		if f.Type.Kind() == reflect.Pointer {
			if _, one.pointed = scalars[f.Type.Elem().Kind()]; one.pointed {
				one.form = formOf(f.Type.Elem(), within...)
				scalar = append(scalar, reflect.StructField{Name: f.Name, Type: f.Type.Elem()})
			}
		}
		fields = append(fields, one)
	}
	if len(fields) == 0 {
		return jsonForm(t) // otherwise elements of a slice would take no bytes, see length
	}
	all := reflect.StructOf(scalar)
	for i, next := 0, 0; i < len(fields); i++ {
		if fields[i].pointed {
			fields[i].place, next = all.Field(next).Offset, next+1
		}
	}
	return form{
		func(dst []byte, p unsafe.Pointer) []byte {
			for i := range fields {
				f := &fields[i]
				at := unsafe.Add(p, f.offset)
				if f.pointed {
					if at = *(*unsafe.Pointer)(at); at == nil {
						dst = append(dst, 0)
						continue
					}
					dst = append(dst, 1)
				}
				dst = f.write(dst, at)
			}
			return dst
		},
		func(b []byte, p unsafe.Pointer) (_ []byte, err error) {
			var together unsafe.Pointer
			for i := range fields {
				f := &fields[i]
				at := unsafe.Add(p, f.offset)
				if f.pointed {
					var there uint64
					if there, b, err = number(b); err == nil && there == 0 {
						continue
					}
					if together == nil {
						together = reflect.New(all).UnsafePointer()
					}
					to := unsafe.Add(together, f.place)
					*(*unsafe.Pointer)(at), at = to, to
				}
				if err == nil {
					b, err = f.read(b, at)
				}
				if err != nil {
					return nil, fmt.Errorf("%s: %w", f.name, err)
				}
			}
			return b, nil
		},
	}
}

func jsonForm(t reflect.Type) form {
	return form{
		func(dst []byte, p unsafe.Pointer) []byte {
			text := marshalJSON(reflect.NewAt(t, p).Elem().Interface())
			return append(binary.AppendUvarint(dst, uint64(len(text))), text...)
		},
		func(b []byte, p unsafe.Pointer) ([]byte, error) {
			n, b, err := number(b)
			if err != nil || n > uint64(len(b)) {
				return nil, errShort
			}
			return b[n:], json.Unmarshal(b[:n], reflect.NewAt(t, p).Interface())
		},
	}
}
