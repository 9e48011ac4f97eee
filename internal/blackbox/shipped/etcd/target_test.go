package etcd

import (
	"testing"

	"github.com/torture-harness/torture/internal/blackbox/shipped/internal/systemtest"
)

func TestDeclaration(t *testing.T) { systemtest.Declaration(t, Target, "default", nil) }

func TestFindings(t *testing.T) { systemtest.Findings(t, Target) }
