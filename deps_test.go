package torture_test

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

// fromRoot is the path of a package from the module's root; ours tells whether it is
// of this module.
func fromRoot(path string) (of string, ours bool) {
	if of, ours = strings.CutPrefix(path+"/", module); !ours {
		return path, false
	}
	return cmp.Or(strings.TrimSuffix(of, "/"), root), true
}

// A rule says what the packages under a directory may import of this module.
// The first rule that fits a package holds for it; tests are free.
type rule struct {
	dir   string
	alone bool     // of the package dir, and not of those below
	may   []string // directories; "…" stands for everything but what not lists
	not   []string
	why   string
	world bool // it may use the network, files and the time of day
}

// leaf is the package that reads and writes JSON text. Every package may import it.
const leaf = "internal/jsontext"

var rules = []rule{
	{dir: leaf, why: "it is the one package of ours that node imports"},
	{dir: "internal/fingerprint", why: "it hashes any value"},
	{dir: "internal/browser", why: "it drives Chromium for the tests of any page", world: true},
	{dir: "internal/testgc", why: "it is one setting of the runtime", world: true},
	{dir: "internal/plural", why: "it words numbers and lists"},
	{dir: "internal/ansi", why: "it is one regular expression"},
	{dir: "internal/shell", why: "it quotes a word"},
	{dir: "internal/fact", why: "it is the vocabulary between checkers and explanations"},
	{dir: "internal/kinds", why: "it is a table, which checkers, explanations and documents all read"},
	{dir: "internal/logmark", why: "containers write its marks, and checkers read them"},
	{dir: "internal/diskfault", why: "schedules, containers, checkers and reports share its words"},
	{dir: "internal/corruption", may: []string{"histories"}, not: []string{"histories/store"}, why: "containers write its records, and checkers and reports read them"},
	{dir: "internal/trace", may: []string{"histories"}, not: []string{"histories/store"}, why: "worlds produce its events, and reports draw them"},
	{dir: "internal/record", may: []string{"node"}, why: "nodes write its records, and explanations read them"},
	{dir: "node/nodetest", may: []string{"node", "internal/fingerprint"}, why: "tests of any node use it, a stranger's too"},
	{dir: "node", why: "worlds, hosts and targets all import it: it is the contract between them"},
	{dir: "histories/store", may: []string{"histories"}, why: "a run on disk is what it is whatever made it", world: true},
	{dir: "histories/edn", may: []string{"histories"}, not: []string{"histories/store"}, why: "a codec makes ops of a text, wherever that lies"},
	{dir: "histories/jsonl", may: []string{"histories"}, not: []string{"histories/store"}, why: "a codec makes ops of a text, wherever that lies"},
	{dir: "histories", may: []string{"histories"}, not: []string{"histories/store", "histories/edn", "histories/jsonl"}, why: "every part of torture, and every tool beside it, reads histories"},
	{dir: "generators/synth", may: []string{"histories", "generators/synth"}, not: []string{"histories/store"}, why: "its histories test the checkers, so it shares no code with them"},
	{dir: "generators", may: []string{"histories"}, why: "a generator plans operations, and knows neither worlds nor checkers"},
	{dir: "checker/all", may: []string{"checker", "histories"}, not: []string{"histories/store"}, why: "it lists the checkers, and guesses which fits a history"},
	{dir: "checker/pattern", alone: true, may: []string{"checker"}, why: "it is a list"},
	{dir: "checker/internal/keyvalue", may: []string{"histories", "checker", "internal/plural", "internal/fact", "internal/kinds"}, not: append(slices.DeleteFunc(slices.Clone(subjects), func(dir string) bool { return dir == "checker/linear" }), "histories/store"), why: "of the subjects it knows only linear, since a linearizable history is sequentially consistent"},
	{dir: "checker", alone: true, may: []string{"histories", "checker/internal", "internal/fact", "node"}, not: []string{"histories/store"}, why: "it is what checkers are made of, and knows none of them"},
	{dir: "checker", may: []string{"histories", "checker", "internal/ansi", "internal/corruption", "internal/diskfault", "internal/faultkind", "internal/logmark", "internal/minimize", "internal/plural", "internal/fact", "internal/kinds", "node"}, not: append(subjects, "histories/store"), why: "a history is judged by what it says, not by what made it or where it lies; of node it knows when values are equal. Subjects know nothing of each other: what they share is in checker/internal"},
	{dir: "nemesis/ledger", may: []string{"histories", "nemesis", "internal/faultkind"}, not: []string{"histories/store"}, why: "both worlds share it, and each acts and observes in its own way"},
	{dir: "nemesis", may: []string{"generators", "histories", "internal/corruption", "internal/diskfault", "internal/faultkind"}, why: "it describes faults; worlds carry them out"},
	{dir: "sim", may: []string{"node", "nemesis", "histories", "internal/trace"}, why: "a world knows nothing of the loop that drives it, nor of the targets in it"},
	{dir: "host", may: []string{"node", "histories", "host/wire"}, not: []string{"histories/store"}, why: "it is all that a node's container needs beside the node", world: true},
	{dir: "docker", may: []string{"…"}, not: []string{"run", "sim", "targets", "cli"}, why: "a world knows nothing of the loop that drives it, nor of the targets in it", world: true},
	{dir: "system", alone: true, may: []string{"histories"}, not: []string{"histories/store"}, why: "a declaration is data, which targets write and the world of containers reads"},
	{dir: "internal/child", may: []string{"system", "internal/proc"}, why: "it runs any program of the user: a client, a generator or a judge", world: true},
	{dir: "internal/treat", may: []string{"system"}, why: "it applies flags to a declaration, for compose files and for the command line"},
	{dir: "system", may: []string{"system", "histories", "nemesis", "node", "internal/child", "internal/treat"}, why: "it reads declarations and runs clients, for any world", world: true},
	{dir: "systems", may: []string{"systems", "system", "targets", "checker", "internal/kinds", "generators", "nemesis", "node", "histories", "run"}, why: "a real system has a declaration and a client, and leaves containers to others", world: true},
	{dir: "targets", may: []string{"targets", "system", "checker", "generators", "nemesis", "node", "histories", "internal/corruption", "internal/diskfault", "internal/record", "internal/registers"}, not: []string{"histories/store", "system/compose", "system/program"}, why: "a target declares, and leaves running to others"},
	{dir: "internal/registers", may: []string{"checker", "generators", "histories", "internal/kinds"}, not: []string{"histories/store"}, why: "targets, runs and comparisons share it, so it knows none of them"},
	{dir: "internal/workload", may: []string{"checker", "generators", "histories", "nemesis", "system", "internal/corruption", "internal/diskfault", "internal/registers"}, not: []string{"histories/store"}, why: "its claims follow from a history, whatever made it"},
	{dir: "internal/conformance", may: []string{"node", "histories"}, not: []string{"histories/store"}, why: "the tests of all implementations of effects import it, so it knows none of them"},
	{dir: "internal/realsystem", may: []string{"checker", "internal/kinds", "system", "targets", "generators", "nemesis", "histories", "internal/runlog"}, not: []string{"system/compose", "targets/all"}, why: "run imports it, so it knows neither the loop nor a world, and brings no large module", world: true},
	{dir: "internal/relay", may: []string{"system", "histories"}, why: "it needs only two streams, and knows nothing of the container around it", world: true},
	{dir: "internal/canary", may: []string{"checker", "generators", "histories", "system", "internal/corruption", "internal/fact"}, not: []string{"histories/store"}, why: "the loop and the checker of a run share its rules, so it knows no world"},
	{dir: "internal/clients", may: []string{"system", "histories", "internal/canary", "internal/runlog"}, why: "every world of real systems uses it, so it knows none of them", world: true},
	{dir: "internal/external", may: []string{"run", "system", "histories", "internal/clients", "internal/realsystem", "internal/workload"}, why: "it joins a system that already runs to the loop, without an engine", world: true},
	{dir: "internal/ownwork", may: []string{"run", "system", "targets", "checker", "generators", "histories", "node", "internal/canary", "internal/child", "internal/kinds", "internal/realsystem"}, why: "it joins a user's programs to the loop, in any world", world: true},
	{dir: "internal/testclient", may: []string{"system", "histories", "internal/shell"}, why: "every test that imports the root links it", world: true},
	{dir: "internal/containers", may: []string{"docker", "run", "nemesis", "system", "histories", "internal/realsystem"}, why: "it joins the world of containers to the loop, for any caller", world: true},
	{dir: "run/conduct", may: []string{"…"}, not: []string{"docker", "host", "cli", "run/hunt"}, why: "it does trials in whatever places it is given", world: true},
	{dir: "run/explore", may: []string{"…"}, not: []string{"docker", "host", "report", "cli", "run/conduct", "run/hunt"}, why: "it finds runs, and leaves it to others to keep them", world: true},
	{dir: "run/hunt", may: []string{"…"}, not: []string{"docker", "host", "cli"}, why: "it is for whoever has a target, and no command line", world: true},
	{dir: "run/matrix", may: []string{"…"}, not: []string{"docker", "host", "report", "cli"}, why: "it is for whoever has targets, and no command line", world: true},
	{dir: "run", may: []string{"…"}, not: []string{"docker", "host", "report", "cli", "run/conduct", "run/hunt", "run/explore"}, why: "the loop sees containers as a run.World only"},
	{dir: "cli/internal", may: []string{"…"}, not: []string{"docker", "host", "systems", "targets/all", "cli/process", "cli/terminal"}, why: "it works for a command, and knows neither worlds nor the terminal", world: true},
	{dir: "cli", may: []string{"…"}, not: []string{"systems", "targets/all", "targets/raft", "targets/primary", "targets/total"}, why: "it is the command for whatever targets it is given", world: true},
	{dir: "cmd", may: []string{"cli", "targets", "systems"}, why: "it is the command line with targets, and nothing else", world: true},
	{dir: root, may: []string{"…"}, not: []string{"cli", "cmd", "docker", "host"}, why: "it is for the tests and programs of others, which need no command line", world: true},
	{dir: "", may: []string{"…"}, not: []string{"cli", "cmd"}, why: "the command line is the top", world: true},
}

