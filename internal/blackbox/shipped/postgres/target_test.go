package postgres

import (
	"testing"

	"github.com/torture-harness/torture/internal/blackbox/shipped/internal/systemtest"
)

func TestDeclaration(t *testing.T) {
	systemtest.Declaration(t, Target, "default", nil)
	systemtest.Declaration(t, Target, "standby", map[string]string{"reads": "standby", "synchronous-commit": "local"})
}

func TestFindings(t *testing.T) { systemtest.Findings(t, Target) }
