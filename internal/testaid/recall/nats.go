package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/corruption"
)

var nats = subject{
	name:      "NATS",
	args:      []string{"--compose", "examples/nats/compose.yaml", "--compose", "examples/nats/release.yaml", "--client", "python3 examples/nats/client.py"},
	workloads: []string{"kafka", "queue"},
	env:       []string{"SYNC_INTERVAL=always"},
}

func init() {
	const issues = "https://github.com/nats-io/nats-server/issues/"
	releases = append(releases,
		release{subject: nats, version: "2.10.22", bugs: []bug{
			{id: "6888", title: "streams deleted after crashes", url: issues + "6888", fixed: "2.10.23", cause: streamsLostByCrashes},
		}},
		release{subject: nats, version: "2.12.1", bugs: []bug{
			{id: "7556", title: "streams deleted after corruption", url: issues + "7556", fixed: "2.14.0", cause: streamsLostByCorruption},
			{id: "7549", title: "lost messages", url: issues + "7549", cause: damagedBlockServed},
		}},
	)
}

// Lines of NATS's log.
const (
	badMetaSnapshot = `_meta_\] Snapshot corrupt`
	orphanedStream  = `Detected orphaned stream`
)

// A damagedFile is the record of a corruption.
type damagedFile struct {
	node, path string
	time       histories.Time
}

// damagedFiles returns the corruptions of files whose paths contain part.
func damagedFiles(r *run, part string) (all []damagedFile) {
	for _, op := range r.history.All() {
		if op.F != corruption.DamageRecord {
			continue
		}
		if d, err := histories.Decode[corruption.Damage](op); err == nil && strings.Contains(d.File, part) {
			all = append(all, damagedFile{op.Process.String(), d.File, op.Time})
		}
	}
	return all
}

// streamGone reports whether clients have lost a stream that the cluster has forgotten.
func streamGone(r *run) bool {
	return r.has("lost-object") || r.has("no-recovery", "replica-stuck") && len(r.logged("", orphanedStream)) > 0
}

// streamsLostByCrashes recognises 6888 and 6188: crashes alone make nodes lose the metadata of a stream.
func streamsLostByCrashes(r *run) string {
	if !streamGone(r) || len(damagedFiles(r, "")) > 0 {
		return ""
	}
	for _, l := range r.logged("", badMetaSnapshot+"|"+orphanedStream) {
		if crashedBefore(r, "", l.Time) {
			_, message, _ := strings.Cut(l.Text, "[WRN] ")
			return fmt.Sprintf("a stream is gone after crashes, and %s logged %q", l.node, message)
		}
	}
	for _, a := range r.anomalies("lost-object") { // as in the report of 6888, no line may tell of the deletion
		_, rest, _ := strings.Cut(a.Why, " that key ")
		key, _, _ := strings.Cut(rest, " is gone")
		for _, l := range r.logged("", `Restored [\d,]+ messages for stream '.* > (log)?`+regexp.QuoteMeta(key)+`'`) {
			if crashedBefore(r, l.node, l.Time) {
				return fmt.Sprintf("%s restored the stream of key %s after a crash, and the cluster then forgot it", l.node, key)
			}
		}
	}
	return ""
}

// streamsLostByCorruption recognises 7556: a node discards a damaged snapshot of the metadata, and runs on without its streams.
func streamsLostByCorruption(r *run) string {
	for _, d := range damagedFiles(r, "/_meta_/snapshots/") {
		if streamGone(r) && len(between(r.logged(d.node, badMetaSnapshot), d.time, never)) > 0 {
			return fmt.Sprintf("%s discarded the damaged %s, and a stream is gone", d.node, d.path)
		}
	}
	return ""
}

// messageBlock matches the path of a block, with its stream, and the key for which the example's client uses that.
var messageBlock = regexp.MustCompile(`/streams/((?:log)?([^/]+))/msgs/\d+\.blk$`)

// damagedBlockServed recognises 7549: a node leads a stream despite a damaged block, and messages from before the damage are missing.
func damagedBlockServed(r *run) string {
	losses := r.anomalies("lost-write", "poll-skip", "int-poll-skip", "inconsistent-offsets", "lost")
	for _, d := range damagedFiles(r, "/streams/") {
		block := messageBlock.FindStringSubmatch(d.path)
		if block == nil {
			continue
		}
		name, key := block[1], block[2]
		leads := between(r.logged(d.node, `new stream leader for '.* > `+regexp.QuoteMeta(name)+`'`), d.time, never)
		spansDamage := func(a checker.Anomaly) bool {
			if a.Key != key || len(a.Ops) == 0 || r.history.Time(slices.Min(a.Ops)) > d.time {
				return false
			}
			return a.Kind == "lost" || r.history.Time(slices.Max(a.Ops)) > d.time // a queue's loss may name only the enqueue
		}
		if len(leads) > 0 && slices.ContainsFunc(losses, spansDamage) {
			return fmt.Sprintf("%s led %s with the damaged %s, and earlier messages are missing", d.node, name, d.path)
		}
	}
	return ""
}
