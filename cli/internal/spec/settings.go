package spec

import (
	"maps"

	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/targets"
)

// Declared returns the user's system that was passed to For, or the zero value for a named target.
func (s Spec) Declared() realsystem.Declaration { return s.declared }

// WithSettings returns the target of a run whose manifest has these settings. t is the result of Amended. Only
// the drawn variables of a compose file make another target.
func (s Spec) WithSettings(t targets.Target, values map[string]string) (targets.Target, error) {
	if len(s.declared.Open) == 0 || maps.Equal(values, s.declared.Given) {
		return t, nil
	}
	drawn, err := s.declared.With(values)
	if err != nil {
		return t, err
	}
	return s.Amended(realsystem.OfSystem(drawn))
}

// draws reports whether seeds draw the settings that s leaves open.
func (s Spec) draws() bool { return s.Swarm || s.Command == Hunt && !s.Search.Steady }