// subjects are the packages of checkers.
var subjects = []string{"checker/all", "checker/linear", "checker/txn", "checker/object", "checker/classic", "checker/kafka", "checker/lock", "checker/pattern", "checker/health"}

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
	return dir == "" || path == dir || strings.HasPrefix(path, dir+"/")
}

func ruleOf(path string) rule {
	return rules[slices.IndexFunc(rules, func(r rule) bool { return under(path, r.dir) && (!r.alone || path == r.dir) })]
}

// TestImports enforces who imports whom.
func TestImports(t *testing.T) {
	for _, p := range packages(t) {
		for _, wrong := range wrongImports(p.path, p.Imports) {
			t.Error(wrong)
		}
	}
}

func wrongImports(path string, imports []string) (wrong []string) {
	r := ruleOf(path)
	for _, imp := range imports {
		for _, l := range loans {
			if l.breaks(path, imp) {
				wrong = append(wrong, fmt.Sprintf("%s imports %s: only packages of %s may, and of it only %v: %s", path, imp, l.dir, l.only, l.why))
			}
		}
		of, ours := fromRoot(imp)
		fits := func(dir string) bool { return under(of, dir) }
		switch {
		case !ours:
			if first, _, _ := strings.Cut(imp, "/"); !r.world && (first == "net" || first == "os" || first == "syscall") {
				wrong = append(wrong, fmt.Sprintf("%s imports %s: what it does must follow from its arguments alone, or a run cannot be repeated", path, imp))
			}
		case of == leaf:
		case of == root:
			wrong = append(wrong, fmt.Sprintf("%s imports the module's root, and may not: that is for others", path))
		case slices.ContainsFunc(r.not, fits), !slices.Contains(r.may, "…") && !slices.ContainsFunc(r.may, fits):
			wrong = append(wrong, fmt.Sprintf("%s imports %s, and may not: %s", path, of, r.why))
		}
	}
	return wrong
}

