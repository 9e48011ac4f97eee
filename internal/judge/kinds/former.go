package kinds

import (
	"encoding/json"
	"slices"

	"github.com/torture-harness/torture/internal/judge/fact"
)

// The checker linearizable reports a value of a register that nobody wrote as Unwritten. Earlier revisions
// reported it as Nonlinearizable, so settings that name this kind cover both.
const (
	Nonlinearizable = "nonlinearizable"
	Unwritten       = "unexpected"
)

// Former returns the kind that earlier revisions gave an anomaly with this kind and these facts, or ""
// if they gave it the same one.
func Former(kind string, facts map[string]json.RawMessage) string {
	if kind == Unwritten && fact.NoLinearization.In(facts) {
		return Nonlinearizable
	}
	return ""
}

// Listed reports whether names has the kind of an anomaly with these facts, or its former kind.
func Listed(names []string, kind string, facts map[string]json.RawMessage) bool {
	former := Former(kind, facts)
	return slices.Contains(names, kind) || former != "" && slices.Contains(names, former)
}
