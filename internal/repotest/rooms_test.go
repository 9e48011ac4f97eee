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
	name string
	// outside selects its packages that are not in internal/NAME. A package belongs to the room that names it most precisely.
	outside selector
	purpose string // one sentence for architecture.md
}

// rooms has the rooms from the bottom up. TestImports enforces it, and TestMapOfRooms writes it into architecture.md.
var rooms = []room{
	{"base", "", "Utilities know nothing of distributed systems: JSON text, plurals, processes and the shell."},
	{"data", "histories node/. system/.", "Histories, the interface of a node and the declaration of a real system are the vocabulary of all other rooms."},
	{"judge", "checker", "Checkers find the anomalies in a history, and each kind of anomaly is declared here."},
	{"faults", "generators nemesis", "Generators decide what clients do and when, and the scheduler does so for faults."},
	{"workloads", "targets node/nodetest", "A workload pairs a generator with a checker, and a built-in target adds the nodes that serve it."},
	{"worlds", "sim host docker system/clienttest system/compose system/program systems", "A world runs the nodes and applies the faults: the simulator, or containers with a real system and its clients."},
	{"runs", "run/. run/compare run/explore", "The main loop records the history of one seed in one world, and a table of rules makes the verdict."},
	{"results", "report run/conduct", "A run is stored and explained, and a history file of any origin is recognized and checked."},
	{"hunts", "run/hunt run/matrix", "A hunt chooses the settings of many runs, groups their failures into finds, and shrinks these."},
	{"commands", "cli cmd " + root, "The command line and the Go library turn a user's request into runs and hunts."},
	{"testaid", "cli/internal/clitest internal/repotest", "Only tests import this code, and `internal/repotest` tests the repository as a whole."},
}

// testRoom is the index of the room whose code is not part of the product.
var testRoom = len(rooms) - 1

func (r room) packages() selector { return selector("internal/"+r.name+" ") + r.outside }

// floorOf returns the index of a package's room, or -1 if it has none.
func floorOf(path string) (floor int) {
	floor, best := -1, 0
	for i, r := range rooms {
		if length := r.packages().match(path); length > best {
			floor, best = i, length
		}
	}
	return floor
}

func TestMapOfRooms(t *testing.T) {
	inRoot(t)
	const page, header = "docs/internals/architecture.md", "| room | purpose | packages |\n|---|---|---|\n"
	table := header
	for _, r := range slices.Backward(rooms) {
		var names []string
		for word := range strings.FieldsSeq(string(r.packages())) {
			if _, err := os.Stat(word); word == root {
				names = append(names, "the root package")
			} else if err == nil {
				names = append(names, "`"+strings.TrimSuffix(word, "/.")+"`")
			}
		}
		table += fmt.Sprintf("| %s | %s | %s |\n", r.name, r.purpose, strings.Join(names, ", "))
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
