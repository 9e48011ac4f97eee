package cli_test

import (
	"github.com/torture-harness/torture/cli"
	"github.com/torture-harness/torture/targets/total"
)

// A program with this main function has all commands of torture, for its own targets.
func ExampleMain() {
	cli.Main(total.Target)
}
