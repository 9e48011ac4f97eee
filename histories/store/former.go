package store

// This file converts runs of earlier formats to the current one. No other code knows the
// differences. cli/testdata has examples.

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
)

// currentManifest returns a manifest of any version with the current names of fields. It
// renames "time_limit" of version 1 to "time-limit", and "targets" of versions 1 to 3 to
// "aim".
func currentManifest(manifest []byte) []byte {
	manifest = bytes.Replace(manifest, []byte(`"time_limit":`), []byte(`"time-limit":`), 1)
	return bytes.Replace(manifest, []byte(`"targets":`), []byte(`"aim":`), 1)
}

// oldResultState returns the state of a run whose result.json lacks the field state. Such
// a result is older than ResultVersion 1. killed and err are the values of its fields
// killed and error.
func oldResultState(killed bool, err string) State {
	switch {
	case killed:
		return Killed
	case err != "":
		return Failed
	}
	return Complete
}

// oldCulprit returns the culprit of a failed run whose result.json lacks that field. err is the value of
// its field error. All versions without the field had the same words for a broken client.
func oldCulprit(err string) string {
	if strings.Contains(err, "the client is broken") {
		return "client"
	}
	return "torture"
}

// singleRecordsVersion is the first version of the manifest for which nodes report each
// write exactly once. They save the report together with the write itself.
const singleRecordsVersion = 3

// repeatedRecords lists, for each system under test, the events that its nodes may have
// reported again after a restart. This concerns versions before singleRecordsVersion.
// Such a node could not know whether it had reported a write before it crashed.
var repeatedRecords = map[string][]string{
	"primary": {"append", "apply"},
	"total":   {"bcast", "deliver"},
}

// renameRepeats returns h with other names for the events that a node of an earlier
// version reported again after a restart. The second "append" becomes "append again",
// which no checker reads. All ops keep their indices.
func renameRepeats(m Manifest, h histories.History) (histories.History, error) {
	fs := repeatedRecords[m.Target]
	if m.Version >= singleRecordsVersion || len(fs) == 0 {
		return h, nil
	}
	type record struct {
		node     histories.Process
		f, value string
	}
	lives, first := map[histories.Process]int{}, map[record]int{}
	var b histories.Builder
	repeated := false
	for _, op := range h.All() {
		switch {
		case op.Process.Client():
		case op.F == histories.RestartRecord:
			lives[op.Process]++
		case slices.Contains(fs, op.F):
			r, life := record{op.Process, op.F, string(op.Value)}, lives[op.Process]
			if was, known := first[r]; !known {
				first[r] = life
			} else if was < life {
				op.F, repeated = op.F+" again", true
			}
		}
		if err := b.Add(op); err != nil {
			return h, err
		}
	}
	if !repeated {
		return h, nil
	}
	return b.History(), nil
}

// Judged returns the flags of the system under test with which checkers must judge h, the
// history of m's run. They are m.Flags, except for some old runs of the system called
// primary.
//
// The flag sync of primary says how many replicas must hold a write before it is
// acknowledged. Checkers count these replicas by the events "held" that nodes report. The
// first nodes of version 1 did not report them, so each write would look
// under-replicated. If they are missing, Judged sets sync to none.
func (m Manifest) Judged(h histories.History) map[string]string {
	if m.Version != 1 || m.Target != "primary" {
		return m.Flags
	}
	for i := range h.Len() {
		if h.F(i) == "held" && !h.Process(i).Client() {
			return m.Flags
		}
	}
	judged := map[string]string{}
	maps.Copy(judged, m.Flags)
	judged["sync"] = "none"
	return judged
}