// realTime are the functions of package time that are about real time.
var realTime = []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "Tick", "NewTicker", "NewTimer"}

// TestNoRealTime finds uses of real time in packages whose time is the run's.
func TestNoRealTime(t *testing.T) {
	for _, p := range packages(t) {
		if ruleOf(p.path).world {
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
	for _, test := range []struct {
		path, imp string
		wrong     bool
	}{
		{"node", "encoding/json", false},
		{"node", module + "histories", true},
		{"node", "os", true},
		{"node", module + leaf, false},
		{"node", module + "internal/short", true},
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
		{"checker", module + "sim", true},
		{"checker/pattern/raft", module + "internal/record", true},
		{"checker", module + "histories/store", true},
		{"generators", module + "histories", false},
		{"generators", module + "nemesis", true},
		{"checker", module + "generators", true},
		{"checker/elle", module + "checker", false},
		{"checker", "net/http", true},
		{"nemesis", module + "sim", true},
		{"nemesis", module + "nemesis/ledger", true},
		{"nemesis/ledger", module + "nemesis", false},
		{"nemesis/ledger", module + "generators", true},
		{"nemesis/ledger", module + "sim", true},
		{"nemesis/ledger", "os", true},
		{"sim", module + "node", false},
		{"sim", module + "run", true},
		{"sim", "os/exec", true},
		{"host", "net", false},
		{"host", module + "sim", true},
		{"docker", module + "nemesis", false},
		{"docker", module + "run", true},
		{"docker", module + "targets/all", true},
		{"docker", "github.com/docker/docker/client", false},
		{"docker/internal/harness", "github.com/docker/docker/api/types/container", false},
		{"docker", "github.com/docker/docker/daemon", true},
		{"docker", "github.com/docker/docker", true},
		{"docker", "github.com/docker/go-connections/nat", false},
		{"cli", "github.com/docker/docker/client", true},
		{"targets/raft", module + "node", false},
		{"targets/raft", module + "sim", true},
		{"run", module + "sim", false},
		{"run", module + "histories/store", false},
		{"run", module + "docker", true},
		{"run", "os", true},
		{"run", module + "run/hunt", true},
		{"run/conduct", module + "run/hunt", true},
		{"run/conduct", module + "report", false},
		{"run/hunt", module + "run/conduct", false},
		{"run/hunt", "os/exec", false},
		{"run/hunt", module + "docker", true},
		{"run/hunt", module + "cli", true},
		{root, module + "run/hunt", false},
		{root, module + "cli", true},
		{root, module + "docker", true},
		{"cli", strings.TrimSuffix(module, "/"), true},
		{"run/hunt", strings.TrimSuffix(module, "/"), true},
		{"report", module + "cli", true},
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
