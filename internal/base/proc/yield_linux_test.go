package proc

import (
	"fmt"
	"os"
	"os/exec"
	"testing"
)

// Only root could raise the priority. The program nice prints the niceness that it inherits.
func TestYieldNeverRaisesThePriority(t *testing.T) {
	const asChild = "TORTURE_TEST_YIELD"
	if os.Getenv(asChild) != "" {
		Yield()
		out, _ := exec.Command("nice").Output()
		fmt.Printf("%s", out)
		return
	}
	for increment, least := range map[string]int{"0": niceness, "39": 19} {
		cmd := exec.Command("nice", "-n", increment, os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), asChild+"=1")
		OwnGroup(cmd)
		out, err := cmd.Output()
		var got int
		_, _ = fmt.Sscan(string(out), &got) // any other output leaves 0
		if err != nil || got < least {
			t.Errorf("nice -n %s: %v, %q; want a niceness of %d or more", increment, err, out, least)
		}
	}
}
