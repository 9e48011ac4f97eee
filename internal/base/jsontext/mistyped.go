package jsontext

import (
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"
)

// Reworded returns an error of encoding/json in the terms of the JSON text, such as "field params.rate:
// got a string, want a number". The result wraps err. It returns other errors, and nil, as they are.
func Reworded(err error) error {
	var wrong *json.UnmarshalTypeError
	if errors.As(err, new(reworded)) || !errors.As(err, &wrong) {
		return err
	}
	text := Mismatch(wrong)
	if wrong.Field != "" {
		text = "field " + wrong.Field + ": " + text
	}
	return reworded{text, err}
}

type reworded struct {
	text string
	err  error
}

func (r reworded) Error() string { return r.text }
func (r reworded) Unwrap() error { return r.err }

// Mismatch returns what a value was and what it should be, such as "got a string, want a number".
func Mismatch(wrong *json.UnmarshalTypeError) string {
	got := map[string]string{"string": "a string", "number": "a number", "bool": "a boolean", "array": "a list", "object": "an object"}[wrong.Value]
	if got == "" {
		got = strings.TrimPrefix(wrong.Value, "number ")
	}
	return fmt.Sprintf("got %.40s, want %s", got, describe(wrong.Type))
}

// describe returns a phrase for the JSON values that decode into t.
func describe(t reflect.Type) string {
	switch v := reflect.Zero(t); {
	case t.Kind() == reflect.Pointer:
		return describe(t.Elem())
	case t == reflect.TypeFor[time.Duration]():
		return `a duration such as "5s"`
	case t.Kind() == reflect.String, reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]()):
		return "a string"
	case t.Kind() == reflect.Bool:
		return "true or false"
	case v.CanInt():
		return fmt.Sprintf("a whole number of at most %d bits", t.Bits())
	case v.CanUint():
		return fmt.Sprintf("a whole number from 0 on, of at most %d bits", t.Bits())
	case v.CanFloat():
		return "a number"
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.String:
		return `a list of strings, such as ["a","b"]`
	case t.Kind() == reflect.Slice, t.Kind() == reflect.Array:
		return "a list"
	}
	return "an object"
}
