// Package scan finds the records in the text of a file, and reports errors with their lines.
// The codecs for histories share it.
package scan

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
)

// FieldError is an error in one field of a record.
type FieldError struct {
	Field string
	Err   error
}

func (e *FieldError) Error() string { return "field " + e.Field + ": " + e.Err.Error() }
func (e *FieldError) Unwrap() error { return e.Err }

// BadField returns a FieldError for the field called name. The other arguments are those of
// fmt.Errorf.
func BadField(name, format string, args ...any) error {
	return &FieldError{name, fmt.Errorf(format, args...)}
}

// InputError is an error in a file, with its line and field.
type InputError struct {
	File  string
	Line  int    // number of the line, from 1
	Field string // field of the record, or "" if the error concerns the whole record
	Err   error  // reason, such as "got 7, want a string"; may be a *histories.Malformed
}

func (e *InputError) Error() string {
	const most = 2000 // bytes of the reason, which may quote much of the file
	what := e.Err.Error()
	if len(what) > most {
		what = strings.ToValidUTF8(what[:most], "") + "…"
	}
	if e.Field != "" {
		return fmt.Sprintf("%s:%d: field %.80s: %s", e.File, e.Line, e.Field, what)
	}
	return fmt.Sprintf("%s:%d: %s", e.File, e.Line, what)
}

func (e *InputError) Unwrap() error { return e.Err }

// AtLine returns err as an InputError with the given file and line. If err is a
// FieldError, the result names its field.
func AtLine(file string, line int, err error) error {
	e := &InputError{File: file, Line: line, Err: err}
	var f *FieldError
	if errors.As(err, &f) {
		e.Field, e.Err = f.Field, f.Err
	}
	return e
}

// LimitError reports that a file exceeds a limit. It names the flag that raises the limit.
type LimitError struct {
	What string // how the file exceeds the limit, such as "the line is longer than 64 MB"
	Flag string // flag that raises the limit
}

func (e *LimitError) Error() string { return e.What + ": raise the limit with " + e.Flag }

// TooLong returns the error for a text of more than limit bytes. what names the text, such
// as "the line".
func TooLong(what string, limit int) error {
	return &LimitError{what + " is longer than " + Megabytes(limit), "--max-record"}
}

// Megabytes returns n bytes as text, such as "64 MB". If n is not a whole number of
// megabytes, the unit is bytes.
func Megabytes(n int) string {
	if n%(1<<20) == 0 {
		return fmt.Sprintf("%d MB", n>>20)
	}
	return fmt.Sprintf("%d bytes", n)
}

// cause returns the cause of err without the path of the file, for messages that already
// contain it.
func cause(err error) error {
	if e, ok := err.(*fs.PathError); ok {
		return e.Err
	}
	return err
}
