//go:build !linux

package clitest

import "testing"

func MountSmall(t *testing.T, _ string) { t.Skip("a small file system is not mounted here") }

func MountFailing(t *testing.T, _ string) (fail func()) {
	t.Skip("a file system that fails is not mounted here")
	return nil
}
