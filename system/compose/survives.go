package compose

import (
	"slices"

	"github.com/torture-harness/torture/nemesis"
)

// survived returns the kinds of faults that the key survives names.
func (v setting) survived() []string {
	kinds := v.list()
	for _, name := range kinds {
		k, err := nemesis.ParseKind(name)
		v.want(err == nil, "kinds of faults, such as [clock, disk, corrupt], but there is no fault "+name)
		v.want(!slices.Contains([]nemesis.Kind{nemesis.Membership, nemesis.Maintenance}, k),
			"a list without "+name+", which the commands in x-torture.members or x-torture.admin already promise")
	}
	return kinds
}
