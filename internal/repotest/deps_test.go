package repotest

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

const module = "github.com/torture-harness/torture/"

// root is the path of the module's own package, from the module's root.
const root = "."

// fromRoot returns the path of a package relative to the module's root. If the package belongs to
// another module, ours is false and the path is unchanged.
func fromRoot(path string) (of string, ours bool) {
	if of, ours = strings.CutPrefix(path+"/", module); !ours {
		return path, false
	}
	return cmp.Or(strings.TrimSuffix(of, "/"), root), true
}

// A selector lists packages, between spaces. "dir" stands for that package and those below it, and
// "dir/." for that package alone.
type selector string

// match returns the length of the longest word of s that selects path, or 0.
func (s selector) match(path string) (length int) {
	for word := range strings.FieldsSeq(string(s)) {
		if word == path+"/." || under(path, word) {
			length = max(length, len(word))
		}
	}
	return length
}

func (s selector) has(path string) bool { return s.match(path) > 0 }

// leaf is the package that reads and writes JSON text. Every package may import it.
const leaf = "internal/base/jsontext"

// bans keep packages apart that the rooms would let import each other. A ban applies to the packages that from
// selects, and but does not.
var bans = []struct {
	from, but, to selector
	why           string
}{
	{"histories", "", "node internal/histories", "a history is the same for all kinds of nodes"},
	{"histories checker targets generators/synth internal/nemesis/ledger docker/internal/host", "histories/store", "histories/store", "it works on histories, wherever they are stored"},
	{"system/. internal/histories/trace internal/histories/corruption internal/checker/recovery internal/targets", "", "histories/store", "it works on histories, wherever they are stored"},
	{"checker", "checker/all checker/pattern/. checker/internal/keyvalue", subjects, "checkers know nothing of each other, and share code through checker/internal"},
	{"checker/internal/keyvalue", "", selector(strings.Replace(string(subjects), "checker/linear", "", 1)), "it needs only linear, since a linearizable history is sequentially consistent"},
	{"generators/synth", "", "generators/. node internal", "its histories test the checkers, so it shares no code with them"},
	{"checker", "checker/pattern checker/internal/replies", "internal/histories/record internal/histories/recordreader", "only the checkers of patterns know the protocols of torture's own nodes"},
	{"internal/sim/. nemesis internal/nemesis/ledger generators", "", "checker", "operations, faults and worlds do not depend on how a history is judged"},
	{"nemesis", "", "internal/nemesis/ledger", "the scheduler knows only what the history says of a world"},
	{"node/nodetest", "", "targets", "it drives the nodes of any target"},
	{"internal/sim/. docker internal/nemesis/ledger", "", "generators targets", "a world knows nothing of the targets in it, nor of their workloads"},
	{"docker", "", "internal/sim/.", "the worlds share code through internal/nemesis/ledger"},
	{"run internal/run report internal/report internal/results internal/hunt cli/internal " + root, "internal/run/containers cli/internal/clitest", "docker", "it sees containers only as a run.Place"},
	{"run internal/run/. report internal/report internal/results/conduct internal/hunt/. " + root, "", "internal/run/containers", "the library must not link Docker's client"},
	{"internal/blackbox internal/sim", "internal/blackbox/compose internal/blackbox/shipped", "internal/blackbox/compose targets/all", "run imports it, and must not link large modules"},
	{"cli/internal", "cli/internal/process", "cli/internal/process cli/internal/terminal", "it works for a command, and knows nothing of the terminal"},
	{"cli internal/hunt internal/results", "cli/internal/clitest", "internal/blackbox/shipped targets/all targets/raft targets/primary targets/total", "it is the command for whatever targets it is given"},
	{root, "", "cli", "the library links no command"},
	{"cmd", "", "docker run internal/run internal/sim internal/hunt", "it only passes the targets to cli"},
}

// pure reports whether a package must do without the network, files and the time of day.
func pure(path string) bool {
	const (
		included selector = "histories node generators checker system/. nemesis internal/sim/. targets run internal/run/. internal/run/compare internal/base internal/histories " +
			"internal/system/upgrade internal/system/padding internal/checker internal/nemesis internal/targets " +
			"internal/blackbox/treat internal/run/verdict internal/hunt/steer internal/testaid/conformance"
		exempt selector = "histories/store internal/base/proc internal/base/resources internal/histories/runclock"
	)
	return included.match(path) > exempt.match(path)
}

// subjects are the packages of checkers.
const subjects selector = "checker/all checker/linear checker/txn checker/object checker/classic checker/kafka checker/lock checker/pattern checker/health"

// A loan is a module of others that only the packages under a directory may import,
// and of it only some packages; tests are free.
type loan struct {
	module string
	only   []string // from the module's root, with those below
	dir    string
	why    string
}

var loans = []loan{
	{"github.com/docker/docker", []string{"client", "api", "pkg/stdcopy"}, "docker", "its successor has another path, and what is reported of its engine is not about torture: see docker/internal/engine/engine.go"},
}

