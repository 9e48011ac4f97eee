package hunts

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/reach"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/sim"
	"github.com/torture-harness/torture/nemesis"
)

func TestShardsHaveEachSeedOnce(t *testing.T) {
	for seeds := range 20 {
		for of := 1; of <= seeds; of++ {
			var got []uint64
			for index := range of {
				share := Shard{index + 1, of}.Share(Settings{First: 7, Seeds: seeds})
				for i := range share.Seeds {
					got = append(got, share.Seed(i))
				}
			}
			if slices.Sort(got); len(got) != seeds || len(slices.Compact(got)) != seeds || got[0] != 7 || got[seeds-1] != uint64(6+seeds) {
				t.Fatalf("%d shards of %d seeds have %v", of, seeds, got)
			}
		}
	}
	for _, wrong := range []string{"", "3", "0/8", "9/8", "1/0", "-1/2", "1/2/3", "1/1000000"} {
		if new(Shard).Set(wrong) == nil {
			t.Errorf("--shard %q is accepted", wrong)
		}
	}
}

// An attempt is one execution of a shard.
type attempt struct {
	shard    Shard
	settings Settings
	fails    func(seed uint64) bool     // nil: all seeds are valid
	anomaly  string                     // of the seeds that fail; "": lost
	nemesis  func(seed uint64) []string // nil: no seed has faults
	state    store.State                // store.Killed: it does not end
	build    string
	gaps     []sim.Gap
	version  int // of the record; 0: the present one
	unproven int
}

// write writes the record of a to a new store below root, and returns its path.
func (a attempt) write(t testing.TB, root string) string {
	dir, err := os.MkdirTemp(root, "")
	if err != nil {
		t.Fatal(err)
	}
	r, err := Begin(a.settings, a.shard, filepath.Join(dir, "runs"))
	if err != nil {
		t.Fatal(err)
	}
	r.record.Build += a.build
	r.record.Version = cmp.Or(a.version, recordVersion)
	share := a.shard.Share(a.settings)
	tally := &hunt.Tally{State: a.state, Asked: share.Seeds, Seeds: share.Seeds, Unproven: a.unproven, Gaps: &hunt.Gaps{Classes: a.gaps}}
	for i := range share.Seeds {
		s := hunt.Seed{Seed: share.Seed(i), Verdict: checker.Valid}
		if a.nemesis != nil {
			s.Manifest.Nemesis = a.nemesis(s.Seed)
		}
		if tally.Valid++; a.fails != nil && a.fails(s.Seed) {
			anomaly := cmp.Or(a.anomaly, "lost")
			s.Verdict, s.Kinds, s.Symptoms = checker.Invalid, []string{anomaly}, []hunt.Symptom{{Anomaly: anomaly, Faults: []string{"power"}}}
			s.Run = fmt.Sprint("/elsewhere/run-", s.Seed)
			if tally.Valid--; a.settings.Known.Covers(s) {
				s.Known, tally.Known = true, tally.Known+1
			} else {
				tally.Invalid, tally.Found = tally.Invalid+1, append(tally.Found, s)
			}
		}
		r.Judged(s)
	}
	if a.state != store.Killed {
		if _, err := r.End(tally, Coverage{Reached: reach.Counts{Events: map[string]int{"snapshot": share.Seeds, "catch-up": 0}}}); err != nil {
			t.Fatal(err)
		}
	}
	return r.record.path
}

