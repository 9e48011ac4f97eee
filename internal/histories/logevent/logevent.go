// Package logevent has the rules for the events that a real system declares by lines of its log.
package logevent

import (
	"errors"
	"fmt"
	"regexp"

	"github.com/torture-harness/torture/histories"
)

// Conventional names of events. A system may declare any others.
const (
	Snapshot = "snapshot" // the node takes a snapshot of its own state
	CatchUp  = "catch-up" // the node receives the state of another node, since the log no longer suffices
)

var validName = regexp.MustCompile(`^[a-z][a-z0-9-]{0,39}$`)

// Compile returns the pattern of an event, or an error if its name or its expression is invalid.
func Compile(name, expression string) (*regexp.Regexp, error) {
	if !validName.MatchString(name) {
		return nil, errors.New("want a name of up to 40 lower-case letters, digits and hyphens")
	}
	pattern, err := regexp.Compile(expression)
	if err != nil {
		return nil, fmt.Errorf("want a regular expression: %w", err)
	}
	if pattern.MatchString("") {
		return nil, errors.New("want a regular expression that does not match an empty line")
	}
	return pattern, nil
}

// Record is the name of the record of an event's occurrence. Its value is the event's name.
const Record = "log-event"

// Op returns the record of an occurrence of the named event at a node.
func Op(node, name string) histories.Op {
	return histories.Op{Process: histories.World, Type: histories.Info, F: Record, Node: node, Value: histories.Encode(name)}
}