// breaks reports whether the package at path may not import imp.
func (l loan) breaks(path, imp string) bool {
	of, theirs := strings.CutPrefix(imp+"/", l.module+"/")
	return theirs && !(under(path, l.dir) && slices.ContainsFunc(l.only, func(dir string) bool { return under(strings.TrimSuffix(of, "/"), dir) }))
}

func under(path, dir string) bool {
	return path == dir || strings.HasPrefix(path, dir+"/")
}

func TestImports(t *testing.T) {
	inRoot(t)
	for _, p := range packages(t) {
		for _, wrong := range wrongImports(p.path, p.Imports) {
			t.Error(wrong)
		}
	}
}

func wrongImports(path string, imports []string) (wrong []string) {
	floor := floorOf(path)
	if floor < 0 {
		return []string{path + " is in no room: move it to internal/ROOM, or add it to the table in rooms_test.go"}
	}
	for _, imp := range imports {
		for _, l := range loans {
			if floor != testRoom && l.breaks(path, imp) {
				wrong = append(wrong, fmt.Sprintf("%s imports %s: only packages of %s may, and of it only %v: %s", path, imp, l.dir, l.only, l.why))
			}
		}
		of, ours := fromRoot(imp)
		if pure(path) && selector("net os syscall internal/base/proc").has(of) {
			wrong = append(wrong, fmt.Sprintf("%s imports %s: its results must follow from its arguments alone, or a run cannot be repeated", path, imp))
		}
		if !ours {
			continue
		}
		if other := floorOf(of); other > floor {
			wrong = append(wrong, fmt.Sprintf("%s imports %s, but the room %s is above the room %s", path, of, rooms[other].name, rooms[floor].name))
		}
		for _, b := range bans {
			if b.from.has(path) && !b.but.has(path) && b.to.has(of) {
				wrong = append(wrong, fmt.Sprintf("%s imports %s, and may not: %s", path, of, b.why))
			}
		}
	}
	return wrong
}

// realTime are the functions of package time that are about real time.
var realTime = []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "Tick", "NewTicker", "NewTimer"}

// TestNoRealTime finds uses of real time in packages whose time is the run's.
func TestNoRealTime(t *testing.T) {
	inRoot(t)
	for _, p := range packages(t) {
		if !pure(p.path) {
			continue
		}
		for _, name := range p.GoFiles {
			file := filepath.Join(p.Dir, name)
			wrong, err := realTimeIn(file, nil)
			if err != nil {
				t.Error(err)
			}
			for _, w := range wrong {
				t.Error(w)
			}
		}
	}
}

// realTimeIn parses a file, or src in its place.
func realTimeIn(file string, src any) (wrong []string, err error) {
	fset := token.NewFileSet()
	f, err := parser.ParseFile(fset, file, src, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	name := ""
	for _, imp := range f.Imports {
		if path, _ := strconv.Unquote(imp.Path.Value); path == "time" {
			if name = "time"; imp.Name != nil {
				name = imp.Name.Name
			}
		}
	}
	ast.Inspect(f, func(n ast.Node) bool {
		sel, ok := n.(*ast.SelectorExpr)
		if !ok {
			return true
		}
		if x, ok := sel.X.(*ast.Ident); ok && x.Name == name && slices.Contains(realTime, sel.Sel.Name) {
			wrong = append(wrong, fmt.Sprintf("%s: time.%s: here time is that of the run, or it cannot be repeated", fset.Position(sel.Pos()), sel.Sel.Name))
		}
		return true
	})
	return wrong, nil
}

// pkg is a package of this module, as go list tells of it.
type pkg struct {
	path       string // from the module's root
	ImportPath string
	Dir        string
	GoFiles    []string
	Imports    []string
}

// packages returns the packages of the module that have more than tests.
func packages(t *testing.T) []pkg {
	t.Helper()
	all, err := listed()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

var listed = sync.OnceValues(func() (all []pkg, err error) {
	cmd := exec.Command("go", "list", "-e", "-json=ImportPath,Dir,GoFiles,Imports", "./...")
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%v: %w", cmd, err)
	}
	d := json.NewDecoder(strings.NewReader(string(out)))
	for {
		var p pkg
		err := d.Decode(&p)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("%v: %w", cmd, err)
		}
		if len(p.GoFiles) > 0 {
			p.path, _ = fromRoot(p.ImportPath)
			all = append(all, p)
		}
	}
	if len(all) < 8 {
		return nil, fmt.Errorf("%v: %d packages only", cmd, len(all))
	}
	return all, nil
})

