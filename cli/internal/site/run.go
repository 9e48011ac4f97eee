package site

import (
	"cmp"
	"maps"
	"math"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/report"
)

// kindsShown is the number of kinds of anomalies in the row of a run.
const kindsShown = 3

// A kindView is a kind of anomaly in the index.
type kindView struct {
	Name, Title string
	Link        string // the address of all runs that have the kind
}

// kindName returns the Name of a kind in a kindView.
func kindName(kind string) string { return report.Plain(kind, 100) }

// A digest has those facts about a run that take long to read.
type digest struct {
	kinds  []kindView
	faults []string

	changed time.Time // of the run's result
}

// digestOf returns the digest of a run. It reads the run again only if its result has changed.
func (s *Server) digestOf(r store.Summary) digest {
	result, err := s.stat(r.Name + "/" + store.ResultName)
	if err != nil {
		return digest{faults: r.Manifest.Nemesis}
	}
	if known, ok := s.digests.Load(r.Name); ok && known.(digest).changed.Equal(result.ModTime()) {
		return known.(digest)
	}
	d := digest{kinds: kindsOf(r), faults: s.faultsOf(r), changed: result.ModTime()}
	if r.Complete { // else its verdict is yet to come
		s.digests.Store(r.Name, d)
	}
	return d
}

// A storedAnomaly has those fields of an anomaly that the index needs.
type storedAnomaly struct {
	Kind, Part string
	Ops        []int
}

// lastOp returns the op with which a shows. An anomaly without ops shows at the end.
func (a storedAnomaly) lastOp() int {
	if len(a.Ops) == 0 {
		return math.MaxInt
	}
	return slices.Max(a.Ops)
}

// kindsOf returns the kinds of anomalies of an invalid run, each once, the earliest first. It returns nil for other
// runs, since the anomalies of a vacuous run are only the reasons for that verdict.
func kindsOf(r store.Summary) (all []kindView) {
	var stored struct {
		Result struct {
			Checker   string
			Anomalies []storedAnomaly
		}
	}
	if r.Verdict != checker.Invalid.String() || r.Dir.Load(store.ResultName, &stored) != nil { // the run may be gone by now
		return nil
	}
	slices.SortStableFunc(stored.Result.Anomalies, func(a, b storedAnomaly) int { return cmp.Compare(a.lastOp(), b.lastOp()) })
	seen := map[string]bool{}
	for _, a := range stored.Result.Anomalies {
		finder, name := path.Base(cmp.Or(a.Part, stored.Result.Checker)), kindName(a.Kind)
		if finder != "stats" && !seen[name] {
			seen[name] = true
			all = append(all, kindView{Name: name, Title: kinds.Title(finder, name), Link: "/?anomaly=" + url.QueryEscape(name)})
		}
	}
	return all
}

// faultsOf returns the kinds of faults of a run. Shrinking removes faults, so those of a shrunk run are in its schedule.
func (s *Server) faultsOf(r store.Summary) []string {
	if !isShrunk(r) {
		return r.Manifest.Nemesis
	}
	schedule, err := r.Dir.ReadSchedule(s.Limits)
	if err != nil {
		return r.Manifest.Nemesis
	}
	injected := map[string]bool{}
	for _, op := range schedule.Ops {
		if !op.Process.Nemesis() || op.F != histories.Inject {
			continue
		}
		if fault, err := histories.Decode[histories.FaultHead](op); err == nil {
			injected[fault.Kind] = true
		}
	}
	return slices.Sorted(maps.Keys(injected))
}

func isShrunk(r store.Summary) bool { return strings.HasSuffix(r.Name, "-shrunk") }
