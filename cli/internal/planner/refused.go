package planner

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/nemesis"
)

// WithoutRefused returns the kinds that have no entry in reasons, and a note on each other kind. It fails
// if s names a refused kind, or if no kind is left.
func WithoutRefused(s spec.Spec, kinds []string, reasons map[nemesis.Kind]string) (left, notes []string, err error) {
	var refused []string
	for _, k := range kinds {
		if reason, ok := reasons[nemesis.Kind(k)]; ok {
			refused = append(refused, k)
			notes = append(notes, fmt.Sprintf("the %s goes without %s, which this engine cannot inject: %s", s.Command, k, reason))
			err = errors.Join(err, fmt.Errorf("this engine cannot inject %s: %s", k, reason))
		}
	}
	left = slices.DeleteFunc(slices.Clone(kinds), func(k string) bool { return slices.Contains(refused, k) })
	switch {
	case err == nil:
	case s.Schedule != "":
		return nil, nil, fmt.Errorf("%w\nTo run on this engine, leave %s out of %s", err, strings.Join(refused, ", "), s.Schedule)
	case s.Given("nemesis") && s.Nemesis != "all":
		return nil, nil, fmt.Errorf("%w\nTo run on this engine, leave %s out of --nemesis", err, strings.Join(refused, ", "))
	case len(left) == 0:
		return nil, nil, fmt.Errorf("%w\nNo fault is left. To run without faults, pass --nemesis none", err)
	}
	return left, notes, nil
}
