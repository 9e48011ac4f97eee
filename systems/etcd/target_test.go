package etcd

import (
	"regexp"
	"testing"

	"github.com/torture-harness/torture/systems/internal/systemtest"
)

func TestDeclaration(t *testing.T) { systemtest.Declaration(t, Target, "default", nil) }

func TestFindings(t *testing.T) { systemtest.Findings(t, Target) }

func TestFatalLines(t *testing.T) {
	for message, want := range map[string]bool{"discovery failed": false, "discovery": true, "failed to purge wal file": true, "range failed to find revision pair": true} {
		line := `{"level":"fatal","ts":"2026-01-01T00:00:00Z","caller":"etcdmain/etcd.go:183","msg":"` + message + `","error":"x"}`
		if got := regexp.MustCompile(fatalLine).MatchString(line); got != want {
			t.Errorf("%s: fatal is %v", message, got)
		}
	}
}
