package linear

import (
	"encoding/csv"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// The histories of Knossos' data folder, with the verdicts that its two
// algorithms give. They are not part of the project: TORTURE_CORPUS names the
// folder that holds them.
func TestKnossosCorpus(t *testing.T) {
	corpus := os.Getenv("TORTURE_CORPUS")
	if corpus == "" {
		t.Skip("TORTURE_CORPUS does not name a folder with knossos.csv and its histories: see docs/internals/tests.md")
	}
	f, err := os.Open(filepath.Join(corpus, "knossos.csv"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	rows, err := csv.NewReader(f).ReadAll()
	if err != nil || len(rows) < 2 {
		t.Fatalf("%d rows, %v", len(rows), err)
	}
	column := map[string]int{}
	for i, name := range rows[0] {
		column[name] = i
	}
	verdicts := map[checker.Verdict]int{}
	for _, row := range rows[1:] {
		file, model := row[column["file"]], row[column["workload"]]
		h, _, err := store.ReadFile(filepath.Join(corpus, file), histories.ReadOptions{})
		if err != nil {
			t.Error(err)
			continue
		}
		h, succeeded := withoutNilReads(t, h)
		opts := map[string]json.RawMessage{"model": checkertest.Raw("%q", model)}
		if init := row[column["init"]]; init != "" && model != "mutex" {
			opts["init"] = json.RawMessage(init)
		}
		c, err := declareLinearizable().Make(opts)
		if err != nil {
			t.Error(err)
			continue
		}
		r := standAlone(t, c, h)
		want := checker.Valid
		switch {
		case row[column["expected_valid"]] == "false":
			want = checker.Invalid
		case !succeeded: // Knossos finds nothing wrong, we find nothing
			want = checker.Vacuous
		}
		if r.Verdict != want {
			t.Errorf("%s: %v %s, want %v", file, r.Verdict, r.Why, want)
		}
		verdicts[r.Verdict]++
		for _, a := range r.Anomalies {
			t.Logf("%s: %v %s", file, a.Ops, a.Why)
			// Knossos names the first op that fits no order. A value that nobody wrote may come later.
			i, listed := column["failing_op_index"]
			if op, _ := strconv.Atoi(row[i]); listed && !slices.Contains(a.Ops, op) && !strings.Contains(a.Why, "nobody wrote") {
				t.Errorf("%s: ops %v, want %d among them", file, a.Ops, op)
			}
		}
	}
	t.Logf("%d rows: %v", len(rows)-1, verdicts)
}

// withoutNilReads leaves out the reads that returned nil. For Knossos that is
// an answer which is not known, as there is no nil in its registers; for us it
// is the value null.
func withoutNilReads(t *testing.T, h histories.History) (_ histories.History, succeeded bool) {
	var ops []histories.Op
	for i, op := range h.All() {
		if op.F == "read" && op.Type == histories.OK && op.Value == nil {
			op.Type = histories.Fail
		}
		succeeded = succeeded || op.Type == histories.OK && h.Pair(i) >= 0
		ops = append(ops, op)
	}
	return checkertest.History(t, ops), succeeded
}
