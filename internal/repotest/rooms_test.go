package repotest

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// A room is a layer of the module. Its packages import only each other, and those of the rooms below it.
type room struct {
	name    string // see roomOf
	purpose string // one sentence for architecture.md
}

// rooms has the rooms from the bottom up. TestImports enforces it, and TestMapOfRooms writes it into architecture.md.
var rooms = []room{
	{"base", "Utilities know nothing of distributed systems: JSON text, plurals, processes and the shell."},
	{"node", "A node is an algorithm that knows only its environment."},
	{"histories", "A history has the operations, faults and records of a run, and the store keeps it on disk."},
	{"system", "A real system is declared by its containers, its probes and its client."},
	{"checker", "Checkers find the anomalies in a history, and each kind of anomaly is declared here."},
	{"generators", "Generators decide what clients do and when."},
	{"nemesis", "The scheduler chooses faults, their victims and their times."},
	{"targets", "A workload pairs a generator with a checker, and a built-in target adds the nodes that serve it."},
	{"blackbox", "Real systems are tested from outside: compose files, clients, and the shipped etcd, PostgreSQL and Redis."},
	{"sim", "The simulator runs nodes in Go and traced programs in virtual time."},
	{"docker", "The world of containers runs the nodes and applies the faults."},
	{"run", "The main loop records the history of one seed in one world, and a table of rules makes the verdict."},
	{"report", "A result is told in the terminal, on a page, in JUnit and in a bug report."},
	{"results", "A run is performed and stored, and a history file of any origin is recognized and checked."},
	{"hunt", "A hunt chooses the settings of many runs, groups their failures into finds, and shrinks these."},
	{"cli", "The command line turns a user's request into runs and hunts."},
	{"cmd", "The command `torture` passes the built-in targets to `cli`."},
	{root, "The root package does for a Go test what `cli` does for a command."},
	{testaid, "Only tests import this code."},
}

const testaid = "testaid"

// testRoom is the index of the room whose code is not part of the product.
var testRoom = len(rooms) - 1

// roomOf returns the first word of a package's path, apart from internal. As in the standard library, a package
// whose name ends in test serves tests. So it is in the room testaid, with the packages below it.
func roomOf(path string) string {
	if strings.Contains(path+"/", "test/") {
		return testaid
	}
	name, _, _ := strings.Cut(strings.TrimPrefix(path, "internal/"), "/")
	return name
}

// floorOf returns the index of a package's room, or -1 if it has none.
func floorOf(path string) int {
	return slices.IndexFunc(rooms, func(r room) bool { return r.name == roomOf(path) })
}

func TestMapOfRooms(t *testing.T) {
	inRoot(t)
	const page, header = "docs/internals/architecture.md", "| room | purpose | folders |\n|---|---|---|\n"
	table := header
	for _, r := range slices.Backward(rooms) {
		var folders []string
		for _, folder := range []string{r.name, "internal/" + r.name} {
			_, err := os.Stat(folder)
			if err == nil && folder != "internal/"+root {
				folders = append(folders, "`"+folder+"`")
			}
		}
		table += fmt.Sprintf("| %s | %s | %s |\n", r.name, r.purpose, strings.Join(folders, ", "))
	}
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, found := strings.Cut(string(text), header)
	if !found {
		t.Fatalf("%s has no table that begins with %q", page, header)
	}
	_, after, _ := strings.Cut("\n"+rest, "\n\n")
	switch want := before + table + "\n" + after; {
	case want == string(text):
	case !*rewrite:
		t.Errorf("the map in %s differs from the table of rooms: run go test ./internal/repotest -run TestMapOfRooms -rewrite", page)
	default:
		if err := os.WriteFile(page, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
