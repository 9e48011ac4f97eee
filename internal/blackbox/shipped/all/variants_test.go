package all

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// combinations returns the lists of variants that are tested with w. The sample has as few lists as
// cover all its variants. Otherwise each variant is also tested alone.
func combinations(w targets.Workload) (all [][]string) {
	for _, name := range variant.Names(w.Variants) {
		fits := func(others []string) bool { return variant.Named(name).Conflict(others) == "" }
		if i := slices.IndexFunc(all, fits); i >= 0 {
			all[i] = append(all[i], name)
		} else {
			all = append(all, []string{name})
		}
	}
	if *rounds > 0 && len(w.Variants) > 1 {
		all = slices.AppendSeq(all, slices.Chunk(variant.Names(w.Variants), 1))
	}
	return all
}

func varied(workload string, variants ...string) subject {
	s := subjectOf(anySystem(), workload, "", 1)
	s.Variants = variants
	return s
}

func TestLawsCoverEveryVariant(t *testing.T) {
	short.Skip(t, "runs of every workload")
	var covered []string
	eachSubject(t, func(_ *testing.T, s subject) { covered = append(covered, s.Variants...) })
	for _, v := range variant.All {
		if !slices.Contains(covered, v.Name) {
			t.Errorf("no workload is tested with the variant %s", v.Name)
		}
	}
}

func TestDefectsThatNeedAVariant(t *testing.T) {
	short.Skip(t, "many whole runs")
	// n3 misses the writes of a moment, and then gets no reads until the end.
	skips := behaviour{
		loses: func(_, to string, now histories.Time) bool {
			return to == "n3" && now > midway && now < midway.Add(time.Second/2)
		},
		replica: func(op histories.Op) string {
			if op.Final {
				return op.Node
			}
			return "n1"
		},
	}
	for _, c := range []struct {
		name, workloads, variants string
		behaviour
	}{
		{"a follower skips writes", "register", "write-once", skips},
		{"a follower skips writes", "register", "many-keys", skips},
		{"deletes have no effect", "register cas", "deletes", behaviour{resurrects: func(histories.Op) bool { return true }}},
		{"deleted keys return in the end", "register", "write-once deletes", behaviour{resurrects: func(op histories.Op) bool { return op.Final }}},
		{"long values are torn", "register cas queue kafka kafka-txn watch", "large-values", behaviour{tears: true}},
		{"one set drops its adds", "set eventual-set", "several-sets", behaviour{stuck: `"k3"`}},
	} {
		for workload := range strings.FieldsSeq(c.workloads) {
			if o := varied(workload).run(t, c.behaviour); o.Verdict != checker.Valid {
				t.Errorf("%s, %s without variants: %v", c.name, workload, o)
			}
			if o := varied(workload, strings.Fields(c.variants)...).run(t, c.behaviour); o.Verdict != checker.Invalid {
				t.Errorf("%s, %s with %s: %v", c.name, workload, c.variants, o)
			}
		}
	}
}

func TestKeysAreWrittenOnceAndReadAtEveryNode(t *testing.T) {
	s := varied("register", variant.WriteOnce)
	s.Rate, s.FirstKey, s.ReadShare = 400, 7000, new(0.3)
	o := s.run(t, behaviour{})
	writes, readAt, readers := map[string]int{}, map[string][]string{}, map[histories.Process]bool{}
	inFlight, mostInFlight, retried := 0, 0, map[string]bool{}
	failed := ""                                     // the latest key whose write has failed
	readBack, _ := catchup.BeforeCanaries(o.history) // no final read follows the recovery check
	for _, op := range readBack.All() {
		switch key := string(op.Key); {
		case op.F == "write" && op.Type == histories.Invoke && op.Final && key == failed:
			retried[key], readAt[key] = true, nil // each node must read it again
		case op.F == "write" && op.Type == histories.Invoke:
			writes[key]++
		case op.F == "write" && op.Type == histories.Fail:
			failed = key
		case op.F == "write":
		case op.Final && op.Type == histories.Invoke:
			inFlight++
			mostInFlight = max(mostInFlight, inFlight)
		case op.Final:
			inFlight--
			readAt[key] = append(readAt[key], op.Node)
		case op.F == "read" && op.Type == histories.OK && op.Value != nil:
			readers[op.Process] = true
		}
	}
	if o.Verdict != checker.Valid || len(writes) < 500 || mostInFlight != s.Clients || len(readers) != s.Clients || len(retried) != 1 {
		t.Fatalf("%v: %d keys, of which %v were tried again; %d final reads at once, %d clients have read a value", o, len(writes), retried, mostInFlight, len(readers))
	}
	for key, n := range writes {
		if nodes := slices.Sorted(slices.Values(readAt[key])); n != 1 || !slices.Equal(nodes, o.trial.Nodes) {
			t.Fatalf("%s has %d writes, and final reads at %v", key, n, nodes)
		}
	}
}

func TestManyKeys(t *testing.T) {
	for _, workload := range []string{"register", "cas", "append", "list-append", "rw-register"} {
		s := varied(workload)
		s.Keys, s.Rate = "uniform:200", 150
		atFollower := func(op histories.Op) bool { return op.Node != "n3" }
		if o := s.run(t, behaviour{answer: answering(histories.Fail, "not-leader", atFollower)}); o.Verdict != checker.Valid {
			t.Errorf("%s: %v", workload, o)
		}
		if o := s.run(t, behaviour{forgets: true}); o.Verdict != checker.Invalid {
			t.Errorf("%s loses all data: %v", workload, o)
		}
	}
}

func TestDeletesAreDecidedUnderLoad(t *testing.T) {
	s := varied("register", variant.Deletes)
	s.Rate, s.Clients = 1000, 60
	timesOut := func(op histories.Op) bool { return !op.Final && op.Time%20 == 0 }
	if o := s.run(t, behaviour{latency: 60 * time.Millisecond, answer: answering(histories.Info, "timeout", timesOut)}); o.Verdict != checker.Valid {
		t.Error(o)
	}
}

func TestDrawnKeysOfRegistersNeedSupport(t *testing.T) {
	for _, c := range []struct {
		workload, variant, supports string
		drawn, kept                 bool
	}{
		{"register", variant.WriteOnce, "", true, false},
		{"register", variant.ManyKeys, "", true, false},
		{"register", variant.ManyKeys, variant.ManyKeys, true, true},
		{"register", variant.WriteOnce, "", false, true},
		{"cas", variant.ManyKeys, "", true, true},
	} {
		tr := varied(c.workload, c.variant).run(t, behaviour{}).trial
		m := &tr.Manifest
		ofVariant := func(r system.Request) bool { return r.Variant == c.variant }
		if c.workload == "register" && !slices.ContainsFunc(tr.Workload.Requests, ofVariant) {
			t.Errorf("%+v: the variant has no request, so its client is not tested for new keys", c)
		}
		m.VariantsDrawn = c.drawn
		err := tr.FitClient(strings.Fields(c.supports))
		if err != nil || slices.Contains(m.Variants, c.variant) != c.kept || slices.Contains(m.VariantsLacking, c.variant) == c.kept {
			t.Errorf("%+v: has %v, lacks %v: %v", c, m.Variants, m.VariantsLacking, err)
		}
	}
}
