package nemesis

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
)

const renewal Kind = "renewal"

// renewing is a stepper that renews the certificate of one node after the other. Each step awaits a successful
// operation, and runs without other faults.
type renewing struct {
	left   []string
	at     histories.Time
	served bool
}

// The first step of a renewal is due at renewalStart, and each further one renewalPause after the previous one.
const renewalStart, renewalPause = 20 * time.Second, 10 * time.Second

func (renewing) check(p Plan) error {
	if p.Pace == nil {
		return errors.New("a renewal needs a real system")
	}
	return nil
}

func (renewing) begin(r *rules, _ draws) stepper {
	return renewing{left: r.cluster.Nodes, at: r.start.Add(renewalStart)}
}

func (r renewing) after(ev gen.Op, f Fault) stepper {
	switch {
	case ev.Process.Client() && ev.Type == histories.OK:
		r.served = true
	case f.Kind == renewal && ev.F == histories.Cure:
		return renewing{left: r.left[1:], at: ev.Time.Add(renewalPause)}
	}
	return r
}

func (r renewing) due() (histories.Time, bool) { return r.at, len(r.left) > 0 && r.served }

func (r renewing) next(sc clusterState, _ draws) (Fault, bool) {
	return Fault{Kind: renewal, Targets: r.left[:1]}, len(sc.inForce) == 0
}

func (r renewing) holdsOthers(now histories.Time, _ []string) bool {
	return len(r.left) > 0 && now >= r.at
}

func (r renewing) stuck(now histories.Time) bool { return !r.served && now >= r.at.Add(renewalPause) }

func (r renewing) done() bool { return len(r.left) == 0 }

// renewalPlan adds the kind renewal as its author would, and returns a plan with it. The test must not be parallel.
func renewalPlan(t *testing.T, others ...Kind) Plan {
	kinds, order := allKinds, drawOrder
	t.Cleanup(func() {
		delete(table, renewal)
		allKinds, drawOrder = kinds, order
	})
	table[renewal] = traits{steps: renewing{}}
	allKinds, drawOrder = append(slices.Clip(kinds), renewal), append(slices.Clip(order), renewal)
	p := pacedPlan(5, append(slices.Clip(others), renewal)...)
	p.Upgrades, p.Pace.Overtime = p.Nodes, 5*time.Minute
	return p
}

func TestANewFaultOfSeveralSteps(t *testing.T) {
	for name, others := range map[string][]Kind{"alone": nil, "among few": {Kill, Partition}, "in turns": dozen, "beside an upgrade": {Upgrade}} {
		t.Run(name, func(t *testing.T) {
			p := renewalPlan(t, others...)
			for seed := range uint64(3) {
				all, lastOp := newPacedRun(t, seed, p).play()
				var renewed []string
				earliest := renewalStart
				for _, step := range all {
					if step.Kind != renewal {
						continue
					}
					if step.from < earliest || step.cure-step.from > time.Second {
						t.Errorf("seed %d: want %v no sooner than %v, and its cure at once", seed, step, earliest)
					}
					overlaps := func(l lease) bool { return l.ID != step.ID && l.from < step.over && step.from < l.over }
					if i := slices.IndexFunc(all, overlaps); i >= 0 && all[i].Kind != Upgrade {
						t.Errorf("seed %d: %v does not wait for %v", seed, all[i], step)
					}
					renewed, earliest = append(renewed, step.Targets...), step.over+renewalPause
				}
				if !slices.Equal(renewed, p.Nodes) || others != nil && len(all) == len(renewed) {
					t.Errorf("seed %d: want a step at each node in turn, and faults of %v: %v", seed, others, all)
				}
				if lastOp < p.TimeLimit+time.Second || lastOp > p.TimeLimit+p.Pace.Overtime/2 {
					t.Errorf("seed %d: the load ends at %v: want overtime until the last step", seed, lastOp)
				}
			}
		})
	}
}

func TestStuckStepsGetNoOvertime(t *testing.T) {
	r, begun := newPacedRun(t, 1, renewalPlan(t)), false
	r.serves = func(histories.Time) bool {
		begun = begun || r.under(renewal)
		return !begun
	}
	if all, lastOp := r.play(); len(all) != 1 || lastOp > r.plan.TimeLimit {
		t.Errorf("want one step and no overtime, but the load ends at %v: %v", lastOp, all)
	}
}

func TestPlansWithStepsAreValidated(t *testing.T) {
	p := renewalPlan(t)
	p.Pace, p.Triggers = nil, map[Kind]Trigger{renewal: {On: OnLeader}}
	for _, want := range []string{"a renewal needs a real system", "the steps of a renewal follow each other"} {
		if err := p.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestRowsAreComplete(t *testing.T) {
	for _, k := range allKinds {
		if k.hasSteps() != faultkind.HasSteps(k) {
			t.Errorf("%s needs both a stepper in its row and the trait Steps in package faultkind, or neither", k)
		}
		if !slices.Contains(drawOrder, k) {
			t.Errorf("drawOrder lacks %s", k)
		}
	}
}

// A file that declares a method of schedule names no kind of fault, by its constant or as a string.
func TestTheSchedulerNamesNoKind(t *testing.T) {
	paths, fset := must(filepath.Glob("*.go")), token.NewFileSet()
	var scheduler []*ast.File
	constants := map[string]bool{}
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file := must(parser.ParseFile(fset, path, nil, parser.SkipObjectResolution))
		if slices.ContainsFunc(file.Decls, takesSchedule) {
			scheduler = append(scheduler, file)
		}
		for n := range ast.Preorder(file) {
			if v, ok := n.(*ast.ValueSpec); ok && v.Values != nil && isNamed(v.Type, "Kind") {
				constants[v.Names[0].Name] = true
			}
		}
	}
	if len(scheduler) == 0 || len(constants) < len(allKinds) {
		t.Fatalf("found %d files of the scheduler, and the constants %v", len(scheduler), constants)
	}
	for _, file := range scheduler {
		fields := map[*ast.Ident]bool{} // such as Client in ev.Process.Client
		for n := range ast.Preorder(file) {
			switch n := n.(type) {
			case *ast.SelectorExpr:
				fields[n.Sel] = true
			case *ast.Ident:
				if constants[n.Name] && !fields[n] {
					t.Errorf("%s names the kind %s: ask its row or its traits instead", fset.Position(n.Pos()), n.Name)
				}
			case *ast.BasicLit:
				if text, _ := strconv.Unquote(n.Value); slices.Contains(allKinds, Kind(text)) {
					t.Errorf("%s names the kind %s: ask its row or its traits instead", fset.Position(n.Pos()), text)
				}
			}
		}
	}
}

// takesSchedule reports whether d is a function whose receiver or parameter is a schedule.
func takesSchedule(d ast.Decl) bool {
	f, ok := d.(*ast.FuncDecl)
	if !ok {
		return false
	}
	fields := f.Type.Params.List
	if f.Recv != nil {
		fields = slices.Concat(fields, f.Recv.List)
	}
	return slices.ContainsFunc(fields, func(field *ast.Field) bool { return isNamed(field.Type, "schedule") })
}

// isNamed reports whether e is the named type, or a pointer to it.
func isNamed(e ast.Expr, name string) bool {
	if pointer, ok := e.(*ast.StarExpr); ok {
		e = pointer.X
	}
	id, ok := e.(*ast.Ident)
	return ok && id.Name == name
}
