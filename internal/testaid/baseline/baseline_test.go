package main

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/short"
)

const outcome = `{"run":"runs/T1","verdict":"invalid","state":"complete","ops":9,"advice":["--rate 5"],"explanation":["n1 lost 7"],
"manifest":{"id":"T1","build":"b1","started":"noon","seed":3},
"result":{"verdict":"invalid","checked":["reads","writes"],"unchecked":["digests"],"excused":["unavailable"],
"anomalies":[{"kind":"lost","key":"k0","ops":[1,3],"why":"7 is gone","facts":{"missing":9007199254740992}}],
"permitted":[{"kind":"stale-read","ops":[4,5]}],
"parts":[{"checker":"set","verdict":"invalid","stats":{"n":1}},{"checker":"panics","verdict":"valid","stats":{"n":2}}]}}`

func TestRanks(t *testing.T) {
	for _, test := range []struct {
		old, new string
		want     string // rank and path of the most important difference
	}{
		{`"build":"b1","started":"noon"`, `"build":"b2","started":"night"`, ""},
		{`"verdict":"invalid","state"`, `"verdict":"unknown","state"`, "verdict verdict"},
		{`"complete"`, `"killed"`, "verdict state"},
		{`"kind":"lost"`, `"kind":"stale"`, "anomalies anomalies"},
		{`"k0"`, `"k1"`, "anomalies anomalies"},
		{`[1,3]`, `[3,1]`, "anomalies anomalies"},
		{`"stale-read"`, `"dirty-read"`, "anomalies permitted kinds"},
		{`,"excused":["unavailable"]`, ``, "anomalies excused"},
		{`"excused"`, `"truncated":{"lost":2},"excused"`, "anomalies truncated.lost"},
		{`"ops":9`, `"ops":8`, "history ops"},
		{`"reads",`, ``, "claims checked"},
		{`"digests"`, `"digests","digests"`, "claims unchecked"},
		{`--rate 5`, `--rate 6`, "claims advice"},
		{`"advice"`, `"finds":["x"],"advice"`, "claims finds"},
		{`"excused"`, `"unproven":"cut short","excused"`, "claims unproven"},
		{`"verdict":"valid"`, `"verdict":"vacuous"`, "claims parts.verdict"},
		{`[4,5]`, `[4,6]`, "details permitted"},
		{`992`, `993`, "details anomalies.facts.missing"},
		{`,"seed":3`, ``, "details manifest.seed"},
		{`1}},{"checker":"panics","verdict":"valid","stats":{"n":2`, `2}},{"checker":"panics","verdict":"valid","stats":{"n":1`, "details parts.stats.n"},
		{`7 is gone`, `7 is lost`, "wording anomalies.why"},
		{`n1 lost 7`, `n1 dropped 7`, "wording explanation"},
		{`"reads","writes"`, `"writes","reads"`, "wording checked"},
		{`"advice"`, `"reasons":["x"],"advice"`, "wording reasons"},
	} {
		if !strings.Contains(outcome, test.old) {
			t.Fatalf("the outcome lacks %s", test.old)
		}
		changed := strings.ReplaceAll(strings.Replace(outcome, test.old, test.new, 1), "T1", "T2")
		got := ""
		if d := differences(result{Output: outcome, History: "h", RunID: "T1"}, result{Output: changed, History: "h", RunID: "T2"}); len(d) > 0 {
			got = d[0].rank.String() + " " + d[0].path
		}
		if got != test.want {
			t.Errorf("%s instead of %s: %q, want %q", test.new, test.old, got, test.want)
		}
	}
}

