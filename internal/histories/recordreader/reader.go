// Package recordreader decodes the records of a history into the structs of package record, for checkers
// and explanations. Nodes encode their records with other code.
//
// It does not use encoding/json, which takes a missing field for zero, rejects numbers as names,
// and is too slow for histories with millions of records.
package recordreader

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/node"
)

// Reader decodes the records of one history. It is not safe for concurrent use.
type Reader struct {
	h        histories.History
	kinds    []*buffer // for Read
	copies   []*buffer // for As
	last     *buffer   // of the latest Read
	findings Findings  // nil unless the reader serves a checker
}

// A buffer is a struct that is reused for all records of one type.
type buffer struct {
	name      string
	record    record.Record // a pointer to the struct
	fields    []field
	ambiguous bool // the latest record gives a field two values
}

// A field is a field of a buffer, with the rules of its tag want.
type field struct {
	name, alias           string
	value                 reflect.Value
	text                  []byte           // in the latest record
	raw                   *json.RawMessage // the field itself if it has this type, for which null is a value
	valid                 bool             // the latest record has the field, and it fits the type
	optional, unjudged    bool
	defaults, id, anycase bool
	natural, nonzero      bool
	choices               []string
}

// New returns a reader whose method Read decodes the given kinds of records.
func New(h histories.History, kinds ...record.Record) *Reader {
	r := &Reader{h: h}
	for _, kind := range kinds {
		r.kinds = append(r.kinds, newBuffer(reflect.TypeOf(kind)))
	}
	return r
}

// Findings is the part of checker.Findings that a Reader needs.
type Findings interface {
	Undecided(why string)
	Skipped(what string)
}

// Judging returns r, set up for a checker. Fields with the rule id then keep their JSON text.
// A malformed optional field is reported to findings instead of as an error, so anomalies still count.
func (r *Reader) Judging(findings Findings) *Reader {
	r.findings = findings
	return r
}

func newBuffer(t reflect.Type) *buffer {
	v := reflect.New(t)
	b := &buffer{record: v.Interface().(record.Record)}
	b.name = b.record.Name()
	for _, declared := range reflect.VisibleFields(t) {
		if declared.Anonymous {
			continue
		}
		name, _, _ := strings.Cut(declared.Tag.Get("json"), ",")
		rules := strings.Split(declared.Tag.Get("want"), ",")
		has := func(rule string) bool { return slices.Contains(rules, rule) }
		f := field{
			name: name, alias: declared.Tag.Get("alias"), value: v.Elem().FieldByIndex(declared.Index),
			optional: has("optional") || has("default"), defaults: has("default"), unjudged: has("unjudged"),
			nonzero: has("nonzero"), id: has("id"), anycase: has("anycase"),
		}
		f.natural = has("natural") || f.value.CanUint() && !f.optional
		f.raw, _ = f.value.Addr().Interface().(*json.RawMessage)
		if strings.Contains(rules[0], "|") {
			f.choices = strings.Split(rules[0], "|")
		}
		b.fields = append(b.fields, f)
	}
	return b
}

// Read returns a pointer to the record in op i, or nil if the op is a client's or has none of the
// reader's kinds. The next Read may overwrite the struct. If a field is missing or malformed, the
// error names it, and the record has the other fields. If the error is about a field with two values,
// the record has the first one, which jsontext.Field returns too.
func (r *Reader) Read(i int) (record.Record, error) {
	name := r.h.F(i)
	for _, b := range r.kinds {
		if b.name == name && !r.h.Process(i).Client() {
			r.last = b
			return b.record, r.fill(b, i)
		}
	}
	return nil, nil
}

// Text returns the JSON text of a field of the record that Read has last returned. The result is nil
// if the field is missing or null. Text serves code that also reads the same field in answers to clients.
func (r *Reader) Text(name string) json.RawMessage {
	if f := r.last.field([]byte(name)); f != nil {
		return jsontext.NotNull(f.text)
	}
	return nil
}

// Has reports whether the record that Read has last returned has a well-formed field, which may be zero.
func (r *Reader) Has(name string) bool {
	f := r.last.field([]byte(name))
	return f != nil && f.valid
}

// Ambiguous reports whether the record that Read has last returned gives a field two values. The error
// of Read then names that field. A checker that tolerates malformed fields must not ignore this error.
func (r *Reader) Ambiguous() bool { return r.last.ambiguous }

// As returns the value of op i as a record of type R, which need not be among the reader's kinds.
func As[R record.Record](r *Reader, i int) (R, error) {
	for _, b := range r.copies {
		if v, ok := any(b.record).(*R); ok {
			err := r.fill(b, i)
			return *v, err
		}
	}
	r.copies = append(r.copies, newBuffer(reflect.TypeFor[R]()))
	return As[R](r, i)
}

// Again returns the record in op i, and ignores errors. The caller has read the op before, or
// needs only fields that cannot be malformed.
func Again[R record.Record](r *Reader, i int) R {
	v, _ := As[R](r, i)
	return v
}

// Name returns the content of a JSON string, or the canonical text of another value. Fields of
// type string are decoded in this way, since other systems may use numbers or lists as ids.
func Name(text []byte) []byte {
	switch {
	case len(text) == 0 || text[0] != '"':
		return []byte(jsontext.Text(text))
	case bytes.IndexByte(text, '\\') < 0:
		return text[1 : len(text)-1]
	}
	return jsontext.Unquote(text)
}

func (b *buffer) field(name []byte) *field {
	for k := range b.fields {
		if b.fields[k].name == string(name) {
			return &b.fields[k]
		}
	}
	for k := range b.fields {
		if f := &b.fields[k]; f.alias != "" && f.alias == string(name) || f.anycase && strings.EqualFold(f.name, string(name)) {
			return f
		}
	}
	return nil
}

