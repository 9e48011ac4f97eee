package hunt

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/targets"
)

// A bug that is not found by what it is declared to cause is shown with what was
// found instead.
func TestVerify(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	primary := target(t, "primary")
	bug, _ := primary.Bug("replica-accepts-writes")
	wrong := bug
	wrong.Anomalies, wrong.Within = []string{"G1a"}, 2
	primary.Bugs = []targets.Bug{wrong}
	s, err := Verify(t.Context(), targets.Catalogue{primary}, 0, Workers{}, nil)
	if err != nil || s.Verdict != checker.Invalid || len(s.Bugs) != 1 {
		t.Fatalf("%+v, %v", s, err)
	}
	if p := s.Bugs[0]; p.Found || !p.Tried || p.Seeds != 2 || !slices.Contains(p.Kinds, "replica-wrote") {
		t.Errorf("%+v", p)
	}

	primary.Bugs = []targets.Bug{bug}
	var begun []string
	s, err = Verify(t.Context(), targets.Catalogue{primary}, 0, Workers{}, func(t targets.Target, b targets.Bug) { begun = append(begun, t.Name+" "+b.Name) })
	if err != nil || s.Verdict != checker.Valid || !s.Bugs[0].Found || !slices.Equal(begun, []string{"primary replica-accepts-writes"}) {
		t.Errorf("%+v, %v; begun: %q", s, err, begun)
	}

	cut, cancel := context.WithCancel(t.Context())
	cancel()
	s, err = Verify(cut, targets.Catalogue{primary}, 0, Workers{}, nil)
	if err != nil || s.Verdict != checker.Unknown || s.State != store.Interrupted || s.Bugs[0].Tried {
		t.Errorf("interrupted: %+v, %v", s, err)
	}
	primary.Bugs = nil
	if s, err = Verify(t.Context(), targets.Catalogue{primary}, 0, Workers{}, nil); err != nil || s.Verdict != checker.Vacuous {
		t.Errorf("without bugs: %+v, %v", s, err)
	}
}

// With what clients saw alone, a bug is found in its own workload, hidden bugs are shown
// with the reason, and bugs without a declaration are left out.
func TestVerifyClients(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	primary := target(t, "primary")
	bug, _ := primary.Bug("replica-accepts-writes")
	seen, hidden, unknown := bug, bug, bug
	seen.Clients = &targets.Symptom{Workload: "set", Within: 5}
	hidden.Clients = &targets.Symptom{Hidden: "for a reason"}
	unknown.Clients = nil
	primary.Bugs = []targets.Bug{seen, hidden, unknown}
	s, err := VerifyClients(t.Context(), targets.Catalogue{primary}, 0, Workers{}, nil)
	if err != nil || s.Verdict != checker.Valid || len(s.Bugs) != 2 {
		t.Fatalf("%+v, %v", s, err)
	}
	if p := s.Bugs[0]; !p.Found || p.Workload != "set" || slices.Contains(p.Kinds, "replica-wrote") {
		t.Errorf("%+v: want an anomaly that clients see", p)
	}
	if p := s.Bugs[1]; p.Found || p.Hidden != "for a reason" {
		t.Errorf("%+v: want a hidden bug", p)
	}

	primary.Bugs = []targets.Bug{hidden}
	if s, err = VerifyClients(t.Context(), targets.Catalogue{primary}, 0, Workers{}, nil); err != nil || s.Verdict != checker.Vacuous {
		t.Errorf("only a hidden bug: %+v, %v", s, err)
	}
	seen.Clients = &targets.Symptom{Flags: map[string]string{"failover": "monitor"}, Within: 5}
	primary.Bugs = []targets.Bug{seen}
	if _, err = VerifyClients(t.Context(), targets.Catalogue{primary}, 0, Workers{}, nil); err == nil || !strings.Contains(err.Error(), "replica-accepts-writes, field Clients: the workload cannot be judged") {
		t.Errorf("a workload that clients' operations cannot judge: %v", err)
	}
}
