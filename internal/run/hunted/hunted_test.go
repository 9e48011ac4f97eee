package hunted

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

func TestRecoveryCountsFromTheFirstCureAfterAnInjection(t *testing.T) {
	load := histories.Load{Ready: 3, Processors: 2, For: time.Second}
	record := histories.Op{Process: histories.World, Type: histories.Info, F: histories.LoadRecord, Value: histories.Encode(load)}
	inject := histories.Op{Process: histories.Named("nemesis/kill"), Type: histories.Invoke, F: histories.Inject}
	cure := histories.Op{Process: inject.Process, Type: histories.Invoke, F: histories.Cure}
	injected := histories.Op{Process: inject.Process, Type: histories.OK, F: histories.Inject}

	var r Reporter
	var got []time.Duration
	for i, op := range []histories.Op{record, inject, record, cure, record, injected, cure, record, inject, record} {
		op.Time = op.Time.Add(time.Duration(i+1) * time.Second)
		if report, ok := r.Note(op); ok && report.Load == load {
			got = append(got, report.Recovering)
		}
	}
	if want := []time.Duration{0, 0, time.Second, 4 * time.Second, 0}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestFirstRereadIsReported(t *testing.T) {
	read := histories.Op{Type: histories.Invoke, F: "read"}
	reread := read
	reread.Ext = map[string]json.RawMessage{catchup.Overdue: histories.Encode(false)}

	var r Reporter
	var got []bool
	for _, op := range []histories.Op{read, reread, reread} {
		report, ok := r.Note(op)
		got = append(got, ok && report.Awaiting)
	}
	if want := []bool{false, true, false}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