func TestMerge(t *testing.T) {
	settings := Settings{Command: "raft", Seeds: 10}
	shard := func(index int, change func(*attempt)) attempt {
		a := attempt{shard: Shard{index, 3}, settings: settings, state: store.Complete}
		if change != nil {
			change(&a)
		}
		return a
	}
	one, two, three := shard(1, nil), shard(2, nil), shard(3, nil)
	finds := func(a *attempt) { a.fails = func(seed uint64) bool { return seed == 5 } }
	for _, c := range []struct {
		name     string
		attempts []attempt
		verdict  checker.Verdict
		seeds    int
		problem  string
	}{
		{"whole", []attempt{one, two, three}, checker.Valid, 10, ""},
		{"find", []attempt{one, two, shard(3, finds)}, checker.Invalid, 10, ""},
		{"missing", []attempt{one}, checker.Unknown, 4, "no record: 2-3"},
		{"repeated", []attempt{one, two, two, three}, checker.Unknown, 10, "shard 2/3 has 2 records"},
		{"killed", []attempt{one, two, shard(3, func(a *attempt) { a.state = store.Killed })}, checker.Unknown, 7, "shard 3/3 was killed"},
		{"interrupted", []attempt{one, two, shard(3, func(a *attempt) { a.state = store.Interrupted })}, checker.Unknown, 10, "shard 3/3 was interrupted"},
		{"older", []attempt{one, two, shard(3, func(a *attempt) { a.version = 1 })}, checker.Valid, 10, ""},
		{"proof waived", []attempt{one, two, shard(3, func(a *attempt) { a.unproven = 1 })}, checker.Valid, 10, ""},
		{"older and unproven", []attempt{one, two, shard(3, func(a *attempt) { a.version, a.unproven = 1, 1 })}, checker.Unknown, 10, "without a proof"},
		{"other build", []attempt{one, two, shard(3, func(a *attempt) { a.build = "x" })}, checker.Unknown, 7, "another build"},
		{"other flags", []attempt{one, two, shard(3, func(a *attempt) { a.settings.Command += " --nodes 3" })}, checker.Unknown, 7, `"raft --nodes 3" instead of "raft"`},
		{"other seeds", []attempt{one, two, shard(3, func(a *attempt) { a.settings.First = 9 })}, checker.Unknown, 7, "--first 9"},
		{"other count", []attempt{one, two, three, shard(3, func(a *attempt) { a.shard.Of = 4 })}, checker.Unknown, 10, "4 shards instead of 3"},
		{"other known", []attempt{one, two, shard(3, func(a *attempt) { finds(a); a.settings.Known = Known{{Anomaly: "lost"}} })}, checker.Unknown, 7, "--known"},
		{"find and missing", []attempt{shard(3, finds)}, checker.Invalid, 3, "no record: 1-2"},
		{"find in a repetition", []attempt{one, two, three, three, shard(3, finds), three}, checker.Invalid, 10, "4 records"},
		{"find before a kill", []attempt{one, two, shard(3, func(a *attempt) { finds(a); a.state = store.Killed })}, checker.Invalid, 7, "was killed"},
		{"find of another build", []attempt{one, two, shard(3, func(a *attempt) { finds(a); a.build = "x" })}, checker.Invalid, 7, "another build"},
	} {
		root := t.TempDir()
		for _, a := range c.attempts {
			a.write(t, root)
		}
		r, err := Merge([]string{root, root}, "torture", store.Limits{})
		if problems := strings.Join(r.Problems, "\n"); err != nil || r.Verdict != c.verdict || r.Seeds != c.seeds || !strings.Contains(problems, c.problem) || c.problem == "" && problems != "" {
			t.Errorf("%s: %v, %v", c.name, r, err)
		} else if c.verdict == checker.Invalid && (len(r.Groups) != 1 || r.Groups[0].Seeds != 1 || !strings.HasPrefix(r.Groups[0].Run, root) || len(r.Found) != 1) {
			t.Errorf("%s: groups %+v, found %+v", c.name, r.Groups, r.Found)
		}
	}
}

// Each shard has too few seeds to blame a fault, but all shards together have enough.
// The anomaly is no loss, since the line for a loss names its faults without such evidence.
func TestMergeSumsTheEvidenceForAFault(t *testing.T) {
	fails := func(seed uint64) bool { return seed < 6 }
	for want, hasPower := range map[string]func(uint64) bool{
		"stale-read under power": fails,
		"stale-read":             func(seed uint64) bool { return fails(seed) || seed%3 != 0 }, // the valid seeds of two shards have it too
	} {
		root := t.TempDir()
		for i := range 3 {
			path := attempt{shard: Shard{i + 1, 3}, settings: Settings{Seeds: 15, KeepGoing: true}, fails: fails, anomaly: "stale-read", nemesis: func(seed uint64) []string {
				if hasPower(seed) {
					return []string{"power"}
				}
				return []string{"delay"}
			}}.write(t, root)
			if alone, err := Merge([]string{filepath.Dir(path)}, "torture", store.Limits{}); err != nil || len(alone.Groups) != 1 || alone.Groups[0].Entry != "stale-read" {
				t.Errorf("shard %d alone: %v, %v", i+1, alone, err)
			}
		}
		if r, err := Merge([]string{root}, "torture", store.Limits{}); err != nil || len(r.Groups) != 1 || r.Groups[0].Entry != want {
			t.Errorf("want the find %q: %v, %v", want, r, err)
		}
	}
}

