package pod

import (
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/system"
)

// The Secret takes the files with known secrets before smaller ones, and a pod gets all files in either case.
func TestSecretReachesThePod(t *testing.T) {
	const password = "Made-up7"
	noise := func(size int) []byte {
		content := make([]byte, size)
		rand.Read(content)
		return content
	}
	work := store.Dir(t.TempDir())
	files := map[string][]byte{
		"small": []byte("text"), "plain": noise(SecretMax / 2), "telling": append(noise(SecretMax*2/3), password...), "huge": noise(2 * SecretMax),
	}
	for name, content := range files {
		if err := work.SaveFile(name, content); err != nil {
			t.Fatal(err)
		}
	}
	b, err := NewBundle(nil, Spec{Args: []string{"hunt", password}})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Remove()
	if err := b.AddProgram(system.Program{Command: "run small plain telling huge", Dir: string(work)}); err != nil {
		t.Fatal(err)
	}
	archive, left, err := b.Withdraw([]string{password})
	if err != nil || len(archive) > SecretMax || left != 2 {
		t.Fatalf("%d bytes, %d files left: %v", len(archive), left, err)
	}
	inBundle := filesName + PathOf(string(work)) + "/"
	if got := filesIn(t, string(b.in(huntLayer))); !slices.Equal(got, []string{inBundle + "huge", inBundle + "plain"}) {
		t.Errorf("the image has %q", got)
	}

	p, copied := &Pod{bundle: string(b.in(huntLayer))}, t.TempDir()
	if err := writeFile(p.secretFile(), 0o600, strings.NewReader(string(archive))); err != nil {
		t.Fatal(err)
	}
	for range 2 { // Kubernetes may restart the container
		if err := p.Prepare(copied, func(io.Reader) error { return nil }); err != nil {
			t.Fatal(err)
		}
	}
	var spec Spec
	if err := store.Dir(copied).Load(specName, &spec); err != nil || !slices.Contains(spec.Args, password) {
		t.Errorf("the pod has %+v: %v", spec, err)
	}
	for name, want := range files {
		if got, err := os.ReadFile(filepath.Join(copied, inBundle, name)); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s has %d bytes, want %d: %v", name, len(got), len(want), err)
		}
	}

	if err := b.in(huntLayer).SaveFile(inBundle+"huge", append(files["huge"], password...)); err != nil {
		t.Fatal(err)
	}
	t.Setenv("DB_PASSWORD", password)
	_, _, err = b.Withdraw([]string{password})
	for _, want := range []string{fmt.Sprint("/huge contains a secret at byte ", 2*SecretMax), "the variable DB_PASSWORD."} {
		if said := fmt.Sprint(err); !strings.Contains(said, want) || strings.Contains(said, password) {
			t.Errorf("a large file with a secret gives %v, want %q", err, want)
		}
	}
}

func TestDeclarationMustFitTheSecret(t *testing.T) {
	var args []string
	for len(args) < SecretMax/10 {
		args = append(args, rand.Text())
	}
	b, err := NewBundle(nil, Spec{Args: args})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Remove()
	if _, _, err := b.Withdraw(nil); err == nil || !strings.Contains(err.Error(), "do not fit") {
		t.Errorf("got %v", err)
	}
}