// TestRules checks the checks.
func TestRules(t *testing.T) {
	inRoot(t)
	for _, test := range []struct {
		path, imp string
		wrong     bool
	}{
		{"node", "encoding/json", false},
		{"node", module + "histories", true},
		{"node", "os", true},
		{"node", module + leaf, false},
		{"node", module + "internal/testaid/short", true},
		{leaf, module + "node", true},
		{leaf, "os", true},
		{"node/nodetest", module + "node", false},
		{"node/nodetest", module + "targets", true},
		{"histories", "os", true},
		{"histories", module + "node", true},
		{"histories", module + "histories/store", true},
		{"histories/edn", module + "histories", false},
		{"histories/edn", module + "histories/store", true},
		{"histories/store", module + "histories/edn", false},
		{"histories/store", "os", false},
		{"histories", module + "generators", true},
		{"checker", module + "node", false},
		{"checker", module + "checker/internal/display", false},
		{"checker", module + "checker/linear", true},
		{"checker/linear", module + "checker", false},
		{"checker/linear", module + "node", false},
		{"checker/linear", module + "checker/internal/display", false},
		{"checker/linear", module + "checker/txn", true},
		{"checker/linear", "os", true},
		{"checker/all", module + "checker/linear", false},
		{"checker/pattern", module + "checker/pattern/raft", false},
		{"checker/pattern/raft", module + "checker/pattern/chain", true},
		{"checker/pattern/raft", module + "checker/internal/records", false},
		{"checker/internal/checkertest", "os", true},
		{"checker", module + "internal/sim", true},
		{"checker/pattern/raft", module + "internal/histories/record", false},
		{"checker/linear", module + "internal/histories/record", true},
		{"checker", module + "histories/store", true},
		{"generators", module + "histories", false},
		{"generators", module + "nemesis", true},
		{"checker", module + "generators", true},
		{"checker/elle", module + "checker", false},
		{"checker", "net/http", true},
		{"nemesis", module + "internal/sim", true},
		{"nemesis", module + "internal/nemesis/ledger", true},
		{"internal/nemesis/ledger", module + "nemesis", false},
		{"internal/nemesis/ledger", module + "generators", true},
		{"internal/nemesis/ledger", module + "internal/sim", true},
		{"internal/nemesis/ledger", "os", true},
		{"internal/sim", module + "node", false},
		{"internal/sim", module + "internal/run", true},
		{"internal/sim", "os/exec", true},
		{"docker/internal/host", "net", false},
		{"docker/internal/host", module + "internal/sim", true},
		{"docker", module + "nemesis", false},
		{"docker", module + "internal/run", true},
		{"docker", module + "targets/all", true},
		{"docker", "github.com/docker/docker/client", false},
		{"docker/internal/harness", "github.com/docker/docker/api/types/container", false},
		{"docker", "github.com/docker/docker/daemon", true},
		{"docker", "github.com/docker/docker", true},
		{"docker", "github.com/docker/go-connections/nat", false},
		{"cli", "github.com/docker/docker/client", true},
		{"targets/raft", module + "node", false},
		{"targets/raft", module + "internal/sim", true},
		{"internal/run", module + "internal/sim", false},
		{"internal/run", module + "histories/store", false},
		{"internal/run", module + "docker", true},
		{"internal/run", "os", true},
		{"internal/run", module + "internal/hunt", true},
		{"internal/results/conduct", module + "internal/hunt", true},
		{"internal/results/conduct", module + "report", false},
		{"internal/hunt", module + "internal/results/conduct", false},
		{"internal/hunt", "os/exec", false},
		{"internal/hunt", module + "docker", true},
		{"internal/hunt", module + "cli", true},
		{root, module + "internal/hunt", false},
		{root, module + "cli", true},
		{root, module + "docker", true},
		{"cli", strings.TrimSuffix(module, "/"), true},
		{"internal/hunt", strings.TrimSuffix(module, "/"), true},
		{"report", module + "cli", true},
		{"internal/base/plural", module + "internal/run", true},
		{"internal/blackbox/clients", module + "docker", true},
		{"internal/run/containers", module + "docker", false},
		{"cli", module + "internal/testaid/short", true},
		{"novel", "fmt", true},
		{"cli", module + "docker", false},
		{"cli", module + "targets/all", true},
		{"cmd/torture", module + "docker", true},
	} {
		if got := wrongImports(test.path, []string{test.imp}); (len(got) > 0) != test.wrong {
			t.Errorf("%s imports %s: got %q, want a complaint: %v", test.path, test.imp, got, test.wrong)
		}
	}
	for src, want := range map[string]int{
		`package x; import "time"; var a = time.Now`:                          1,
		`package x; import "time"; func f() { time.Sleep(1); time.Since(a) }`: 2,
		`package x; import clock "time"; var a = clock.Now()`:                 1,
		`package x; import "time"; const a = time.Second`:                     0,
		`package x; var time struct{ Now int }; var a = time.Now`:             0,
	} {
		if got, err := realTimeIn("x.go", src); err != nil || len(got) != want {
			t.Errorf("%s: got %q, %v, want %d complaints", src, got, err, want)
		}
	}
}