func TestMergeSkipsNoStore(t *testing.T) {
	root, empty, settings := t.TempDir(), t.TempDir(), Settings{Seeds: 2}
	shard := filepath.Dir(attempt{shard: Shard{1, 1}, settings: settings}.write(t, root))
	run, whole := filepath.Join(shard, "run"), filepath.Join(root, "whole")
	if err := store.Dir(shard).SaveFile(filepath.Join("run", store.ManifestName), nil); err != nil {
		t.Fatal(err)
	}
	for _, runs := range []string{shard, whole} {
		if _, err := Begin(settings, Shard{}, runs); err != nil {
			t.Fatal(err)
		}
	}
	links := t.TempDir()
	for name, to := range map[string]string{"a": shard, "b": whole} {
		if err := os.Symlink(to, filepath.Join(links, name)); err != nil {
			t.Skip(err)
		}
	}
	for _, c := range []struct {
		folders []string
		problem string
	}{
		{[]string{shard}, ""},
		{[]string{filepath.Dir(shard), shard, run}, ""},
		{[]string{shard, empty}, empty + " has no record"},
		{[]string{whole, shard}, whole + " has only hunts without --shard"},
		{[]string{links}, "b has only hunts without --shard"},
		{[]string{root}, whole + " has only hunts without --shard"},
	} {
		r, err := Merge(c.folders, "torture", store.Limits{})
		if err != nil || (r.Verdict == checker.Valid) != (c.problem == "") || !strings.Contains(r.String(), c.problem) {
			t.Errorf("%q: %v, %v", c.folders, r, err)
		}
		if !strings.Contains(r.String(), "are no part of this result") {
			t.Errorf("%q: the hunt beside the shard is not named: %v", c.folders, r)
		}
	}
}

func TestWarningIfNoSeedIsValid(t *testing.T) {
	for valid := range uint64(2) {
		root, settings := t.TempDir(), Settings{Seeds: 3, Known: Known{{Anomaly: "lost"}}}
		attempt{shard: Shard{1, 1}, settings: settings, fails: func(seed uint64) bool { return seed >= valid }}.write(t, root)
		r, err := Merge([]string{root}, "torture", store.Limits{})
		if err != nil || r.Verdict != checker.Valid || strings.Contains(r.String(), "warning: no seed was valid") != (valid == 0) {
			t.Errorf("%v, %v", r, err)
		}
	}
}

func TestMergeOfDamagedRecords(t *testing.T) {
	for damage, want := range map[[2]string]string{
		{`"valid": 5`, `"valid": 6`}:     "counts of seeds disagree",
		{`"vvvvv"`, `"vv"`}:              "counts of seeds disagree",
		{`"version": 2`, `"version": 3`}: "has format 3",
		{`"index": 2`, `"index": 3`}:     "not the record of a shard",
		{`"tally": {`, `"tally": `}:      "shard-2-of-2",
	} {
		root, settings := t.TempDir(), Settings{Seeds: 10}
		attempt{shard: Shard{1, 2}, settings: settings}.write(t, root)
		path := attempt{shard: Shard{2, 2}, settings: settings}.write(t, root)
		text, _ := os.ReadFile(path)
		if err := os.WriteFile(path, []byte(strings.Replace(string(text), damage[0], damage[1], 1)), 0o666); err != nil {
			t.Fatal(err)
		}
		if r, err := Merge([]string{root}, "torture", store.Limits{}); err != nil || r.Verdict != checker.Unknown || !strings.Contains(r.String(), want) {
			t.Errorf("%s: %v, %v", damage, r, err)
		}
	}
	if _, err := Merge([]string{t.TempDir()}, "torture", store.Limits{}); err == nil {
		t.Error("a folder without records has a result")
	}
}

