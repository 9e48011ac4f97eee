// Command torture tests distributed algorithms by fault injection. It has all targets and
// real systems of this module.
package main

import (
	"github.com/torture-harness/torture/cli"
	systems "github.com/torture-harness/torture/internal/blackbox/shipped/all"
	"github.com/torture-harness/torture/targets/all"
)

func main() { cli.Main(append(all.Targets(), systems.Systems()...)...) }
