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