// BenchmarkMerge merges 1,000 shards with a million seeds, of which one in a hundred is a find. Each shard
// has as many classes of crash points as one of raft.
func BenchmarkMerge(b *testing.B) {
	root := b.TempDir()
	var gaps []sim.Gap
	for i := range 400 {
		gaps = append(gaps, sim.Gap{Place: nemesis.Place{Handler: fmt.Sprint("receive append-", i), After: "write", Before: "sync"}, Passed: 1000, Crashed: 10})
	}
	for i := range 1000 {
		fails := func(seed uint64) bool { return seed%101 == 0 }
		attempt{shard: Shard{i + 1, 1000}, settings: Settings{Seeds: 1_000_000, KeepGoing: true}, fails: fails, gaps: gaps}.write(b, root)
	}
	b.ReportAllocs()
	for b.Loop() {
		if r, err := Merge([]string{root}, "torture", store.Limits{}); err != nil || r.Seeds != 1_000_000 || r.Problems != nil {
			b.Fatal(r, err)
		}
	}
}

func TestMergeSumsEvents(t *testing.T) {
	root := t.TempDir()
	for i := range 2 {
		attempt{shard: Shard{i + 1, 2}, settings: Settings{Command: "etcd", Seeds: 10}, state: store.Complete}.write(t, root)
	}
	r, err := Merge([]string{root}, "torture", store.Limits{})
	if err != nil || !strings.Contains(r.String(), "\nevents seen: snapshot (10)\nevents never seen: catch-up") {
		t.Errorf("%v, %v", r, err)
	}
}

func TestMergeOfAKilledSoak(t *testing.T) {
	root := t.TempDir()
	attempt{shard: Shard{1, 1}, settings: Settings{Seeds: 1, KeepGoing: true, Soak: true}, state: store.Killed, fails: func(uint64) bool { return true }}.write(t, root)
	r, err := Merge([]string{root}, "torture", store.Limits{})
	if err != nil || r.Unchecked != AcrossRounds || !strings.Contains(r.String(), SoakCaveat) || strings.Contains(r.Frequency(r.Groups[0]), "fault") {
		t.Errorf("%v, with the result\n%s", err, r)
	}
}

func TestDefectIsUntriedOnlyIfEveryShardSaysSo(t *testing.T) {
	m := merger{model: &record{}, seen: sightings{}}
	for _, c := range []Coverage{{Lacked: []string{"a", "b", "c"}}, {Had: []string{"a"}, Lacked: []string{"c"}}} {
		m.counted = append(m.counted, &record{Tally: &hunt.Tally{}, Coverage: c})
	}
	if r := m.result(nil); !slices.Equal(r.Had, []string{"a"}) || !slices.Equal(r.Lacked, []string{"c"}) {
		t.Errorf("got %+v", r.Coverage)
	}
}

func TestFaultNeverRanOnlyIfEveryShardSaysSo(t *testing.T) {
	m := merger{model: &record{}, seen: sightings{}}
	for _, never := range [][]Fault{
		{{"delay", ""}, {"delay", "app"}, {"delay", "db"}, {"kill", ""}, {"kill", "app"}, {"kill", "db"}, {"kill", "lb"}, {"stop", "db"}},
		{{"delay", ""}, {"delay", "app"}, {"delay", "db"}, {"kill", "db"}, {"kill", "lb"}, {"pause", ""}},
	} {
		m.counted = append(m.counted, &record{Tally: &hunt.Tally{}, Coverage: Coverage{NeverRan: never}})
	}
	if r := m.result(nil); !strings.Contains(r.String()+"\n", "\nfaults not tested (never injected, or no effect seen): delay; kill at db or lb\n") {
		t.Errorf("got\n%s", r)
	}
}

