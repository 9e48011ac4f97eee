package engine

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// An executable that cannot run in a container is an error with a reason and a remedy.
func TestFilesForOtherSystem(t *testing.T) {
	script := filepath.Join(t.TempDir(), "script")
	if err := os.WriteFile(script, []byte("#!/bin/sh\n"), 0o777); err != nil {
		t.Fatal(err)
	}
	_, err := thisProgram().files(t.Context(), script, "amd64", func(string) {})
	if err == nil || !strings.Contains(err.Error(), "not a linux program") || !strings.Contains(err.Error(), "CGO_ENABLED=0 GOOS=linux GOARCH=amd64 go build") {
		t.Errorf("a script: %v", err)
	}
	if _, err := loader(script+"s", "amd64"); !errors.Is(err, fs.ErrNotExist) || strings.Contains(err.Error(), "linux program") {
		t.Errorf("no file: %v", err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if err := tortureCommand.checkBuild(self); err == nil {
		t.Error("the test binary is accepted as torture")
	}
	if runtime.GOOS == "linux" {
		if _, err := loader(self, "s390x"); err == nil || !strings.Contains(err.Error(), "s390x") {
			t.Errorf("a program for another machine: %v", err)
		}
	}
}

// Without the go command, a build from source fails before the user is told about it.
func TestBuildWithoutGo(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	_, err := thisProgram().files(t.Context(), "", "s390x", func(what string) { t.Errorf("says %q", what) })
	if err == nil || !strings.Contains(err.Error(), `"go": executable file not found`) || !strings.Contains(err.Error(), "--binary") {
		t.Errorf("error %v: want one that says what is missing", err)
	}
}

// The running executable can be read even after its file was removed.
func TestOwnPath(t *testing.T) {
	if path := os.Getenv("TORTURE_TEST_GONE"); path != "" {
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
		own, err := ownPath()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := withLibraries(t.Context(), own, runtime.GOARCH); err != nil {
			t.Error(err)
		}
		return
	}
	if runtime.GOOS != "linux" {
		t.Skip("only Linux keeps a running program whose file is removed")
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if own, err := ownPath(); err != nil || own != self {
		t.Errorf("path %s, %v; want %s", own, err, self)
	}
	gone := filepath.Join(t.TempDir(), "gone")
	if err := os.Link(self, gone); err != nil {
		content, err := os.ReadFile(self)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(gone, content, 0o777); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.Command(gone, "-test.run=^TestOwnPath$", "-test.v")
	cmd.Env = append(os.Environ(), "TORTURE_TEST_GONE="+gone)
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "PASS: TestOwnPath") {
		t.Errorf("%v\n%s", err, out)
	}
}

// Outside the module, the source is found by the path from which the process was built.
func TestSourceTreeOutsideModule(t *testing.T) {
	if _, file, _, _ := runtime.Caller(0); !filepath.IsAbs(file) {
		t.Skip("-trimpath has removed the path of the source")
	}
	t.Chdir(t.TempDir())
	dir, err := tortureCommand.sourceTree(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "cmd", "torture")); err != nil {
		t.Error(err)
	}
}
