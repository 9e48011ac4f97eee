package envsecret

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/torture-harness/torture/internal/histories/secret"
)

func TestPasswordFileOfAVariable(t *testing.T) {
	for name, want := range map[string]string{"DB_PASSWORD_FILE": secret.Mask, "DB_SCHEMA_FILE": "Zq7madeup"} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "f")
			err := os.WriteFile(file, []byte("Zq7madeup\n"), 0o600)
			if err != nil {
				t.Fatal(err)
			}
			t.Setenv(name, file)
			if got := secret.New(Sources()).Text("Zq7madeup"); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
}
