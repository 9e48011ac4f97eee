package compose

import (
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/histories/logevent"
)

// events returns the expressions of x-torture.events by name.
func (v setting) events() map[string]string {
	mapping, _ := v.value.(map[string]any)
	v.want(len(mapping) > 0, "a mapping of names to regular expressions, such as {snapshot: saved snapshot}")
	all := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(mapping)) {
		m := setting{v.r, v.s, append(slices.Clip(v.path), name), mapping[name]}
		all[name] = m.text()
		if all[name] == "" {
			continue
		}
		if _, err := logevent.Compile(name, all[name]); err != nil {
			v.r.wrong(v.s.at(m.path...), "%s is invalid: %v", strings.Join(m.path, "."), err)
		}
	}
	return all
}
