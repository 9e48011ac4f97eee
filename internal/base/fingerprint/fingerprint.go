// Package fingerprint hashes a Go value with everything that it points to, unexported
// fields included. Two nodes with the same fingerprint have the same state.
package fingerprint

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unsafe"
)

// A Hasher computes fingerprints. It compiles an encoder for each type that it meets, so
// one Hasher should serve many values. It is not safe for concurrent use.
//
// These differences between values count:
//
//   - whether two pointers or maps are the same or only have equal contents
//   - whether a slice or map is nil or empty, since their JSON differs
//
// The order of maps does not count. Unless Strict is set, neither do capacities, or whether slices
// share an array.
type Hasher struct {
	// Opaque has the parts that do not count. A key is a type, such as *raft.RawNode, or the
	// path of a field, such as store.entries[]. There, [] stands for all elements.
	Opaque map[string]string
	// Strict is for callers that replace a value by another with the same fingerprint. Memory that
	// slices and pointers share then counts, with its capacity. So does the address of an opaque
	// function's code, which differs between programs. Captured variables never count.
	Strict bool

	encoders map[site]encoder
	out      []byte
	numbers  map[location]int // of each pointer and map, in the order of their first appearance
	open     []location       // slices whose elements are being encoded, to detect cycles
	spans    []span           // with Strict: the memory of each pointer and slice
	err      error
}

// An encoder appends the value at p to Hasher.out.
type encoder func(p unsafe.Pointer)

// A site is a type at a path. The path is nowhere if no opaque path lies below it, so that
// a recursive type has few sites.
type site struct {
	of   reflect.Type
	path string
}

const nowhere = "\x00"

// A location identifies a pointer, map or slice. A struct and its first field have the
// same address.
type location struct {
	at  unsafe.Pointer
	of  reflect.Type
	len int
}

// One of these bytes precedes each pointer, map, slice and interface.
const (
	isNil   = iota
	isNew   // the contents follow
	isKnown // the value was encoded before; for a pointer or map, its number follows
)

// Sum returns the fingerprint of v. Unless Strict is set, it is the same in each run of any
// program. Sum fails if a part of v is neither plain data nor opaque.
func (h *Hasher) Sum(v any) ([sha256.Size]byte, error) {
	if h.encoders == nil {
		h.encoders, h.numbers = map[site]encoder{}, map[location]int{}
	}
	h.out, h.spans, h.err = h.out[:0], h.spans[:0], nil
	h.encoder(reflect.TypeFor[any](), "", "")(unsafe.Pointer(&v))
	h.overlaps()
	clear(h.numbers)
	return sha256.Sum256(h.out), h.err
}

// encoder returns the encoder of type t at a path. name is the field's name for errors.
func (h *Hasher) encoder(t reflect.Type, path, name string) encoder {
	_, byPath := h.Opaque[path]
	_, byType := h.Opaque[t.String()]
	switch opaque := byPath || byType; {
	case opaque && h.Strict && t.Kind() == reflect.Func:
		return func(p unsafe.Pointer) { h.number(uint64(reflect.NewAt(t, p).Elem().Pointer())) }
	case opaque:
		return func(unsafe.Pointer) {}
	case t.Kind() == reflect.Func:
		return func(p unsafe.Pointer) {
			if *(*unsafe.Pointer)(p) != nil {
				h.refuse(t, name)
			}
		}
	case t.Kind() == reflect.Chan, t.Kind() == reflect.UnsafePointer:
		return func(unsafe.Pointer) { h.refuse(t, name) }
	}
	at := site{t, nowhere}
	for key := range h.Opaque { // any order gives the same answer
		if strings.HasPrefix(key, path) {
			at.path = path
		}
	}
	if known := h.encoders[at]; known != nil {
		return known
	}
	var compiled encoder
	h.encoders[at] = func(p unsafe.Pointer) { compiled(p) } // for a type that contains itself
	compiled = h.compile(t, at.path, name)
	h.encoders[at] = compiled
	return compiled
}

func (h *Hasher) refuse(t reflect.Type, name string) {
	if h.err == nil {
		h.err = fmt.Errorf("%s is a %s, which is not plain data", cmp.Or(name, "the value"), t)
	}
}

func (h *Hasher) compile(t reflect.Type, path, name string) encoder {
	switch t.Kind() {
	case reflect.Int, reflect.Int64, reflect.Uint, reflect.Uint64:
		if t.Size() == 8 {
			return func(p unsafe.Pointer) { h.number(*(*uint64)(p)) }
		}
	case reflect.String:
		return func(p unsafe.Pointer) { h.text(*(*string)(p)) }
	case reflect.Array:
		each, size, n := h.encoder(t.Elem(), path+"[]", name), t.Elem().Size(), t.Len()
		return func(p unsafe.Pointer) { elements(each, p, size, n) }
	case reflect.Struct:
		return h.fields(t, path)
	case reflect.Pointer:
		target, size := h.encoder(t.Elem(), path, name), t.Elem().Size()
		return func(p unsafe.Pointer) {
			if to := *(*unsafe.Pointer)(p); h.first(location{at: to, of: t}) {
				h.cover(to, size)
				target(to)
			}
		}
	case reflect.Slice:
		return h.slice(t, path, name)
	case reflect.Map:
		return h.entries(t, path, name)
	case reflect.Interface:
		return h.dynamic(t, path, name)
	}
	size := t.Size()
	return func(p unsafe.Pointer) { h.out = append(h.out, unsafe.Slice((*byte)(p), size)...) }
}

