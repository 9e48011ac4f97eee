package targets

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Flag is a command-line option of a target. Enum, Bool, Int and Duration create one.
type Flag struct {
	Name    string `json:"name"`
	Doc     string `json:"doc"`
	Type    string `json:"type"` // enum, bool, int, duration or text
	Default string `json:"default"`
	// Values are all values of an enum or a bool, the default first. For a number, they
	// are a selection, since there are too many to try. The command torture hunt, which
	// tries random settings, draws one of them.
	Values []string `json:"values"`
	Min    string   `json:"min,omitempty"` // least value that an int or duration flag accepts
	Max    string   `json:"max,omitempty"` // greatest value that an int or duration flag accepts
	// Drawn means that hunts of a real system draw one of Values, unless the user gives the flag. They
	// leave its other flags alone.
	Drawn bool `json:"drawn,omitempty"`

	min, max int64
}

// Enum returns a flag that accepts one of values. The first is the default.
func Enum(name, doc string, values ...string) Flag {
	return Flag{Name: name, Doc: doc, Type: "enum", Default: values[0], Values: values}
}

// Bool returns a flag that is true or false.
func Bool(name, doc string, byDefault bool) Flag {
	return Flag{
		Name: name, Doc: doc, Type: "bool", Default: strconv.FormatBool(byDefault),
		Values: []string{strconv.FormatBool(byDefault), strconv.FormatBool(!byDefault)},
	}
}

// Int returns a flag for a whole number from least to most. The command torture hunt,
// which tries random settings, uses byDefault or one of drawn.
func Int(name, doc string, byDefault, least, most int, drawn ...int) Flag {
	f := Flag{Name: name, Doc: doc, Type: "int", min: int64(least), max: int64(most)}
	f.Min, f.Max = strconv.Itoa(least), strconv.Itoa(most)
	for _, n := range append([]int{byDefault}, drawn...) {
		f.Values = append(f.Values, strconv.Itoa(n))
	}
	f.Default = f.Values[0]
	return f
}

// Duration returns a flag for a duration from least to most. The command torture hunt,
// which tries random settings, uses byDefault or one of drawn.
func Duration(name, doc string, byDefault, least, most time.Duration, drawn ...time.Duration) Flag {
	f := Flag{Name: name, Doc: doc, Type: "duration", min: int64(least), max: int64(most)}
	f.Min, f.Max = least.String(), most.String()
	for _, d := range append([]time.Duration{byDefault}, drawn...) {
		f.Values = append(f.Values, d.String())
	}
	f.Default = f.Values[0]
	return f
}

// Drawn returns the flags of a real system with Flag.Drawn set. The system must keep its guarantees and its
// roles under any combination of their values.
func Drawn(flags ...Flag) (marked []Flag) {
	for _, f := range flags {
		f.Drawn = true
		marked = append(marked, f)
	}
	return marked
}

// Parse returns the canonical form of value, such as 1m0s for 60s and true for on. If f does not
// accept value, the error says what it accepts.
func (f Flag) Parse(value string) (string, error) {
	switch f.Type {
	case "text":
		return value, nil
	case "bool":
		switch value {
		case "on":
			return "true", nil
		case "off":
			return "false", nil
		}
		if b, err := strconv.ParseBool(value); err == nil {
			return strconv.FormatBool(b), nil
		}
	case "int":
		if n, err := strconv.ParseInt(value, 10, 64); err == nil && f.min <= n && n <= f.max {
			return strconv.FormatInt(n, 10), nil
		}
	case "duration":
		if d, err := time.ParseDuration(value); err == nil && f.min <= int64(d) && int64(d) <= f.max {
			return d.String(), nil
		}
	default:
		if slices.Contains(f.Values, value) {
			return value, nil
		}
	}
	return "", fmt.Errorf("want %s", f.Takes())
}

// Takes returns in words what f accepts, such as "a whole number from 1 to 10".
func (f Flag) Takes() string {
	switch f.Type {
	case "int":
		return fmt.Sprintf("a whole number from %s to %s", f.Min, f.Max)
	case "duration":
		return fmt.Sprintf("a duration from %s to %s", f.Min, f.Max)
	case "bool":
		return "true or false"
	case "text":
		return "a text"
	}
	return "one of " + strings.Join(f.Values, ", ")
}
