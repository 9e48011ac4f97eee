//go:build unix

package main

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// withScript returns a benchmark of a shell script in place of torture, and etcd 3.5.0 with only the bug 14370.
// In the script, $runs is the value of --store.
func withScript(t *testing.T, script string) (*benchmark, release) {
	const head = `#!/bin/sh
		for word; do [ "$before" = --store ] && runs=$word; before=$word; done
		mkdir -p "$runs"`
	selected, err := selectReleases(releases, []string{"etcd-3.5.0"}, false)
	must(t, err)
	r := selected[0]
	r.bugs = filter(r.bugs, func(b bug) bool { return b.id == "14370" })
	b := &benchmark{torture: filepath.Join(t.TempDir(), "torture"), store: t.TempDir(), limit: time.Hour, prepared: map[string]string{r.name(): "done"}}
	must(t, os.WriteFile(b.torture, []byte(head+script), 0o777))
	return b, r
}

func TestHuntEndsOnceEachBugHasAFind(t *testing.T) {
	short.Skip(t, "time limits")
	b, r := withScript(t, `
		trap 'echo "{\"seeds\":1}"; exit 1' INT
		cp -R testdata/etcd-14370 "$runs/../new"
		cp "$runs/../plain.jsonl" "$runs/../new/history.jsonl"
		echo '{"state":"complete"}' > "$runs/../new/result.json"
		mv "$runs/../new" "$runs/find"
		sleep 2
		cp testdata/etcd-14370/result.json "$runs/find"
		for i in $(seq 60); do sleep 1; done
		exit 255`)
	recorded, err := openRun("testdata/etcd-14370")
	must(t, err)
	must(t, os.MkdirAll(string(b.dir(r)), 0o777))
	must(t, store.WriteFile(b.dir(r).Path("plain.jsonl"), recorded.history))
	must(t, b.hunt(t.Context(), r))

	must(t, os.WriteFile(b.torture, []byte("#!/bin/sh\nexit 255"), 0o777))
	r.version = "3.5.5"
	must(t, b.hunt(t.Context(), r))
	r.bugs = append(r.bugs, bug{id: "other"})
	if b.hunt(t.Context(), r) == nil {
		t.Error("a release with a bug that has no find is not hunted")
	}
}

func TestReplaysOverlapAndUndecidedOnesAreRepeated(t *testing.T) {
	b, r := withScript(t, `
		dir=$runs/$$
		mkdir "$dir"
		for i in $(seq 60); do [ $(ls "$runs" | wc -l) -ge 3 ] && break; sleep 1; done
		[ $i = 60 ] && exit 255
		if mkdir "$runs/../first" 2>/dev/null; then
			echo '{"state":"failed"}' > "$dir/result.json"
		else
			cp -R testdata/etcd-14370/. "$dir"
		fi
		echo "{\"run\":\"$dir\"}"`)
	b.controls = true
	row := &bugRow{bug: r.bugs[0], Find: &find{release: r, Run: "find"}}
	for _, call := range []string{"first", "second"} {
		s := &series{Release: r.version}
		must(t, b.replay(t.Context(), row, s, 4))
		if s.Shown != 4 || s.Undecided != 1 {
			t.Errorf("the %s call counts %+v, want 4 replays with the bug and 1 without a verdict", call, *s)
		}
	}
}