func TestOnlyAHuntWithoutANewFindAdvisesADeclaration(t *testing.T) {
	for _, c := range []struct {
		tally hunt.Tally
		want  bool
	}{
		{hunt.Tally{Verdict: checker.Valid, Valid: 9}, true},
		{hunt.Tally{Verdict: checker.Valid, Known: 9}, true},
		{hunt.Tally{Verdict: checker.Invalid, Valid: 8, Invalid: 1}, false},
		{hunt.Tally{Verdict: checker.Vacuous, Vacuous: 9}, false},
	} {
		r := Result{Tally: &c.tally, Coverage: Coverage{Declare: &Declaration{Advice: "declare a probe", Lines: "services:\n  store:"}}}
		r.conclude()
		if got := strings.Contains(r.String(), "in angle brackets:\n    services:\n      store:"); got != c.want {
			t.Errorf("%+v:\n%s", c.tally, r)
		}
	}
}

func TestStallOfASoak(t *testing.T) {
	for _, c := range []struct {
		tally hunt.Tally
		want  checker.Verdict
	}{
		{hunt.Tally{Verdict: checker.Valid, Valid: 9, Vacuous: 1}, checker.Unknown},
		{hunt.Tally{Verdict: checker.Vacuous, Known: 1, Vacuous: 9}, checker.Unknown},
		{hunt.Tally{Verdict: checker.Vacuous, Vacuous: 2}, checker.Vacuous},
		{hunt.Tally{Verdict: checker.Invalid, Valid: 1, Invalid: 1, Vacuous: 1}, checker.Invalid},
	} {
		r := Result{Tally: &c.tally, Coverage: Coverage{Stalled: "the last round was vacuous"}}
		if r.conclude(); r.Verdict != c.want {
			t.Errorf("the verdict is %v, want %v, for\n%s", r.Verdict, c.want, r)
		}
	}
}

// A record may be somebody else's, and the user pastes the commands that merge prints.
func TestCommandsOfARecordAreQuoted(t *testing.T) {
	const command = "torture run raft; touch x"
	dir := t.TempDir()
	r, err := Begin(Settings{Seeds: 1}, Shard{1, 1}, dir)
	if err != nil {
		t.Fatal(err)
	}
	r.Judged(hunt.Seed{Verdict: checker.Invalid, Kinds: []string{"lost"}, Symptoms: []hunt.Symptom{{Anomaly: "lost"}}, Repeat: command})
	r.record.Tally = &hunt.Tally{Seeds: 1, Invalid: 1, WhyUnknown: []hunt.Reason{{Repeat: command}}}
	err = r.save()
	if err != nil {
		t.Fatal(err)
	}
	read, err := readRecord(r.record.path, "torture")
	if err != nil {
		t.Fatal(err)
	}
	for _, got := range []string{read.Sightings[0].Repeat, read.Tally.WhyUnknown[0].Repeat} {
		if want := "torture run 'raft;' touch x"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestHuntIsVacuousIfEveryShardFallsShort(t *testing.T) {
	short := func(defects ...string) Coverage {
		return Coverage{Shortfall: &Shortfall{Untested: defects, Needs: 4 * time.Minute, Seeds: 61}, Declare: &Declaration{Key: "admin"}}
	}
	for name, c := range map[string]struct {
		shards       []Coverage
		seeds, whole checker.Verdict
	}{
		"both":           {[]Coverage{short("a", "b"), short("b")}, checker.Valid, checker.Vacuous},
		"each one other": {[]Coverage{short("a"), short("b")}, checker.Valid, checker.Valid},
		"only the first": {[]Coverage{short("a"), {}}, checker.Valid, checker.Valid},
		"a find":         {[]Coverage{short("a")}, checker.Invalid, checker.Invalid},
	} {
		r := Result{Tally: &hunt.Tally{Verdict: c.seeds, Seeds: 2, Valid: 2}}
		for i, shard := range c.shards {
			r.Coverage.add(shard, i == 0)
		}
		r.conclude()
		advises := strings.Contains(r.String(), "could test for b. It needs about 4 minutes: pass --for 4m, and 61 or more --seeds") && r.Declare == nil
		if r.Verdict != c.whole || advises != (c.whole == checker.Vacuous) {
			t.Errorf("%s: %v:\n%s", name, r.Verdict, r)
		}
	}
}
