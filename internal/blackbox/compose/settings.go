package compose

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/torture-harness/torture/system"
)

// valuesOfSettingMax is the largest number of values of one variable in x-torture.settings.
const valuesOfSettingMax = 16

// With returns the system of the same files with these values of variables, which take precedence over
// the environment. p must be a result of Load without an error. Calls must not be concurrent.
func (p Project) With(ctx context.Context, values map[string]string) (system.System, error) {
	other, err := p.inputs.load(ctx, values)
	return other.System, err
}

// A drawnVariable is a member of x-torture.settings.
type drawnVariable struct {
	at     *entry
	values []string
}

var variableName = regexp.MustCompile(`^[A-Za-z_]\w*$`)

// declareVariables adds the members of the key settings to the reader's variables. Each value keeps its
// spelling in the file, so that 1.10 does not become 1.1.
func (v setting) declareVariables() {
	mapping, ok := v.value.(map[string]any)
	v.want(ok, "variables with their values, such as {SNAPSHOT_EVERY: [8192, 100, 10]}")
	for name := range mapping {
		at := v.s.at(extension, "settings", name)
		values, earlier := v.r.scalars(at), v.r.drawn[name]
		switch {
		case !variableName.MatchString(name):
			v.r.wrong(at, "setting %q is invalid: want the name of a variable, such as SNAPSHOT_EVERY", name)
		case len(values) == 0 || len(values) > valuesOfSettingMax:
			v.r.wrong(at, "setting %s is invalid: want a list of 1 to %d strings or numbers, such as [8192, 100, 10]", name, valuesOfSettingMax)
		case earlier.at != nil && !slices.Equal(earlier.values, values):
			v.r.wrong(at, "setting %s has other values at %s:%d. A variable holds for all services, so declare it once", name, earlier.at.file, earlier.at.line)
		default:
			v.r.drawn[name] = drawnVariable{at, values}
		}
	}
}

// scalars returns the elements of e, or nil unless e is a list of strings, numbers and booleans.
func (r *reader) scalars(e *entry) (all []string) {
	for _, c := range e.children {
		if e.isMapping() || c.node.Kind != yaml.ScalarNode || c.node.Tag == "!!null" {
			return nil
		}
		all = append(all, r.text(c))
	}
	return all
}

// declaredSettings returns Project.Settings and Project.Given. It reports each variable that no file uses.
func (r *reader) declaredSettings() (open map[string][]string, given map[string]string) {
	if len(r.drawn) == 0 {
		return nil, nil
	}
	used, seen := maps.Clone(r.usedInEnvFiles), map[*yaml.Node]bool{}
	for _, root := range r.files {
		addUsed(used, seen, root)
	}
	open, given = map[string][]string{}, map[string]string{}
	for name, v := range r.drawn {
		switch value, set := r.scopes[v.at.file].env[name]; {
		case !used[name]:
			r.wrong(v.at, "setting %s is not used. Write ${%[1]s:-DEFAULT} where its value belongs, such as in command or environment", name)
		case set:
			given[name] = value
		default:
			open[name] = v.values
		}
	}
	return open, given
}

// mention matches an escaped dollar sign, or a variable up to the end of its name.
var mention = regexp.MustCompile(`\$\$|\$\{?\w+`)

// addUsed adds the variables in and below e to used. seen has the values that it has searched, since aliases repeat them.
func addUsed(used map[string]bool, seen map[*yaml.Node]bool, e *entry) {
	if !seen[e.node] {
		seen[e.node] = true
		for _, m := range mention.FindAllString(e.node.Value, -1) {
			used[strings.TrimLeft(m, "${")] = true
		}
	}
	if e.key == "environment" { // a name alone stands for its value
		used[e.node.Value] = true
		for _, c := range e.children {
			if !e.isMapping() {
				used[c.node.Value] = true
			} else if c.node.Tag == "!!null" {
				used[c.key] = true
			}
		}
	}
	for _, c := range e.children {
		addUsed(used, seen, c)
	}
}

// scalesBySetting reports whether a variable of x-torture.settings decides the number of replicas of s.
func (r *reader) scalesBySetting(s *service) bool {
	used := map[string]bool{}
	for _, e := range []*entry{s.get("deploy", "replicas"), s.get("scale")} {
		if e != nil {
			addUsed(used, map[*yaml.Node]bool{}, e)
		}
	}
	return slices.ContainsFunc(slices.Collect(maps.Keys(r.drawn)), func(name string) bool { return used[name] })
}
