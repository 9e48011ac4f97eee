//go:build unix

package output

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// Write keeps symbolic links and pipes.
func TestWrite(t *testing.T) {
	dir := t.TempDir()
	file, link := filepath.Join(dir, "file"), filepath.Join(dir, "link")
	if err := os.Symlink("file", link); err != nil {
		t.Fatal(err)
	}
	for _, content := range []string{"one", "two"} {
		if err := os.WriteFile(file, []byte("before"), 0o666); err != nil {
			t.Fatal(err)
		}
		if err := JUnitFlag.File(link).Write([]byte(content)); err != nil {
			t.Fatal(err)
		}
		if got, _ := os.ReadFile(file); string(got) != content {
			t.Errorf("got %q, want %q", got, content)
		}
	}
	if info, err := os.Lstat(link); err != nil || info.Mode()&os.ModeSymlink == 0 {
		t.Errorf("the link is %v, %v", info, err)
	}
	pipe := filepath.Join(dir, "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := SummaryFlag.File(pipe).Try(); err != nil { // nobody reads yet: to open the pipe would wait
		t.Fatal(err)
	}
	reader, err := os.OpenFile(pipe, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	if err := SummaryFlag.File(pipe).Write([]byte("x")); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Lstat(pipe); err != nil || info.Mode().Type() != os.ModeNamedPipe {
		t.Fatalf("the pipe is %v, %v", info, err)
	}
	got := make([]byte, 1)
	if _, err := reader.Read(got); err != nil || string(got) != "x" {
		t.Errorf("read %q, %v", got, err)
	}
}

// A descriptor may lead to a log, whose earlier lines must stay.
func TestWriteAppendsToDescriptor(t *testing.T) {
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	fmt.Fprint(log, "earlier ")
	f := JUnitFlag.File(fmt.Sprint("/dev/fd/", log.Fd()))
	err = errors.Join(Check([]File{f}, nil), f.Write([]byte("result")))
	if got, _ := os.ReadFile(log.Name()); err != nil || string(got) != "earlier result" {
		t.Errorf("got %q, %v", got, err)
	}
}
