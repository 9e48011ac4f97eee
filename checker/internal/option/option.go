// Package option reads and validates the options of checkers.
package option

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"time"
)

// Decode reads the JSON options of a checker into the struct to which v points.
// Durations can be numbers of nanoseconds or text such as "5s".
func Decode(b []byte, v any) error {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(b, &members); err != nil {
		return err
	}
	for _, field := range reflect.VisibleFields(reflect.TypeOf(v).Elem()) {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		value := members[name]
		if field.Type != reflect.TypeFor[time.Duration]() || len(value) == 0 || value[0] != '"' {
			continue
		}
		d, err := time.ParseDuration(strings.Trim(string(value), `"`))
		if err != nil {
			return fmt.Errorf("duration %s: want one such as \"5s\"", value)
		}
		members[name] = strconv.AppendInt(nil, int64(d), 10)
	}
	plain, err := json.Marshal(members)
	if err != nil {
		return err
	}
	return json.Unmarshal(plain, v)
}

// OneOf returns an error unless value is one of those allowed. The parameter what says in
// the error what the value is, such as "guarantee".
func OneOf(what, value string, allowed []string) error {
	for _, a := range allowed {
		if a == value {
			return nil
		}
	}
	return fmt.Errorf("%s %q: want one of %q", what, value, allowed)
}

// Zero reports whether the JSON options b give the named option as 0, or as a duration of 0.
// In a struct of options, such a value looks like a missing one.
func Zero(b []byte, name string) bool {
	var members map[string]any
	if json.Unmarshal(b, &members) != nil {
		return false
	}
	if text, ok := members[name].(string); ok {
		d, err := time.ParseDuration(text)
		return err == nil && d == 0
	}
	return members[name] == 0.0
}

// NotZero returns an error if the JSON options b give one of the named options as 0. It is for
// options where 0 has no meaning of its own, and would silently stand for the default.
func NotZero(b []byte, names ...string) error {
	for _, name := range names {
		if Zero(b, name) {
			return fmt.Errorf("option %s is 0: want more than 0, or leave the option out", name)
		}
	}
	return nil
}
