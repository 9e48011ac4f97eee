package kube

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// TestEngineScript runs the script in a new cgroup. A program that prints its arguments and its cgroup stands in for
// the engine, which TestKubernetes starts.
func TestEngineScript(t *testing.T) {
	const root = "/sys/fs/cgroup"
	if os.Getenv("TORTURE_NIGHTLY") != "1" || os.Getuid() != 0 {
		t.Skip("creates cgroups: needs TORTURE_NIGHTLY=1 and root")
	}
	if _, err := os.Stat(root + "/cgroup.controllers"); err != nil {
		t.Skip("needs cgroup v2")
	}
	for program, first := range map[string]string{"dockerd": "", "dockerd-entrypoint.sh": "dockerd "} {
		t.Run(program, func(t *testing.T) {
			bin := t.TempDir()
			if err := os.WriteFile(filepath.Join(bin, program), []byte("#!/bin/sh\necho \"$@\"; grep ^0: /proc/self/cgroup\n"), 0o777); err != nil {
				t.Fatal(err)
			}
			t.Setenv("PATH", bin+":/usr/bin:/bin")
			dir, err := os.MkdirTemp(root, "torture:test-") // containerd's names can have colons
			if err != nil {
				t.Fatal(err)
			}
			defer os.Remove(dir)
			defer os.Remove(dir + "/engine")
			group, err := os.Open(dir)
			if err != nil {
				t.Fatal(err)
			}
			defer group.Close()
			cmd := exec.Command("sh", "-ec", engineScript, "engine", "--host=a")
			cmd.SysProcAttr = &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: int(group.Fd())}
			got, err := cmd.CombinedOutput()
			want := fmt.Sprintf("%s--host=a --cgroup-parent=%s/containers\n0::%[2]s/engine\n", first, strings.TrimPrefix(dir, root))
			if err != nil || string(got) != want {
				t.Errorf("output %q, want %q; error %v", got, want, err)
			}
		})
	}
}
