package txn

import (
	"encoding/csv"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// corpusVar names a folder with histories of Elle's tests, and the verdicts of Elle 0.2.7.
const corpusVar = "TORTURE_CORPUS"

// elleRow is a verdict of Elle.
type elleRow struct {
	file, workload, model, options string
	valid                          string
	anomalies, not                 []string
}

func elleRows(t *testing.T, dir string) (rows []elleRow) {
	for _, table := range []struct{ name, options, prefix string }{{"elle.csv", "other_opts", "elle_"}, {"elle-models.csv", "opts", ""}} {
		f, err := os.Open(filepath.Join(dir, table.name))
		if os.IsNotExist(err) && table.name == "elle.csv" { // the corpus of docs/internals/tests.md has only the other table
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		records, err := csv.NewReader(f).ReadAll()
		if err != nil || len(records) < 2 {
			t.Fatalf("%s: %d rows, %v", f.Name(), len(records), err)
		}
		for _, record := range records[1:] {
			field := func(name string) string { return record[slices.Index(records[0], name)] }
			rows = append(rows, elleRow{
				field("file"), field("workload"), strings.TrimSuffix(field("model"), "(default)"), field(table.options),
				field(table.prefix + "valid"), strings.Fields(field(table.prefix + "anomalies")), strings.Fields(field(table.prefix + "not")),
			})
		}
	}
	return rows
}

func (row elleRow) check(t *testing.T, h histories.History, lattice string) checker.Result {
	o := Options{Model: row.model, Lattice: lattice}
	if kind, ok := strings.CutPrefix(row.model, "anomalies:"); ok {
		o.Model, o.Models, o.Anomalies = "", []string{}, []string{kind}
	}
	o.SequentialKeys = strings.Contains(row.options, ":sequential-keys? true")
	for _, pair := range regexp.MustCompile(`(\d+) (\d+)`).FindAllStringSubmatch(row.options, -1) {
		if o.TxnOrder == nil {
			o.TxnOrder = map[int]int64{}
		}
		op, _ := strconv.Atoi(pair[1])
		o.TxnOrder[op], _ = strconv.ParseInt(pair[2], 10, 64)
	}
	if row.workload == "list-append" {
		return ListAppend(o).Check(t.Context(), h)
	}
	return RWRegister(o).Check(t.Context(), h)
}

// TestElle compares verdicts with those of Elle, and explains each difference.
func TestElle(t *testing.T) {
	dir := os.Getenv(corpusVar)
	if dir == "" {
		t.Skipf("%s is not set: it names a folder with histories of Elle, see docs/internals/tests.md", corpusVar)
	}
	read := map[string]histories.History{}
	counts := map[string]int{}
	for _, row := range elleRows(t, dir) {
		h, ok := read[row.file]
		if !ok {
			var err error
			if h, _, err = store.ReadFile(filepath.Join(dir, row.file), histories.ReadOptions{Compact: true}); err != nil {
				t.Fatal(err)
			}
			read[row.file] = h
		}
		r := row.check(t, h, "elle")
		how := row.compare(r)
		if counts[how]++; how == "" {
			t.Errorf("%s %s %s: %v %q %s; Elle: %s %q", row.file, row.model, row.options, r.Verdict, checkertest.Kinds(r), r.Why, row.valid, row.anomalies)
		}
		found := checkertest.KindsOf(slices.Concat(r.Anomalies, r.Permitted))
		for _, kind := range row.anomalies {
			if kind == "G-single-item" && slices.Contains(found, "duplicate-elements") {
				continue // Elle takes the read [1 2 1] for the version [1], although it shows 2
			}
			if elle().implies[kind] != nil && !slices.ContainsFunc(found, func(k string) bool { return elle().implies[k][kind] }) {
				t.Errorf("%s %s: Elle finds %s, and we only %q", row.file, row.model, kind, found)
			}
		}
		for _, model := range row.not {
			if !slices.Contains(r.Not, model) && !slices.Contains(r.AlsoNot, model) {
				t.Errorf("%s %s: Elle rules out %s, and we only %q", row.file, row.model, model, r.Not)
			}
		}
		more := row.check(t, h, "extended")
		if r.Verdict == checker.Valid && more.Verdict == checker.Unknown && strings.Contains(more.Why, "no real-time order") {
			counts["a model has real time and the history has no invocations, with the extended lattice"]++
		} else if r.Verdict == checker.Valid && more.Verdict == checker.Unknown && slices.Contains(found, "incompatible-order") {
			counts["reads contradict each other under read-uncommitted, with the extended lattice"]++
		} else if more.Verdict != r.Verdict {
			// Elle accepts a read of a value that nobody wrote.
			if counts["garbage-read, with the extended lattice"]++; !slices.Contains(checkertest.Kinds(more), "garbage-read") {
				t.Errorf("%s %s: %v, but %v %q with the extended lattice", row.file, row.model, r.Verdict, more.Verdict, checkertest.Kinds(more))
			}
		}
	}
	t.Log(counts)
}

// compare returns how our result r relates to Elle's, or "" if nothing explains a difference.
func (row elleRow) compare(r checker.Result) string {
	switch {
	case row.valid == "true" && r.Verdict == checker.Valid, row.valid == "false" && r.Verdict == checker.Invalid:
		return "same verdict"
	case row.valid == "unknown" && r.Verdict == checker.Vacuous:
		return "same verdict"
	case row.valid == "unknown" && r.Verdict == checker.Valid && len(r.Permitted) > 0 && slices.Equal(row.anomalies, []string{"empty-transaction-graph"}):
		// The history has an anomaly within a transaction, or a read of what was never committed.
		return "Elle gives up on a graph without edges; we judge the reads, and the model permits their anomaly"
	case row.valid == "error" && r.Verdict != checker.Unknown && slices.Contains(row.anomalies, ":jepsen.history/double-complete"):
		return "Elle throws if a model has real time and the history has no invocations; we judge the rest, and say so"
	}
	return ""
}
