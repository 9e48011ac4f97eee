// Package scan reads the options of checkers, and names keys in their messages.
package scan

import (
	"fmt"
	"strings"
)

// Name returns a key without its quotes, for messages.
func Name(key string) string { return strings.Trim(key, `"`) }

// Object returns the beginning of a sentence about the object with that key: "k3: ". The
// result is empty if key is.
func Object(key string) string {
	if key == "" {
		return ""
	}
	return Name(key) + ": "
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
