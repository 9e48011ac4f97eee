package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/nemesis"
)

// scripted returns a run of three nodes. The script has one step a line, and one a second:
//
//	NODE log TEXT
//	NODE fault KIND               it lasts for two seconds
//	NODE replica|corrupted VALUE  one op
//	NODE F ARGUMENT RESULT        two ops
//	- anomaly JSON
func scripted(t *testing.T, script string) *run {
	r := &run{manifest: store.Manifest{Nodes: 3, Workload: "watch"}}
	var ops histories.Builder
	for i, step := range strings.Split(strings.TrimSpace(script), "\n") {
		words := strings.SplitN(strings.TrimSpace(step), " ", 3)
		node, f, rest, now := words[0], words[1], words[2], histories.Time(i)*histories.Time(time.Second)
		op := histories.Op{Time: now, Process: histories.World, Type: histories.Info, F: f, Node: node, Value: json.RawMessage(rest)}
		switch f {
		case "log":
			r.log = append(r.log, line{node, runlog.Line{Time: now, Text: rest}})
		case "fault":
			struck := nemesis.Fault{Kind: nemesis.Kind(rest), Targets: []string{node}}
			r.faults = append(r.faults, fault{Fault: struck, from: now, inForce: now, until: now.Add(2 * time.Second)})
		case "anomaly":
			var a checker.Anomaly
			must(t, json.Unmarshal(op.Value, &a))
			r.result.Anomalies = append(r.result.Anomalies, a)
		case "corrupted":
			op.Process = histories.Named(node)
			must(t, ops.Add(op))
		case "replica":
			must(t, ops.Add(op))
		default:
			argument, result, _ := strings.Cut(rest, " ")
			op.Process, op.Key, op.Type, op.Value = 0, json.RawMessage(`"k"`), histories.Invoke, json.RawMessage(argument)
			must(t, ops.Add(op))
			op.Type, op.Value = histories.OK, json.RawMessage(result)
			must(t, ops.Add(op))
		}
	}
	r.history = ops.History()
	return r
}