// fakeTorture answers as torture does, and logs its cases. Its result depends on the input files, and
// its check rewrites the result of a run. A test replaces PLANTED by commands that make a difference.
const fakeTorture = `#!/bin/sh
case $1 in
targets) echo '[{"name":"raft","bugs":[{"name":"local-reads"}]}]'; exit;;
findings) echo '[{"system":"etcd","name":"stale","flags":{"reads":"any"},"control":{"reads":"leader"}}]'; exit;;
esac
echo "$*" >>LOG
verdict=valid code=0 why=fine history="$*"
input=$(cat *.jsonl run/* 2>/dev/null | tr -d '"\n')
PLANTED
case $1 in
run) mkdir -p runs/t$$t; echo "$history" >runs/t$$t/history.jsonl; dir=runs/t$$t;;
check) [ ! -d run ] || echo rewritten >run/result.json;;
esac
echo "{\"run\":\"$dir\",\"verdict\":\"$verdict\",\"why\":\"$why\",\"input\":\"$input\"}"
exit $code
`

// A fixture is a repository with one file of each kind, and a further store.
type fixture struct {
	*testing.T
	options
	dir string
}

func newFixture(t *testing.T) *fixture {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	t.Chdir(dir)
	f := &fixture{t, options{root: "repo", stores: []string{"kept"}, cache: "cache", seeds: 2, bugSeeds: 1, only: regexp.MustCompile(""), workers: 1}, dir}
	f.write("repo/histories/golden/late.jsonl", `{"checker":"answers","opts":{"nodes":["n1"]}}`+"\n{}\n")
	f.write("repo/cli/testdata/old/run.json", "released")
	f.write("repo/cli/testdata/old/result.json", "original")
	f.write("repo/internal/blackbox/shipped/etcd/testdata/stale.jsonl.zst", "finding")
	f.write("repo/internal/blackbox/shipped/etcd/testdata/stale-control.jsonl.zst", "control")
	f.write("kept/a/b/run.json", "kept")
	f.base, f.next = "base", "next"
	f.plant(f.base, "")
	return f
}

func (f *fixture) write(path, content string) {
	if err := writeAtomically(path, []byte(content), 0o755); err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) read(path string) string {
	content, err := os.ReadFile(path)
	if err != nil {
		f.Fatal(err)
	}
	return string(content)
}

// plant writes a fake torture, which logs to the file PROGRAM.log.
func (f *fixture) plant(program, commands string) {
	f.write(program, strings.NewReplacer("PLANTED", commands, "LOG", quote(filepath.Join(f.dir, program+".log"))).Replace(fakeTorture))
}

// want compares the builds, and requires that the output has the given texts in this order.
func (f *fixture) want(same bool, texts ...string) string {
	f.Helper()
	var out strings.Builder
	if got, err := compare(f.Context(), f.options, &out, io.Discard); err != nil || got != same {
		f.Fatalf("same: %t, %v; want %t\n%s", got, err, same, &out)
	}
	rest := out.String()
	for _, text := range texts {
		var found bool
		if _, rest, found = strings.Cut(rest, text); !found {
			f.Fatalf("the output lacks %q, or has it too early:\n%s", text, &out)
		}
	}
	return out.String()
}

func TestPlantedDifferences(t *testing.T) {
	short.Skip(t, "comparisons of many runs")
	const invalid = ") verdict=invalid code=1;; esac"
	for _, test := range []struct {
		name, planted string
		same          bool
		want          []string
	}{
		{"none", "", true, []string{"8 cases: 8 the same\n"}},
		{"wording", "why=good", true, []string{"0 the same, 8 differ in wording"}},
		{"golden", `case $* in *'--compact --checker answers --option nodes=["n1"]'` + invalid, false, []string{"VERDICT: golden/late", "- verdict: valid", "+ verdict: invalid", "7 the same"}},
		{"released", "case $input in *released" + invalid, false, []string{"VERDICT: stored/repo/cli/testdata/old", "7 the same"}},
		{"kept", "case $input in kept" + invalid, false, []string{"VERDICT: stored/kept/a/b", "7 the same"}},
		{"control", "case $input in control*reads:leader*" + invalid, false, []string{"VERDICT: finding/etcd/stale-control", "7 the same"}},
		{"crash", "[ $1 = check ] || { echo broken >&2; exit 2; }", false, []string{"VERDICT: seed/raft/0", "+ exit: 2", "+ stderr: broken", "5 the same"}},
		{"ranked", "case $* in *'--seed 1'*) history=other;; *local-reads*" + invalid, false, []string{
			"VERDICT: bug/raft/local-reads/0", "HISTORY: seed/raft/1", "torture run raft --world sim --swarm --seed 1", "6 the same, 1 differ in verdict, 1 differ in history",
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			f := newFixture(t)
			f.plant(f.next, test.planted)
			if out := f.want(test.same, test.want...); strings.Contains(out, "WORDING") {
				t.Errorf("wording is printed without -all:\n%s", out)
			}
		})
	}
}

