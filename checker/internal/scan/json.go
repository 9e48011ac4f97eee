package scan

import "github.com/torture-harness/torture/internal/jsontext"

// Field calls jsontext.Field.
func Field(raw []byte, name string) []byte { return jsontext.Field(raw, name) }

// Members calls jsontext.Members.
func Members(raw []byte, yield func(name, value []byte) bool) bool {
	return jsontext.Members(raw, yield)
}

// Elements calls jsontext.Elements.
func Elements(raw []byte, yield func([]byte)) bool { return jsontext.Elements(raw, yield) }

// Integer calls jsontext.Integer.
func Integer(raw []byte) (n int64, ok bool) { return jsontext.Integer(raw) }

// Null calls jsontext.Null.
func Null(raw []byte) bool { return jsontext.Null(raw) }

// Parts calls jsontext.Parts.
func Parts(raw []byte) (part [3][]byte, n int) { return jsontext.Parts(raw) }

// Text calls jsontext.Text.
func Text(raw []byte) string { return jsontext.Text(raw) }
