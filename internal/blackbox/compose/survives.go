package compose

import (
	"slices"

	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// survived returns the kinds of faults that the key survives names.
func (v setting) survived() []string {
	kinds := v.list()
	for _, name := range kinds {
		k, err := nemesis.ParseKind(name)
		v.want(err == nil, "kinds of faults, such as [clock, disk, corrupt], but there is no fault "+name)
		v.want(!faultkind.Of(k).Admin,
			"a list without "+name+", which the commands in x-torture.members or x-torture.admin already promise")
		v.want(k != nemesis.Upgrade, "a list without upgrade. Name the next version in x-torture.upgrade instead")
	}
	return kinds
}

// writebacks returns the models of a power loss that the key writebacks names.
func (v setting) writebacks() (models []system.Writeback) {
	for _, name := range v.list() {
		models = append(models, system.Writeback(name))
	}
	unknown := slices.ContainsFunc(models, func(w system.Writeback) bool { return w.Doc() == "" })
	v.want(!unknown && slices.Contains(models, system.WritebackNone), "a list of none and any of ordered, pages and strict")
	return models
}
