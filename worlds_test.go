package torture_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// worldAware lists the functions that may ask which world a run has, or whose nodes. Each comes with
// the number of its conditions, and their reason. All other code asks run.Place for an ability,
// such as Repeatable, or gets the answer from the clock or the subject of a run.Trial.
var worldAware = map[string]struct {
	conditions int
	why        string
}{
	// Here the kind of world is turned into abilities and behaviour.
	"Place.can":       {1, "it reads Exact"},
	"Trial.subject":   {1, "it chooses between own nodes and a real system"},
	"Trial.Checker":   {1, "it chooses the checker of an explored run"},
	"Trial.complete":  {1, "it notes a real system in the manifest"},
	"NewTrial":        {1, "it sets up a real system"},
	"timeout":         {1, "a real system's own timeout may be shorter than the world's"},
	"generated":       {1, "a report has only the manifest"},
	"foreignClients":  {1, "a report has only the manifest"},
	"simulatedClocks": {1, "a report has only the manifest"},
	"originOf":        {1, "a history file has only the manifest"},
	"away":            {1, "a report has only the manifest"},

	// Here a name of a world is looked up.
	"app.choosePlace":   {1, "it reads --world"},
	"runTarget":         {1, "it reads --world"},
	"Spec.InContainers": {1, "it reads --world"},
	"Conductor.Trial":   {2, "it finds the place of an explored run"},
	"Conductor.Replay":  {2, "a replay may move to another world, and repeats only the faults of a real system"},

	// These work on the declaration of a real system.
	"Conductor.prepare":    {1, "it gets the images"},
	"Engine.Plan":          {2, "it reads the promises, and gets the images"},
	"app.huntOnKubernetes": {1, "it gets the images for the pods"},
	"NewPlan":              {1, "only a real system has disks, and promises to outlive all of its nodes"},
	"Options.launch":       {1, "it starts the containers"},
	"Target":               {1, "it restores the declaration"},
	"leaderless":           {1, "it reads the probes"},
	"strayClient":          {1, "only the client of a real system chooses its addresses"},
	"Outcome.weigh":        {1, "the nodes of a real system have no files of records"},

	// These word a refusal or an advice, or choose flags.
	"replayable":           {1, "an explored run cannot move to another world"},
	"Conductor.Shrink":     {1, "an explored run is minimal"},
	"advice":               {1, "only a real system has a boot time"},
	"Files.repeatCommands": {1, "only a simulated run is repeated by its command line"},
	"app.separateSystems":  {1, "commands list real systems apart"},
	"app.perTarget":        {1, "the help lists real systems apart"},
	"newRunTarget":         {1, "the examples for a real system name no planted bug"},
	"newHuntTarget":        {1, "the examples for a real system name no planted bug"},
	"targetHelp":           {1, "a real system has published defects instead of planted bugs"},
	"Form.real":            {1, "real systems have flags of their own"},
	"Spec.Manifest":        {1, "real systems have other default faults"},
}

// TestNoConditionsOnWorlds keeps new conditions on the kind of world out of the callers of worlds.
func TestNoConditionsOnWorlds(t *testing.T) {
	callers := []string{"run", "cli", "report", "internal/realsystem", "internal/containers"}
	found, fset := map[string][]string{}, token.NewFileSet()
	for _, p := range packages(t) {
		if p.path != root && !slices.ContainsFunc(callers, func(dir string) bool { return under(p.path, dir) }) {
			continue
		}
		for _, name := range p.GoFiles {
			f, err := parser.ParseFile(fset, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for _, d := range f.Decls {
				for _, e := range worldConditions(d) {
					found[nameOfFunc(d)] = append(found[nameOfFunc(d)], fset.Position(e.Pos()).String()+": "+types.ExprString(e))
				}
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		if allowed := worldAware[name].conditions; len(found[name]) > allowed {
			t.Errorf("%s has %d conditions on the kind of world, and may have %d. Ask for an ability (run/abilities.go), or move the branch to the trial's clock or subject:\n%s",
				name, len(found[name]), allowed, strings.Join(found[name], "\n"))
		}
	}
	for name, allowed := range worldAware {
		if len(found[name]) < allowed.conditions {
			t.Errorf("%s has %d conditions on the kind of world: lower its number in worldAware (%s)", name, len(found[name]), allowed.why)
		}
	}
}

// nameOfFunc returns a name such as Trial.Plan, or "a declaration" if d is no function.
func nameOfFunc(d ast.Decl) string {
	f, ok := d.(*ast.FuncDecl)
	switch {
	case !ok:
		return "a declaration"
	case f.Recv == nil:
		return f.Name.Name
	}
	return strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*") + "." + f.Name.Name
}

// kindOfWorld matches an operand that tells the kind of a world, or of its nodes.
var kindOfWorld = regexp.MustCompile(`^"(sim|docker|explore)"$|^[\w.]+\.(World|Explored|System)$|([pP]lace|Place\(\)|Simulator\(\)|containers)\.Name$`)

// worldConditions returns the uses of Place.Exact in n, and the conditions with an operand that
// kindOfWorld matches. A test for a missing name is not among them.
func worldConditions(n ast.Node) (found []ast.Expr) {
	tells := func(e ast.Expr) bool {
		switch e.(type) {
		case *ast.SelectorExpr, *ast.BasicLit:
			text := types.ExprString(e)
			return text != "histories.World" && kindOfWorld.MatchString(text)
		}
		return false
	}
	note := func(operands ...ast.Expr) {
		for _, e := range operands {
			if tells(e) {
				found = append(found, e)
			}
		}
	}
	ast.Inspect(n, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.SelectorExpr:
			if n.Sel.Name == "Exact" {
				found = append(found, n)
			}
		case *ast.BinaryExpr:
			switch n.Op {
			case token.EQL, token.NEQ:
				if (tells(n.X) || tells(n.Y)) && types.ExprString(n.Y) != `""` {
					found = append(found, n)
				}
			case token.LAND, token.LOR:
				note(n.X, n.Y)
			}
		case *ast.UnaryExpr:
			if n.Op == token.NOT {
				note(n.X)
			}
		case *ast.IfStmt:
			note(n.Cond)
		case *ast.SwitchStmt:
			note(n.Tag)
		case *ast.CaseClause:
			note(n.List...)
		}
		return true
	})
	return found
}

func TestWorldConditions(t *testing.T) {
	for code, want := range map[string]int{
		"x := tr.Place.Exact":                         1,
		"if tr.System != nil && m.Explored == nil {}": 2,
		"if m.System {}":                              1,
		"x := a || !m.System":                         1,
		`x := m.World == "sim"`:                       1,
		"x := name != run.Simulator().Name":           1,
		"switch tr.Place.Name {}":                     1,
		`switch world { case "docker": }`:             1,
		"if tr.Place.Repeatable() {}":                 0,
		"x := op.Process == histories.World":          0,
		`x := m.World != ""`:                          0,
		"m.World = p.Name":                            0,
	} {
		f, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() {"+code+"}", 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(worldConditions(f)); got != want {
			t.Errorf("%s: %d conditions, want %d", code, got, want)
		}
	}
}
