package clitest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// MountSmall mounts a file system of 1 MiB at dir until the test ends.
func MountSmall(t *testing.T, dir string) {
	t.Helper()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=1m"); err != nil {
		t.Skipf("a small file system cannot be mounted here: %v", err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(dir, 0); err != nil {
			t.Error(err)
		}
	})
}

// MountFailing mounts a file system at dir until the test ends. Calling fail makes
// it read-only, as after a disk error.
func MountFailing(t *testing.T, dir string) (fail func()) {
	t.Helper()
	image := Write(t, "image", "")
	if err := os.Truncate(image, 32<<20); err != nil {
		t.Fatal(err)
	}
	for _, args := range []string{"mkfs.ext4 -q -F " + image, "mount -o loop,errors=remount-ro " + image + " " + dir} {
		command := strings.Fields(args)
		if out, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
			t.Skipf("a file system that fails cannot be mounted here: %v: %s", err, out)
		}
	}
	t.Cleanup(func() {
		if err := unix.Unmount(dir, 0); err != nil {
			t.Error(err)
		}
	})
	device, err := exec.Command("findmnt", "-n", "-o", "SOURCE", dir).Output()
	if err != nil {
		t.Skipf("its device is not known: %v", err)
	}
	trigger := filepath.Join("/sys/fs/ext4", filepath.Base(strings.TrimSpace(string(device))), "trigger_fs_error")
	return func() {
		if err := os.WriteFile(trigger, []byte("a test"), 0); err != nil {
			t.Skipf("the file system cannot be made to fail: %v", err)
		}
	}
}
