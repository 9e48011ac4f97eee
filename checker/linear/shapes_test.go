package linear

import (
	"cmp"
	"encoding/json"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// withOptions returns the checker linearizable with the members of a JSON object as options.
func withOptions(t testing.TB, members string) checker.Checker {
	t.Helper()
	var opts map[string]json.RawMessage
	if err := json.Unmarshal([]byte("{"+members+"}"), &opts); err != nil {
		t.Fatal(err)
	}
	c, err := declareLinearizable().Make(opts)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// shapeCheck is what a model's polynomial algorithm makes of a history.
type shapeCheck struct {
	fits   bool
	proofs []string // the sentences about violations
}

// checkShape runs the polynomial algorithm of the model that the options name. It replays each
// linearization, also those with stale reads. With search, the search must confirm each violation.
func checkShape(t *testing.T, members string, h histories.History, search bool) shapeCheck {
	var o optionsByName
	if err := json.Unmarshal([]byte("{"+members+"}"), &o); err != nil {
		t.Fatal(err)
	}
	switch o.Model {
	case "queue":
		return checkShapeOf(t, Queue(), o, h, search)
	case "unordered-queue":
		return checkShapeOf(t, UnorderedQueue(), o, h, search)
	case "stack":
		return checkShapeOf(t, Stack(), o, h, search)
	case "mutex":
		return checkShapeOf(t, Mutex(), o, h, search)
	case "semaphore":
		return checkShapeOf(t, Semaphore(*cmp.Or(o.Permits, new(1))), o, h, search)
	case "owner-mutex":
		return checkShapeOf(t, OwnerMutex(), o, h, search)
	case "reentrant-mutex":
		return checkShapeOf(t, ReentrantMutex(), o, h, search)
	case "counter":
		return checkShapeOf(t, Counter(), o, h, search)
	case "set":
		return checkShapeOf(t, Set(), o, h, search)
	}
	return shapeCheck{}
}

func checkShapeOf[S comparable, C any](t *testing.T, m Model[S, C], o optionsByName, h histories.History, search bool) shapeCheck {
	m, err := configured(m, o.RegisterOptions)
	if err != nil {
		t.Fatal(err)
	}
	_, parts, err := m.split(h)
	if err != nil {
		t.Fatal(err)
	}
	c, plain := shapeCheck{fits: true}, m
	plain.fast, plain.values, plain.evident = nil, nil, nil
	for _, part := range parts {
		for i, part := range [][]span[C]{part, withStaleReads(part)} {
			d, fits := m.fast(part)
			switch {
			case !fits:
				c.fits = c.fits && i > 0
			case d.found != nil:
				c.proofs = append(c.proofs, d.found.why)
				if search && plain.decide(part, newMeter(t.Context(), 300, len(part))).valid() {
					t.Errorf("the search finds an order, but %s%s", d.found.why, checkertest.Show(h))
				}
			default:
				if err := m.verify(part, d.order); err != nil {
					t.Errorf("linearization %v: %v%s", d.order, err, checkertest.Show(h))
				}
			}
		}
	}
	return c
}

// reasons are the words by which the sentences about different violations differ.
var reasons = regexp.MustCompile(`began to \w+ it|only once|empty, but|ahead of|popped|acquired (a|the)|released (a|the)|can have taken effect by then, and|at least|only grew|found it (present|absent),|twice|but not|the set without|read \S+ before`)

// shapeClaims matches what a sentence says of a call: its op, its process, a verb and a value.
var shapeClaims = regexp.MustCompile(`op (\d+)(?: \(process (\d+)\))?(?: had| began to)? (enqueue|dequeue|push|pop|add|remove|acquire|release|read)(?:d|ed|ped)?(?: (-?\d+))?`)

// checkShapeClaims fails the test if the sentences of a misquote a call, or if a names one twice.
func checkShapeClaims(t *testing.T, a checker.Anomaly, h histories.History) {
	for _, said := range shapeClaims.FindAllStringSubmatch(a.Why+" "+strings.Join(a.Steps, " "), -1) {
		i, _ := strconv.Atoi(said[1])
		op := h.At(i)
		values := strings.FieldsFunc(string(op.Value), func(r rune) bool { return strings.ContainsRune("[,]", r) })
		if !slices.Contains(a.Ops, i) || said[2] != "" && said[2] != op.Process.String() || said[3] != op.F || said[4] != "" && !slices.Contains(values, said[4]) {
			t.Errorf("%q is wrong in %+v%s", said[0], a, checkertest.Show(h))
		}
	}
	if len(slices.Compact(slices.Sorted(slices.Values(a.Ops)))) != len(a.Ops) {
		t.Errorf("an op is repeated in %+v%s", a, checkertest.Show(h))
	}
}

// checkAlone fails the test unless the calls of a have the same anomaly by themselves. Only
// the proofs of polynomial algorithms are examined.
func checkAlone(t *testing.T, c checker.Checker, a checker.Anomaly, h histories.History, shape shapeCheck) {
	if !slices.ContainsFunc(shape.proofs, func(why string) bool { return strings.Contains(a.Why, why) }) {
		return
	}
	checkShapeClaims(t, a, h)
	ops := a.Excerpt
	if ops == nil {
		ops = callsOf(h, a.Ops)
	}
	b := histories.Builder{Compact: true}
	for _, op := range ops {
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	alone := b.History()
	r := c.Check(t.Context(), alone)
	if len(r.Anomalies) == 0 || r.Anomalies[0].Kind != a.Kind || reasons.FindString(r.Anomalies[0].Why) != reasons.FindString(a.Why) {
		t.Errorf("%+v%s\nalone: %v %s %+v%s", a, checkertest.Show(h), r.Verdict, r.Why, r.Anomalies, checkertest.Show(alone))
	}
}

func TestModelsAgreeWithDefinition(t *testing.T) {
	for _, o := range objectSpecs() {
		t.Run(o.name, func(t *testing.T) {
			c := withOptions(t, o.options)
			var all, invalid, decidable, fast int
			checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
				calls := o.serial(r, 2+r.IntN(7))
				for range r.IntN(3) {
					o.spoil(r, calls)
				}
				h, timed := o.history(t, r, calls)
				want, got := o.kinds(timed), c.Check(t.Context(), h)
				var kinds []string
				for _, a := range got.Anomalies {
					kinds = append(kinds, a.Kind)
				}
				if slices.Sort(kinds); !slices.Equal(kinds, want) || got.Verdict == checker.Unknown {
					t.Fatalf("%v %s %+v, by definition %q%s", got.Verdict, got.Why, got.Anomalies, want, checkertest.Show(h))
				}
				shape := checkShape(t, o.options, h, true)
				for _, a := range got.Anomalies {
					checkertest.CheckAnomaly(t, got, a, h)
					checkAlone(t, c, a, h, shape)
				}
				if all++; want != nil {
					invalid++
				}
				if shape.fits {
					fast++
				}
				if shape.fits || want == nil { // a value that nobody wrote does not reach the algorithm
					decidable++
				}
			})
			t.Logf("%d histories, %d invalid, %d without a search", all, invalid, fast)
			if checkertest.Many() && (invalid < all/50 || invalid > all*4/5 || 100*fast < o.fast*decidable) {
				t.Errorf("%d histories, %d invalid, %d of %d without a search", all, invalid, fast, decidable)
			}
		})
	}
}

// Histories that are too long for the definition: a linearization is replayed, and the search
// confirms a violation.
func TestShapesOfLongerHistories(t *testing.T) {
	for _, o := range objectSpecs() {
		if o.fast == 0 {
			continue
		}
		t.Run(o.name, func(t *testing.T) {
			c := withOptions(t, o.options)
			var all, open int
			n := 600
			if strings.HasPrefix(o.name, "stack") { // its deadlines need rare combinations of calls
				n = 4000
			}
			checkertest.Sample(t, n, func(t *testing.T, r *rand.Rand) {
				calls := o.serial(r, 9+r.IntN(1+r.IntN(40)))
				spoiled := r.IntN(3) > 0
				if spoiled {
					o.spoil(r, calls[len(calls)*r.IntN(4)/4:])
				}
				h, _ := o.history(t, r, calls)
				shape := checkShape(t, o.options, h, true)
				if len(shape.proofs) == 0 {
					if all++; !shape.fits && !spoiled {
						open++
					}
					return
				}
				got := c.Check(t.Context(), h)
				if !spoiled {
					t.Fatalf("%+v in a correct history%s", got.Anomalies, checkertest.Show(h))
				}
				for _, a := range got.Anomalies {
					checkertest.CheckAnomaly(t, got, a, h)
					checkAlone(t, c, a, h, shape)
				}
			})
			t.Logf("%d histories without a proof, %d correct ones left to the search", all, open)
		})
	}
}
