package redis

import (
	"testing"

	"github.com/torture-harness/torture/internal/blackbox/shipped/internal/systemtest"
)

func TestDeclaration(t *testing.T) {
	systemtest.Declaration(t, Target, "default", nil)
	systemtest.Declaration(t, Target, "sentinel", map[string]string{"failover": "sentinel", "appendfsync": "everysec"})
}

func TestFindings(t *testing.T) { systemtest.Findings(t, Target) }