// Each script shows one bug. Each edit removes a part of its cause, or turns it into another bug.
func TestScriptedCauses(t *testing.T) {
	type edit struct{ old, new, want string }
	for _, test := range []struct {
		bug, script string
		edits       []edit
	}{{"18089", `
		n1 write 1 2
		n1 delete null 3
		n1 write 2 4
		n2 log {"msg":"compact tree index","revision":3}
		n2 watch {"after":2} [{"revision":4,"value":2}]
		- anomaly {"kind":"skipped-change"}`, []edit{
		{"delete null", "write 9", ""},
		{"n2 log", "n1 log", ""},
		{`"after":2`, `"after":3`, ""},
		{`[{`, `[{"progress":3},{`, ""},
		{`"revision":3`, `"revision":4`, "17529"},
		{`"after":2`, `"after":1`, "17529"},
		{`compact tree index","revision`, `resume scheduled compaction","scheduled-compact-revision`, "19179"},
	}}, {"20221", `
		n2 watch {"after":9} []
		n2 log "restoring mvcc store"
		n2 watch {"after":9} [{"revision":4,"value":2}]
		- anomaly {"kind":"repeated-change"}`, []edit{
		{"n2 log", "n1 log", ""},
		{`9} []`, `8} []`, ""},
		{`9} []`, `3} [{"revision":4,"value":2},{"progress":9}]`, "15271"},
	}}, {"13766", `
		n1 log "starting defragment"
		n1 fault kill
		n2 fault kill
		n2 log started
		n1 replica {"states":[{"position":9,"digest":"revision 5"}]}
		n2 replica {"states":[{"position":9,"digest":"revision 4"}]}
		n3 replica {"states":[{"digest":"revision 5","position":9}]}
		- anomaly {"kind":"replica-divergence","ops":[0,1]}`, []edit{
		{"n2 fault kill", "n2 fault pause", ""},
		{"n1 log", "n2 log", ""},
		{`5","position"`, `4","position"`, "14685"},
		{`"position":9}`, `"position":8}`, ""},
		{"started", `"compaction encountered error","error":"mvcc: required revision is a future revision"`, "17780"},
		{"n2 log started", `n3 log "compaction encountered error": future revision`, "13766"},
	}}, {"14685", `
		n2 fault kill
		n1 log "starting defragment"
		n1 fault kill
		n1 log started
		n1 replica {"states":[{"position":9,"digest":"revision 6"}]}
		n2 replica {"states":[{"position":9,"digest":"revision 4"}]}
		n2 replica {"states":[{"position":12,"digest":"revision 7"}]}
		n3 replica {"states":[{"position":12,"digest":"revision 7"}]}
		- anomaly {"kind":"replica-divergence","ops":[0,1]}`, []edit{
		{`n2 replica {"states":[{"position":12`, `n1 replica {"states":[{"position":12`, "13766"},
		{"n3 replica", "n1 replica", ""},
		{"revision 7", "revision 3", ""},
	}}, {"15069", `
		n1 fault power
		n1 log {"level":"fatal","error":"wal: max entry size limit exceeded, recBytes: 9000"}`, []edit{
		{"fatal", "warn", ""},
		{"power", "corrupt", ""},
	}}, {"20418", `
		n1 fault pause
		n2 write 1 1
		n1 log waiting for ReadIndex response took too long, retrying
		n1 read null null
		- anomaly {"kind":"stale-read","ops":[1,3]}`, []edit{
		{"n1 fault", "n3 fault", ""},
		{"ReadIndex", "a", ""},
		{"n1 read", "n1 log later\nn1 read", ""},
	}}, {"6888", `
		n1 fault kill
		n1 log Restored 7 messages for stream '$G > k'
		- anomaly {"kind":"lost-object","why":"n2 answers a final dequeue that key k is gone"}`, []edit{
		{"kill", "pause", ""},
		{"> k", "> other", ""},
		{"lost-object", "no-recovery", ""},
	}}, {"7556", `
		n2 fault kill
		n1 corrupted {"file":"/data/jetstream/$SYS/_js_/_meta_/snapshots/snap.1.11"}
		n1 log [WRN] RAFT [fjFyEjc1 - _meta_] Snapshot corrupt, checksums did not match
		- anomaly {"kind":"lost-object"}`, []edit{
		{"n1 log", "n2 log", ""},
		{"lost-object", "no-recovery", ""},
		{"/_meta_/", "/S-R3F-qtj2OowL/", ""},
		{"n1 corrupted", "n1 log", "6888"},
	}}, {"695", `
		n1 log entering leader state
		n1 log entering follower state
		n1 replica {}
		n2 replica {}
		- anomaly {"kind":"replica-divergence","ops":[0,1],"facts":{"samples":[{"op":1},{"op":0}]}}`, []edit{
		{"leader state", "leader state\nn1 log initial configuration", ""},
		{"n1 replica", "n3 replica", ""},
		{"follower state", "follower state\nn2 log Installed remote snapshot\nn2 log previous log term mis-match", ""},
	}}, {"697", strings.Repeat("n1 log Installed remote snapshot\nn1 log previous log term mis-match\n", 10) + `n1 replica {}
		- anomaly {"kind":"replica-stuck","facts":{"samples":[{"op":0}]}}`, []edit{
		{"n1 replica", "n2 replica", ""},
		{"Installed", "no", ""},
	}}} {
		t.Run(test.bug, func(t *testing.T) {
			wantBugs(t, "the script", scripted(t, test.script), test.bug)
			for _, e := range test.edits {
				wantBugs(t, fmt.Sprintf("with %s for %s, it", e.new, e.old), scripted(t, strings.ReplaceAll(test.script, e.old, e.new)), e.want)
			}
		})
	}
}

func TestLossAfterAKillWithoutACrashPoint(t *testing.T) {
	const script = `
		n1 log idle
		n1 write 1 2
		n1 write 2 3
		n1 read null 2
		n1 fault kill
		n1 write 3 3
		- anomaly {"kind":"version-conflict","ops":[3,7]}`
	for _, test := range []struct{ what, old, new, want string }{
		{"the loss of the last write", "", "", "14370"},
		{"the loss of an earlier write", "[3,7]", "[1,7]", ""},
		{"a conflict with the last read", "[3,7]", "[5,7]", ""},
		{"a pause", "kill", "pause", ""},
		{"a write with a new revision", "write 3 3", `watch {"after":1} [{"revision":2,"value":2}]`, ""},
		{"a kill in a defragmentation", "idle", `"starting defragment"`, ""},
		{"a kill in a compaction", "kill", "kill\n" + `n1 log "compaction encountered error": future revision`, "17780"},
	} {
		r := scripted(t, strings.ReplaceAll(script, test.old, test.new))
		r.manifest.Nodes = 1
		wantBugs(t, test.what, r, test.want)
	}
}
