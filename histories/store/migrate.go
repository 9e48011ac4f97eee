package store

// This file converts runs of earlier formats to the current one. No other code knows the
// differences. cli/testdata has examples.

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/histories"
)

// manifestFields has the top-level fields of a manifest.
type manifestFields map[string]json.RawMessage

// migrations has, for each version, the step from its manifests to those of the next one.
var migrations = [ManifestVersion]func(manifestFields){
	1: func(m manifestFields) { m.rename("time_limit", "time-limit") },
	2: func(manifestFields) {}, // only the histories differ, see renameRepeats
	3: func(m manifestFields) { m.rename("targets", "aim") },
	4: func(m manifestFields) {
		for _, rule := range []string{"disk-version", "reads-back", "judges-deployment"} {
			delete(m, rule)
		}
		m.renameFlag("idempotency", "store", "replies", map[string]string{"atomic": "atomic", "seed": "memory", "none": "none"})
		m.renameFlag("retry", "schedule", "backoff", map[string]string{"exponential": "exponential", "seed": "fixed-steps"})
		var aim string
		if json.Unmarshal(m["aim"], &aim) == nil {
			m["aim"] = histories.Encode(aimAtOthers.ReplaceAllString(aim, "${1}!primaries${2}"))
		}
	},
}

// aimAtOthers matches the word by which an aim of version 4 may name the nodes that do not lead.
var aimAtOthers = regexp.MustCompile(`((?:^|[=;])\s*)others(\s*(?:;|$))`)

// migrated returns the JSON of a manifest with the present names of its fields and flags. The field version keeps
// its value, since the run's history keeps its format. A manifest that is no object stays as it is, for its reader to refuse.
func migrated(manifest []byte) []byte {
	var m manifestFields
	var head struct{ Version int }
	if json.Unmarshal(manifest, &m) != nil || json.Unmarshal(manifest, &head) != nil || m == nil || head.Version >= ManifestVersion {
		return manifest
	}
	for _, migrate := range migrations[max(head.Version, 1):] {
		migrate(m)
	}
	return histories.Encode(m)
}

func (m manifestFields) rename(from, to string) {
	if value, found := m[from]; found {
		m[to] = value
		delete(m, from)
	}
}

// renameFlag converts a flag of a built-in target. values has the new name of each of its values.
func (m manifestFields) renameFlag(target, from, to string, values map[string]string) {
	var flags map[string]string
	if string(m["target"]) != strconv.Quote(target) || json.Unmarshal(m["flags"], &flags) != nil || values[flags[from]] == "" {
		return
	}
	flags[to] = values[flags[from]]
	delete(flags, from)
	m["flags"] = histories.Encode(flags)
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
