package compose

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
)

// chooseClient returns the URL, the nodes and the advice of the working directory's project, or its mistakes.
// It verifies that passwords stay hidden, and that each URL which a refusal offers is accepted.
func chooseClient(t *testing.T) string {
	p, err := load(t)
	if err != nil {
		for _, m := range regexp.MustCompile(`(?m)(?:pass|or) (--client \S+://\S*)(?: or|$)`).FindAllStringSubmatch(err.Error(), -1) {
			must(t, os.WriteFile("flags", []byte(m[1]), 0o644))
			if _, err := load(t); err != nil {
				t.Errorf("%s: %v", m[1], err)
			}
		}
		return err.Error()
	}
	must(t, p.System.Validate())
	u, err := dburl.Parse(p.System.Database)
	must(t, err)
	for _, password := range u.Passwords() {
		if !slices.Contains(p.System.Secrets, password) || strings.Contains(p.Summary, password) && password != u.User {
			t.Errorf("the password %q is not among the secrets %q, or the summary shows it:\n%s", password, p.System.Secrets, p.Summary)
		}
	}
	lines := []string{p.System.Database}
	for _, n := range p.System.Nodes {
		line := fmt.Sprintf("%s %s: port %d %v", n.Name, n.Role, n.Port, n.Ports)
		for _, trait := range []struct {
			name string
			has  bool
		}{{"takes requests", !n.Internal}, {"probed by the client", n.Leader != nil && n.Leader.Op == database.Leads}, {"votes in " + n.Quorum, n.Quorum != ""}} {
			if trait.has {
				line += ", " + trait.name
			}
		}
		lines = append(lines, line)
	}
	for _, n := range slices.Concat(p.System.Jobs, p.System.Bystanders) {
		lines = append(lines, n.Name+": "+p.Reasons[n.Role])
	}
	return strings.Join(append(lines, p.Advice...), "\n")
}

func TestClientsOfTheExamples(t *testing.T) {
	for example, want := range map[string]string{
		"patroni": "postgres://postgres@/postgres", "postgres": "postgres://postgres@/postgres", "galera": "mysql://root@", "mariadb": "mysql://root@",
		"payments": "needs a client program", "orders": "needs a client program", "celery": "needs a client program", "redis": "redis://",
	} {
		p, err := Load(t.Context(), Options{Files: []string{"../../../examples/" + example}, Database: "auto"})
		if err != nil && !strings.Contains(err.Error(), want) || err == nil && p.System.Database != want {
			t.Errorf("%s: got %q and the error %v, want %q", example, p.System.Database, err, want)
		}
	}
}

func TestSettingsChangeTheLogin(t *testing.T) {
	enter(t, "services:\n  db: {image: postgres, environment: {POSTGRES_PASSWORD: '${LOGIN:-first}'}}\n-- flags --\n--client auto\n", nil)
	p, err := load(t)
	must(t, err)
	s, err := p.With(t.Context(), map[string]string{"LOGIN": "second"})
	must(t, err)
	if want := "postgres://postgres:second@/postgres"; s.Database != want || !slices.Contains(s.Secrets, "second") {
		t.Errorf("got %s with the secrets %q, want %s and its password", s.Database, s.Secrets, want)
	}
}
