package jobfiles

import (
	"strings"

	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/targets"
)

// ClassOf returns the JUnit class of the test cases of a target, such as
// "raft.register[reads=lease]". It consists of the target, the workload, and those of
// --bug, --world and the target's own flags that the user gave. Settings drawn from a
// seed are left out, so that the class is the same every night.
// text returns the value of a flag, or "" if it is not given.
func ClassOf(t targets.Target, text func(name string) string) string {
	names := []string{"bug", "world"}
	for _, f := range t.Flags {
		names = append(names, f.Name)
	}
	var given []string
	for _, name := range names {
		if value := text(name); value != "" && value != spec.Auto {
			given = append(given, name+"="+strings.ReplaceAll(value, ".", "_")) // a dot would end Jenkins' package
		}
	}
	class := t.Name + "." + t.WorkloadOf(text("workload"), text("bug"))
	if text("generator") != "" {
		class = t.Name + "." + realsystem.OwnWorkload
	}
	if len(given) > 0 {
		class += "[" + strings.Join(given, ",") + "]"
	}
	return class
}
