package compose

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// enter makes a new directory "app" the working directory. It has the files of a txtar archive,
// whose first part is compose.yaml. encode, unless it is nil, changes each file.
func enter(t *testing.T, archive string, encode func(string) string) {
	t.Setenv("COMPOSE_PROJECT_NAME", "")
	for _, name := range []string{"COMPOSE_FILE", "COMPOSE_ENV_FILES", "COMPOSE_DISABLE_ENV_FILE", "COMPOSE_PROFILES", "DOCKER_DEFAULT_PLATFORM"} {
		t.Setenv(name, "")
		must(t, os.Unsetenv(name))
	}
	t.Setenv("FROM_SHELL", "shell")
	hostOS = "linux"
	dir, err := filepath.EvalSymlinks(t.TempDir())
	must(t, err)
	dir = filepath.Join(dir, "app")
	a := txtar.Parse([]byte(archive))
	for _, f := range append(a.Files, txtar.File{Name: "compose.yaml", Data: a.Comment}) {
		parent, name := filepath.Split(dir + "/" + f.Name)
		must(t, os.MkdirAll(parent, 0o755))
		must(t, os.Chmod(parent, 0o755))
		if encode != nil {
			f.Data = []byte(encode(string(f.Data)))
		}
		if name != "" {
			must(t, os.WriteFile(parent+name, f.Data, 0o644))
			must(t, os.Chmod(parent+name, 0o644))
		}
	}
	t.Chdir(dir)
}

// load returns the project of the working directory. The file "flags" may have a flag of run on each line.
func load(t *testing.T) (Project, error) {
	var o Options
	lists := map[string]*[]string{
		"--compose": &o.Files, "--env-file": &o.EnvFiles, "--profile": &o.Profiles,
		"--treat": &o.Treat, "--port": &o.Ports, "--data": &o.Data, "--alive": &o.Alive, "--fatal-log": &o.FatalLogs,
	}
	text, _ := os.ReadFile("flags")
	for line := range strings.Lines(string(text)) {
		flag, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if flag == "--client" {
			o.Database = value
		} else {
			*lists[flag] = append(*lists[flag], value)
		}
	}
	if o.Files == nil {
		o.Files = []string{"compose.yaml"}
	}
	return Load(t.Context(), o)
}

// understand returns the summary of the working directory's project, without its last line, and its mistakes.
func understand(t *testing.T) string {
	p, err := load(t)
	text, _, _ := strings.Cut(p.Summary, "To change this")
	if err != nil {
		return text + err.Error()
	}
	must(t, p.System.Validate())
	return text
}

// read returns the containers, networks and notes of the working directory's project, or its mistakes.
func read(t *testing.T) string {
	dir, err := os.Getwd()
	must(t, err)
	p, err := load(t)
	if err != nil {
		return strings.ReplaceAll(err.Error(), dir, "DIR")
	}
	s, notes, lines := p.System, p.Notes, []string{"system " + p.System.Name}
	var target targets.Target
	for i, n := range slices.Concat(s.Nodes, s.Jobs, s.Bystanders) {
		n.Files = slices.Clone(n.Files)
		for i, f := range n.Files {
			if int(f.UID) == os.Getuid() && int(f.GID) == os.Getgid() { // the user of the test
				n.Files[i].UID, n.Files[i].GID = 0, 0
			}
		}
		text, err := json.Marshal(n)
		must(t, err)
		kind := ""
		if i >= len(s.Nodes)+len(s.Jobs) {
			kind = "bystander "
		} else if i >= len(s.Nodes) {
			kind = "job "
		}
		lines = append(lines, kind+string(text))
		if i == 0 || i < len(s.Nodes) && n.Role != s.Nodes[i-1].Role {
			target.Nodes = append(target.Nodes, targets.Role{Name: n.Role, Count: 1, New: func(node.Options) node.Node { return nil }})
		}
	}
	for _, network := range s.Networks {
		lines = append(lines, fmt.Sprintf("network %v", network))
	}
	must(t, target.CheckRoles())
	return strings.ReplaceAll(strings.Join(append(lines, notes...), "\n"), dir, "DIR")
}

func TestGolden(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) (got string) {
			t.Run(d.Cmd, func(t *testing.T) {
				enter(t, d.Input, nil)
				if name := filepath.Base(path); name == "guesses" || name == "applications" {
					got = understand(t)
					checkOffers(t)
				} else if name == "clients" {
					got = chooseClient(t)
				} else if got = read(t); strings.HasPrefix(got, "system ") == (filepath.Base(path) == "bad") {
					t.Errorf("%s: the result does not fit the name of the file:\n%s", d.Pos, got)
				}
			})
			return got
		})
	})
}