// fill decodes op i into b, and returns an error for the first wrong field.
func (r *Reader) fill(b *buffer, i int) (err error) {
	for k := range b.fields {
		b.fields[k].text = nil
	}
	jsontext.Members(r.h.Value(i), func(name, text []byte) bool {
		if f := b.field(name); f != nil && (f.alias == "" || !jsontext.Null(text)) {
			if f.text != nil && f.alias == "" && !f.unjudged && !bytes.Equal(f.text, text) {
				err = r.wrong(i, f, "given once")
			} else {
				f.text = text
			}
		}
		return true
	})
	b.ambiguous = err != nil
	for k := range b.fields {
		switch f := &b.fields[k]; {
		case f.decode(f.id && r.findings != nil):
		case f.optional && !f.defaults && r.findings != nil:
			r.findings.Undecided(r.wrong(i, f, f.wanted()).Error())
			r.findings.Skipped("each " + f.name + " that is not " + f.wanted())
		case err == nil:
			err = r.wrong(i, f, f.wanted())
		}
	}
	return err
}

// wrong returns the error for field f of op i.
func (r *Reader) wrong(i int, f *field, want string) error {
	if f.alias != "" {
		want += ", also under its other name " + f.alias
	}
	return fmt.Errorf("op %d (%s by %s): value %s: want the field %s to be %s", i, r.h.F(i), r.h.Process(i), r.h.Value(i), f.name, want)
}

// decode sets the field from its text, and reports whether the text obeys the field's rules.
// If verbatim is set, strings keep their JSON text. A malformed list keeps its well-formed elements.
func (f *field) decode(verbatim bool) bool {
	missing := jsontext.Null(f.text)
	if f.raw != nil {
		*f.raw, f.valid = f.text, !missing
		return f.text != nil || f.optional
	}
	fits := f.text != nil && set(f.value, f.text, verbatim)
	if !fits && (missing || f.value.Kind() != reflect.Slice) {
		f.value.SetZero()
	}
	switch f.valid = fits && !missing; {
	case !f.valid:
		return missing && f.optional || f.unjudged
	case f.natural || f.nonzero:
		negative := f.value.CanInt() && f.value.Int() < 0 || f.value.CanUint() && int64(f.value.Uint()) < 0
		return !negative && !(f.nonzero && f.value.IsZero())
	}
	return f.choices == nil || slices.Contains(f.choices, f.value.String())
}

// set decodes text into v, and reports whether it fits the type.
func set(v reflect.Value, text []byte, verbatim bool) bool {
	switch v.Kind() {
	case reflect.String:
		name := text
		if !verbatim {
			name = Name(text)
		}
		v.SetString(unsafe.String(unsafe.SliceData(name), len(name))) // a history never changes, and a copy is slow
		return verbatim || !jsontext.Null(text)
	case reflect.Int, reflect.Int64:
		n, whole := jsontext.Integer(text)
		v.SetInt(n)
		return whole
	case reflect.Uint64:
		n, whole := jsontext.Integer(text)
		v.SetUint(uint64(n)) // a conversion to int64 restores a negative number, such as -1 for none
		return whole
	case reflect.Bool:
		v.SetBool(string(text) == "true")
		return v.Bool() || string(text) == "false"
	}
	return setComposite(v, text, verbatim)
}

// setComposite is like set for all types but strings, numbers and booleans. Lists and maps get new memory.
func setComposite(v reflect.Value, text []byte, verbatim bool) bool {
	ok := true
	switch v.Kind() {
	case reflect.Interface:
		v.Set(reflect.ValueOf(json.RawMessage(text)))
		return true
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		return set(v.Elem(), text, verbatim)
	case reflect.Array:
		n := 0
		return jsontext.Elements(text, func(e []byte) { ok, n = ok && n < v.Len() && set(v.Index(n), e, verbatim), n+1 }) && ok && n == v.Len()
	case reflect.Map:
		v.SetZero()
		return json.Unmarshal(text, v.Addr().Interface()) == nil
	}
	if v.Type() == reflect.TypeFor[json.RawMessage]() {
		v.SetBytes(text)
		return true
	}
	v.SetZero()
	if text[0] != '[' {
		return false
	}
	v.Grow(1)                                                           // an empty list is not nil
	nodes := !verbatim && v.Type().Elem() == reflect.TypeFor[node.ID]() // only a string can name a node
	return jsontext.Elements(text, func(e []byte) {
		v.Grow(1)
		v.SetLen(v.Len() + 1)
		if nodes && e[0] != '"' || !set(v.Index(v.Len()-1), e, verbatim) {
			v.SetLen(v.Len() - 1)
			ok = false
		}
	}) && ok
}

// wanted returns a phrase for the values that the field may have.
func (f *field) wanted() string {
	t := f.value.Type()
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch kind := t.Kind(); {
	case f.choices != nil:
		return strings.Join(f.choices, " or ")
	case f.nonzero && kind != reflect.String:
		return "a whole number from 1 on"
	case f.natural:
		return "a whole number from 0 on"
	case kind == reflect.Slice && t.Elem().Kind() != reflect.Slice:
		return "a list, each element " + nouns[t.Elem().Kind()]
	}
	return nouns[t.Kind()]
}

var nouns = map[reflect.Kind]string{
	reflect.String: "a string", reflect.Int: "a whole number", reflect.Uint64: "a whole number", reflect.Int64: "a whole number of nanoseconds",
	reflect.Bool: "true or false", reflect.Array: "a pair", reflect.Slice: "a list", reflect.Map: "an object",
}
