package engine

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// Condense returns err with a short message if requests to the engine have timed out. An overloaded engine
// fails the requests of all nodes at once, and their URLs tell the user nothing. The message keeps the first
// such line and all other errors. The result wraps err.
func Condense(err error) error {
	requests := timedOut(err)
	if len(requests) == 0 {
		return err
	}
	var lines []string
	said := false
	for line := range strings.SplitSeq(err.Error(), "\n") {
		i := slices.IndexFunc(requests, func(r *url.Error) bool { return strings.Contains(line, r.Error()) })
		switch {
		case i < 0:
			lines = append(lines, line)
		case !said:
			lines = append(lines, strings.Replace(line, requests[i].Error(), overloadText(requests[i], len(requests)-1), 1))
			said = true
		}
	}
	return condensedError{strings.Join(lines, "\n"), err}
}

func overloadText(first *url.Error, others int) string {
	text := fmt.Sprintf("the docker engine %v", first.Err)
	if others > 0 {
		text += fmt.Sprintf(", as it did for %d more of its requests", others)
	}
	return text + ". The usual cause is load: try again when the machine is less busy"
}

// timedOut returns the requests in the tree of err that have exceeded their limit.
func timedOut(err error) (requests []*url.Error) {
	switch e := err.(type) {
	case *url.Error:
		if errors.As(e.Err, new(timeoutError)) {
			return []*url.Error{e}
		}
	case interface{ Unwrap() error }:
		return timedOut(e.Unwrap())
	case interface{ Unwrap() []error }:
		for _, inner := range e.Unwrap() {
			requests = append(requests, timedOut(inner)...)
		}
	}
	return requests
}

type condensedError struct {
	text  string
	cause error
}

func (e condensedError) Error() string { return e.text }
func (e condensedError) Unwrap() error { return e.cause }
