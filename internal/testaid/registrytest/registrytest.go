// Package registrytest starts a real registry of images on loopback, for tests.
package registrytest

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
)

// A Registry is a process of docker-registry, which ends with the test.
type Registry struct {
	Address string // HOST:PORT
	Storage string // the folder of its blobs
}

// Start starts a registry that admits any client. It skips the test if docker-registry is not installed.
func Start(t *testing.T) Registry { return start(t, "") }

// StartWithLogin is like Start, but the registry admits only "user" with the password "a:b".
func StartWithLogin(t *testing.T) Registry {
	users := write(t, "user:$2b$04$4HvqAXKWb/.UzsYHGe3F4eRLwavhnTPtxIsAfgaHs9aHU4CJq51iC\n")
	return start(t, fmt.Sprintf(", auth: {htpasswd: {realm: test, path: %q}}", users))
}

var listening = regexp.MustCompile(`listening on ([0-9.:]+)`)

// start starts a registry whose configuration has further members.
func start(t *testing.T, members string) Registry {
	if _, err := exec.LookPath("docker-registry"); err != nil {
		t.Skip("needs docker-registry in PATH: .ci/run unpacks Debian's")
	}
	storage := t.TempDir()
	config := fmt.Sprintf(`{version: 0.1, http: {addr: "127.0.0.1:0"}, storage: {filesystem: {rootdirectory: %q}, delete: {enabled: true}}%s}`, storage, members)
	server := exec.CommandContext(t.Context(), "docker-registry", "serve", write(t, config))
	log, _ := server.StderrPipe() // it has not started
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })
	var said string
	for lines := bufio.NewScanner(log); lines.Scan(); said += lines.Text() + "\n" {
		if found := listening.FindStringSubmatch(lines.Text()); found != nil {
			go io.Copy(io.Discard, log)
			return Registry{found[1], storage}
		}
	}
	t.Fatalf("the registry has ended:\n%s", said)
	return Registry{}
}

// write returns the path of a new temporary file with the text.
func write(t *testing.T, text string) string {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}