func (h *Hasher) number(n uint64) { h.out = binary.AppendUvarint(h.out, n) }

func (h *Hasher) text(s string) {
	h.number(uint64(len(s)))
	h.out = append(h.out, s...)
}

// elements encodes n adjacent values of the given size, the first of them at p.
func elements(each encoder, p unsafe.Pointer, size uintptr, n int) {
	for i := range uintptr(n) {
		each(unsafe.Add(p, i*size))
	}
}

func (h *Hasher) fields(t reflect.Type, path string) encoder {
	var encoders []encoder
	var offsets []uintptr
	for f := range t.Fields() {
		if f.Type.Size() > 0 {
			encoders = append(encoders, h.encoder(f.Type, strings.TrimPrefix(path+"."+f.Name, "."), "field "+f.Name+" of "+t.String()))
			offsets = append(offsets, f.Offset)
		}
	}
	return func(p unsafe.Pointer) {
		for i, encode := range encoders {
			encode(unsafe.Add(p, offsets[i]))
		}
	}
}

// first encodes the identity of a pointer or map, and reports whether its contents must
// follow.
func (h *Hasher) first(l location) bool {
	if l.at == nil {
		h.number(isNil)
		return false
	}
	if n, known := h.numbers[l]; known {
		h.number(isKnown)
		h.number(uint64(n))
		return false
	}
	h.numbers[l] = len(h.numbers)
	h.number(isNew)
	return true
}

func (h *Hasher) slice(t reflect.Type, path, name string) encoder {
	each, size, raw := h.encoder(t.Elem(), path+"[]", name), t.Elem().Size(), t.Elem().Kind() == reflect.Uint8
	return func(p unsafe.Pointer) {
		s := *(*[]byte)(p) // all slices have the same header
		l := location{unsafe.Pointer(unsafe.SliceData(s)), t, len(s)}
		switch h.cover(l.at, size*uintptr(cap(s))); {
		case s == nil:
			h.number(isNil)
		case raw:
			h.number(isNew)
			h.text(unsafe.String(unsafe.SliceData(s), len(s)))
		case len(s) > 0 && slices.Contains(h.open, l):
			h.number(isKnown)
		default:
			h.number(isNew)
			h.number(uint64(len(s)))
			h.open = append(h.open, l)
			elements(each, l.at, size, l.len)
			h.open = h.open[:len(h.open)-1]
		}
	}
}

// entries returns the encoder of a map. It sorts the entries by their encoded keys.
func (h *Hasher) entries(t reflect.Type, path, name string) encoder {
	key, value := h.encoder(t.Key(), path+"[key]", name), h.encoder(t.Elem(), path+"[]", name)
	type entry struct {
		key   []byte
		value reflect.Value
	}
	return func(p unsafe.Pointer) {
		if !h.first(location{at: *(*unsafe.Pointer)(p), of: t}) {
			return
		}
		m := reflect.NewAt(t, p).Elem()
		if h.number(uint64(m.Len())); m.Len() == 0 {
			return
		}
		all, k := make([]entry, 0, m.Len()), reflect.New(t.Key())
		for it := m.MapRange(); it.Next(); {
			v, from, pointers := reflect.New(t.Elem()), len(h.out), len(h.numbers)
			k.Elem().SetIterKey(it)
			v.Elem().SetIterValue(it)
			if key(k.UnsafePointer()); len(h.numbers) > pointers { // their numbers would depend on the order
				h.refuse(t, name)
			}
			all, h.out = append(all, entry{bytes.Clone(h.out[from:]), v}), h.out[:from]
		}
		slices.SortFunc(all, func(a, b entry) int { return bytes.Compare(a.key, b.key) })
		for _, e := range all {
			h.out = append(h.out, e.key...)
			value(e.value.UnsafePointer())
		}
	}
}

// dynamic returns the encoder of an interface: the name of its value's type, and the value.
func (h *Hasher) dynamic(t reflect.Type, path, name string) encoder {
	known := map[reflect.Type]encoder{}
	return func(p unsafe.Pointer) {
		v := reflect.NewAt(t, p).Elem().Elem()
		if !v.IsValid() {
			h.number(isNil)
			return
		}
		of := v.Type()
		if known[of] == nil {
			known[of] = h.encoder(of, path, name)
		}
		h.number(isNew)
		h.text(of.PkgPath())
		h.text(of.String())
		addressable := reflect.New(of)
		addressable.Elem().Set(v)
		known[of](addressable.UnsafePointer())
	}
}
