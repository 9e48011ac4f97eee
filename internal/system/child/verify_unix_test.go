//go:build unix

package child

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/torture-harness/torture/system"
)

// Verify refuses only commands that fail in the shell, and executes none.
func TestVerify(t *testing.T) {
	works := []string{
		`./judge nosuch`, `sh plain`, `sh -e "my dir/inner"`, `A='b c' ./judge`, `exec ./judge`, `env -i ./judge`, `sh -c ./judge`, `. ./plain`,
		`cd 'my dir' && ./inner`, `cat | ./judge 2>&1`, `./nosuch || ./judge`, `nosuch; ./judge`, "nosuch\n./judge", `nosuch & ./judge`,
		`cp judge built && ./built`, `PATH=. judge`, `./jud*`, `./jud${X}ge`, `"$PWD/judge"`, `(./judge)`, `sh <plain`, `! ./nosuch`, `sh my\ dir/inner`,
	}
	fails := []string{
		`./nosuch`, `no-such-judge --strict`, `./plain`, `judge`, `sh nosuch.sh`, `sh -e nosuch.sh 'a;b'`, `A=b exec ./nosuch "$A"`,
		`cd nowhere && ./judge`, `cd 'my dir' && ./judge`, `cat | ./nosuch 2>&1`, `./judge 'open`, `timeout 5 ./nosuch`, `python3 -u nosuch.py`,
		`./no\ such`, `cat </dev/null | ./nosuch "$(echo)"`,
	}
	for i, command := range append(works, fails...) {
		dir, script := t.TempDir(), []byte("#!/bin/sh\n: >executed\n")
		files := fstest.MapFS{"judge": {Data: script, Mode: 0o755}, "plain": {Data: script}, "my dir/inner": {Data: script, Mode: 0o755}}
		if err := os.CopyFS(dir, files); err != nil {
			t.Fatal(err)
		}
		refusal := Verify(system.Program{Command: command, Dir: dir})
		if _, err := os.Stat(filepath.Join(dir, "executed")); err == nil {
			t.Errorf("%s was executed", command)
		}
		cmd := exec.Command(shellPath, "-c", command)
		cmd.Dir = dir
		failure, want := cmd.Run(), i >= len(works)
		if (refusal != nil) != want || (failure != nil) != want {
			t.Errorf("%s: Verify returns %v, and the shell %v", command, refusal, failure)
		}
	}
}