// Each printed command gives the new build the inputs of its case. Neither it nor the comparison changes a stored run.
func TestRepeat(t *testing.T) {
	f := newFixture(t)
	t.Setenv("TMPDIR", t.TempDir())
	f.plant(f.next, `why="saw $input"`)
	f.all = true
	cases := regexp.MustCompile(`\+ why: (.*)\n  repeat: (.*)`).FindAllStringSubmatch(f.want(true), -1)
	if len(cases) != 8 {
		t.Fatalf("%d commands, want 8", len(cases))
	}
	for _, c := range cases {
		if out, err := output(t.Context(), "", "sh", "-c", c[2]); err != nil || !strings.Contains(string(out), `"`+c[1]+`"`) {
			t.Errorf("%s: %s, %v; want %q", c[2], out, err, c[1])
		}
	}
	if got := f.read("repo/cli/testdata/old/result.json"); got != "original" {
		t.Errorf("the stored result is now %q", got)
	}
}

// A build runs a case again only if its input has changed, or if it gave no verdict.
func TestCache(t *testing.T) {
	f := newFixture(t)
	executed := func(base, next int) {
		t.Helper()
		if b, n := strings.Count(f.read("base.log"), "\n"), strings.Count(f.read("next.log"), "\n"); b != base || n != next {
			t.Fatalf("the builds have run %d and %d cases, want %d and %d", b, n, base, next)
		}
	}
	f.plant(f.next, "")
	f.want(true)
	f.want(true)
	executed(8, 8)
	f.write("kept/a/b/run.json", "edited")
	f.want(true)
	executed(9, 9)
	f.plant(f.next, "[ $1 = check ] || exit 255")
	f.want(false)
	executed(9, 17)
	f.want(false)
	executed(9, 20)
}

// A mistake in the arguments must not look like two builds that agree.
func TestMistakes(t *testing.T) {
	for want, mistake := range map[string]func(*fixture){
		"no case":          func(f *fixture) { f.only = regexp.MustCompile("nothing") },
		"no stored runs":   func(f *fixture) { f.stores = []string{"repo/histories"} },
		"has no histories": func(f *fixture) { f.root = "kept" },
		"nor a revision":   func(f *fixture) { f.base = "nowhere" },
		"want 1":           func(f *fixture) { f.plant(f.next, "echo {}; exit 0") },
	} {
		t.Run(want, func(t *testing.T) {
			f := newFixture(t)
			f.plant(f.next, "")
			mistake(f)
			if _, err := compare(t.Context(), f.options, io.Discard, io.Discard); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("error %v, want %q", err, want)
			}
		})
	}
}

// A revision is built from its commit, and the working tree with its uncommitted changes.
func TestBuilds(t *testing.T) {
	short.Skip(t, "three builds")
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}
	f := newFixture(t)
	f.write("repo/go.mod", "module fake\n")
	f.write("repo/cmd/torture/main.go", "package main\nfunc main() {}\n")
	const commit = "git init && git add . && git -c user.name=t -c user.email=t@example.com -c commit.gpgsign=false commit -m first"
	if _, err := output(t.Context(), f.root, "sh", "-c", commit); err != nil {
		t.Fatal(err)
	}
	built := func(source string) build {
		b, err := newBuild(t.Context(), source, f.root, f.cache)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	unchanged := built("")
	f.write("repo/cmd/torture/main.go", "package main\nfunc main() { println() }\n")
	if head, changed := built("HEAD"), built(""); head != unchanged || changed == unchanged {
		t.Errorf("HEAD is %v, and the working tree %v before a change and %v after it", head, unchanged, changed)
	}
}
