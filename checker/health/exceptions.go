package health

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Exceptions returns a checker that counts the operations of unknown outcome for each
// cause. The cause is the class of the exception that Jepsen writes in the field
// exception. Without that field, the cause is the operation's error. The verdict is
// always Valid.
func Exceptions() checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		f := checker.Find(declareExceptions())
		type class struct {
			Count   int `json:"count"`
			Example int `json:"example"` // the first op
		}
		classes := map[string]*class{}
		for c := range h.Spans() {
			if c.Outcome != histories.Info || c.End == histories.Never {
				continue
			}
			name := exceptionClass(h.Ext(c.End, "exception"))
			if name == "" {
				name = h.Error(c.End)
			}
			if name == "" {
				continue
			}
			if classes[name] == nil {
				classes[name] = &class{Example: c.End}
			}
			classes[name].Count++
		}
		f.Stats["classes"] = classes

		names := slices.Sorted(maps.Keys(classes))
		slices.SortStableFunc(names, func(a, b string) int { return classes[b].Count - classes[a].Count })
		f.Table = [][]string{{"class", "count", "first op"}}
		for _, name := range names {
			f.Table = append(f.Table, []string{name, strconv.Itoa(classes[name].Count), strconv.Itoa(classes[name].Example)})
		}
		return f.Result()
	})
}

func declareExceptions() checker.Declaration {
	return checker.Declaration{
		Name:   "unhandled-exceptions",
		Doc:    "counts operations of unknown outcome by exception class or error; always valid",
		Looks:  "classes of errors (counted, not judged)",
		Fields: []string{"exception"},
		New:    checker.Plain(Exceptions),
	}
}

// exceptionClass returns the class of an exception that Jepsen wrote as a JSON object. It
// is in the field class, or else in the field type of the first element of the list via.
// The result is "" if there is neither.
func exceptionClass(exception []byte) (name string) {
	if name = display.Name(string(jsontext.Field(exception, "class"))); name == "" {
		jsontext.Elements(jsontext.Field(exception, "via"), func(cause []byte) {
			if name == "" {
				name = display.Name(string(jsontext.Field(cause, "type")))
			}
		})
	}
	return name
}
