package checker

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Declaration describes a checker: its name, options and kinds of anomalies. Write a
// function that returns the Declaration, not a package variable. The variable would be an
// initialization cycle: New refers to the checker's code, and that code uses the
// Declaration to report anomalies.
type Declaration struct {
	Name string

	// Doc is a phrase that says which property the checker judges.
	Doc string

	// Kinds are the kinds of anomalies that the checker reports, most severe first. In a
	// Result a colon and a name may follow, for example an operation: never-ok:cas.
	Kinds []string

	// Timely are those of the Kinds that mean that nodes were too slow, such as
	// no-recovery. On an overloaded machine a correct cluster shows them as well, so the
	// function Excuse removes them there.
	Timely []string

	// Looks is a phrase for the properties that the checker judges in every history.
	// Reports list it among the properties checked. For a property that is judged in some
	// histories only, the checker calls Findings.Looked instead.
	Looks string

	// Records reports whether the checker reads records: ops by which nodes report on
	// themselves, such as a crash. Other checkers read only the operations of clients and
	// the faults.
	Records bool

	// Fields are the names of additional fields of ops that the checker reads, such as
	// "version".
	Fields []string

	// New creates the checker from options. Their descriptions are in
	// Declaration.Options, by the option's name. If New is the zero Constructor, users
	// cannot select the checker by name.
	New     Constructor
	Options map[string]string

	// Example shows options for the command torture check FILE --checker NAME.
	Example string
}

// Constructor creates a checker from options in JSON. They come from the flag --option,
// or from the first line of a golden history, which is a test file with a history and its
// correct verdict.
type Constructor struct {
	bound reflect.Type // the struct with the options; nil: there are none
	of    func(opts []byte) (Checker, error)
}

// Plain returns a Constructor of a checker without options.
func Plain(of func() Checker) Constructor {
	return Constructor{of: func([]byte) (Checker, error) { return of(), nil }}
}

// Bind returns a Constructor of a checker whose options are the fields of the struct O.
// Only fields with a json tag are options.
func Bind[O any](of func(O) Checker) Constructor {
	return BindChecked(func(o O) (Checker, error) { return of(o), nil })
}

// BindChecked is Bind for a function that can reject the options.
func BindChecked[O any](of func(O) (Checker, error)) Constructor {
	c := Constructor{bound: reflect.TypeFor[O]()}
	c.of = func(opts []byte) (Checker, error) {
		var o O
		if err := json.Unmarshal(opts, &o); err != nil {
			return nil, err
		}
		return of(o)
	}
	return c
}

// options returns the names of the options. Each check makes a declaration, so Bind leaves this
// work to the few callers that need it.
func (c Constructor) options() (names []string) {
	if c.bound == nil {
		return nil
	}
	for _, field := range reflect.VisibleFields(c.bound) {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// Make creates the checker with the given options. If an option is unknown, the error
// lists the valid ones.
func (d Declaration) Make(opts map[string]json.RawMessage) (Checker, error) {
	for _, o := range sortedKeys(opts) {
		if !slices.Contains(d.New.options(), o) {
			return nil, fmt.Errorf("checker %s has no option %q: it has %s", d.Name, o, cmp.Or(strings.Join(d.New.options(), ", "), "none"))
		}
		if !json.Valid(opts[o]) {
			return nil, fmt.Errorf("checker %s: option %s: %q is not JSON", d.Name, o, opts[o])
		}
	}
	text := []byte("{}")
	if opts != nil {
		var err error
		if text, err = json.Marshal(opts); err != nil {
			return nil, fmt.Errorf("checker %s: options %v: %w", d.Name, opts, err)
		}
	}
	c, err := d.New.of(text)
	if err != nil {
		return nil, fmt.Errorf("checker %s: %w", d.Name, cmp.Or(d.mistyped(opts), err))
	}
	return safe(d, c), nil
}

// mistyped returns an error for the first option whose value has a wrong type, or nil. It tries each
// option alone, since encoding/json names a value by the Go fields that lead to it.
func (d Declaration) mistyped(opts map[string]json.RawMessage) error {
	for _, o := range sortedKeys(opts) {
		var wrong *json.UnmarshalTypeError
		if _, err := d.New.of(fmt.Appendf(nil, "{%q:%s}", o, opts[o])); errors.As(err, &wrong) {
			wrong.Field = ""
			return fmt.Errorf("option %s is %.80s: %w", o, opts[o], jsontext.Reworded(wrong))
		}
	}
	return nil
}

// Validate returns an error that lists what is missing or contradictory in the
// declaration.
func (d Declaration) Validate() error {
	var errs []error
	wrong := func(format string, args ...any) {
		errs = append(errs, fmt.Errorf("checker %q "+format, append([]any{d.Name}, args...)...))
	}
	if d.Name == "" {
		wrong("has no name")
	}
	if d.Doc == "" {
		wrong("has no Doc")
	}
	for _, o := range d.New.options() {
		if d.Options[o] == "" {
			wrong("does not describe its option %s", o)
		}
	}
	if len(d.New.options()) > 0 && d.Example == "" {
		wrong("has options, but no Example")
	}
	for _, o := range sortedKeys(d.Options) {
		if !slices.Contains(d.New.options(), o) {
			wrong("describes the option %s, which it does not have", o)
		}
	}
	for i, kind := range d.Kinds {
		if slices.Contains(d.Kinds[:i], kind) {
			wrong("has the kind %s twice", kind)
		}
	}
	for _, kind := range d.Timely {
		if !slices.Contains(d.Kinds, kind) {
			wrong("lists the kind %s in Timely, but not in Kinds", kind)
		}
	}
	return errors.Join(errs...)
}
