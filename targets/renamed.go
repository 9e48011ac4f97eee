package targets

import (
	"fmt"
	"maps"
	"slices"
)

// Rename returns f with another name for users. For an enum, values are the new names of
// f.Values, in their order; without them the values keep their names. name must differ from f.Name.
//
// Only the spelling changes. Nodes, the fields When and Flags of the declaration, run.json
// and all other JSON keep f.Name and f.Values, and each seed draws the same run as before.
// Command lines and Go programs may use either spelling. Help and messages use the new one.
func (f Flag) Rename(name string, values ...string) Flag {
	renamed := f
	renamed.Name, renamed.Renamed = name, nil
	if len(values) > 0 {
		if f.Type != "enum" || len(values) != len(f.Values) {
			panic(fmt.Sprintf("targets: the %s flag %s is renamed with the values %q: want one for each value of an enum, or none", f.Type, f.Name, values))
		}
		renamed.Values, renamed.Default = values, values[slices.Index(f.Values, f.Default)]
	}
	f.Renamed = &renamed
	return f
}

// Spelled returns flags as users write them: each renamed flag has its new name and value.
// It does not change flags.
func (t Target) Spelled(flags map[string]string) map[string]string {
	spelled := maps.Clone(flags)
	for _, f := range t.Flags {
		if f.Renamed != nil {
			translate(spelled, f, *f.Renamed)
		}
	}
	return spelled
}

// Stored is the inverse of Spelled: it returns flags as nodes and run.json have them. If
// flags has both names of a flag, the value of the new name counts. Stored does not change flags.
func (t Target) Stored(flags map[string]string) map[string]string {
	stored := maps.Clone(flags)
	for _, f := range t.Flags {
		if f.Renamed != nil {
			translate(stored, *f.Renamed, f)
		}
	}
	return stored
}

// translate replaces the entry of the flag from by the same setting of the flag to. A missing
// or invalid value stays as it is, so that CheckFlags names the flag as it was given.
func translate(flags map[string]string, from, to Flag) {
	value, err := from.Parse(flags[from.Name])
	if err != nil {
		return
	}
	if from.Type == "enum" {
		value = to.Values[slices.Index(from.Values, value)]
	}
	delete(flags, from.Name)
	flags[to.Name] = value
}

// flag returns the flag that has this name, in either spelling, and whether there is one.
func (t Target) flag(name string) (Flag, bool) {
	for _, f := range t.Flags {
		if f.Name == name {
			return f, true
		}
		if f.Renamed != nil && f.Renamed.Name == name {
			return *f.Renamed, true
		}
	}
	return Flag{}, false
}
