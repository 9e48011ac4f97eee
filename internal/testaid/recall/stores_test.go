package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/compose"
	"github.com/torture-harness/torture/nemesis"
)

// servedReleases returns the releases whose servers are in serversModule.
func servedReleases() []release {
	return filter(releases, func(r release) bool { return strings.Contains(strings.Join(r.subject.args, " "), serversModule) })
}

func TestComposeFilesOfServersLoad(t *testing.T) {
	for _, r := range servedReleases() {
		if _, _, err := compose.Read(t.Context(), filepath.Join("../../..", r.subject.args[1])); err != nil {
			t.Error(err)
		}
	}
}

// The logs follow the upstream reports and sources.
func TestCausesInStores(t *testing.T) {
	const (
		exit      = `; crash {"kind":"exit 1"}`
		segv      = `; crash {"kind":"exit 139"}`
		started   = "log 12:00:00 serving; "
		manifest  = "log open: leveldb: manifest corrupted (field 'comparer'): missing"
		torn      = "log open: unexpected EOF"
		full      = "log transaction: write /data/store.db: no space left on device; "
		empty     = "log open: while opening fid: 1 err: Create a new file"
		collect   = "fault maintenance; log Rewriting fid: 1; "
		write     = "write 7 7; "
		remove    = "delete null null; "
		read      = `read null 7; anomaly {"kind":"stale-read"}`
		stands    = "log convert to candidate; "
		restored  = "log restored snapshot with last index 9"
		snapshot  = "log take snapshot at 8; "
		truncated = "log log mismatch -> truncate (11); "
		rollback  = "log LIBRAFT roll back membership"
		segment   = "log open: code 1: closed segment 11-14 is past last snapshot snapshot-1-8-9"
	)
	wait := strings.Repeat("log idle; ", 6)
	for i, c := range []struct{ want, script string }{
		{"335", started + "fault power; " + manifest + exit},
		{"", "fault power; " + started + "fault disk; " + manifest + exit},
		{"71", full + started + "fault power; " + torn + exit},
		{"72", started + full + "fault power; " + torn + exit},
		{"72", started + "log transaction: write /data/store.db: input/output error; " + torn + exit},
		{"71", started + "fault kill; " + torn + exit},
		{"", "fault kill; " + started + "fault stop; " + torn + exit},
		{"", started + "fault kill; " + manifest + exit},
		{"2207", empty + exit},
		{"", empty + `; anomaly {"kind":"no-recovery"}`},
		{"", empty + "; " + wait + "log panic" + exit},
		{"", "log panic" + exit + "; " + empty},
		{"2286", write + collect + remove + read},
		{"2286", write + "fault power; " + collect + remove + "fault kill; " + read},
		{"", write + collect + remove + "fault power; " + read},
		{"", collect + remove + write + read},
		{"", write + remove + collect + read},
		{"", write + collect + wait + remove + read},
		{"", write + "fault maintenance; " + remove + read},
		{"323", rollback + segv},
		{"", rollback + exit},
		{"", rollback + "; log LIBRAFT take snapshot at 8" + segv},
		{"339", stands + restored + segv},
		{"", stands + restored + exit},
		{"", stands + "log clear candidate state; " + restored + segv},
		{"", stands + "log serving; " + restored + segv},
		{"372", snapshot + truncated + segment + exit},
		{"", snapshot + wait + truncated + segment + exit},
		{"", snapshot + segment + exit},
	} {
		wantBugsOf(t, servedReleases(), fmt.Sprint("case ", i), runOfOneNode(t, c.script), c.want)
	}
}

// runOfOneNode returns a run of n1. The script has the steps of scripted between semicolons, without the node.
// A script without ops may have one step "crash VALUE". The checker of panics judges that crash.
func runOfOneNode(t *testing.T, script string) *run {
	r := scripted(t, "n1 "+strings.NewReplacer("; crash", "\nn1 log crash", "; ", "\nn1 ").Replace(script))
	for _, l := range r.logged("n1", "^crash ") {
		value := []byte(strings.TrimPrefix(l.Text, "crash "))
		h, err := histories.Of(histories.Op{Time: l.Time, Process: histories.Named("n1"), Type: histories.Info, F: histories.CrashRecord, Value: value})
		must(t, err)
		r.history, r.result = h, health.Panics().Check(t.Context(), h)
	}
	for i, f := range r.faults {
		if f.Kind == nemesis.Maintenance { // its injection completes when the command ends
			r.faults[i].inForce = f.until
		}
	}
	return r
}
