package tracker

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/report/story"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// filled returns a report that has text in each place that a system under test or its files can fill. Each list has n elements.
func filled(t *testing.T, text string, n int, secrets ...string) Report {
	dir, many := t.TempDir(), slices.Repeat([]string{text}, n)
	node := system.Node{Name: "n1", Role: "db", Image: system.Image{Platform: text}}
	if err := realsystem.Save(store.Dir(dir), &system.System{Nodes: []system.Node{node}, Secrets: secrets}); err != nil {
		t.Fatal(err)
	}
	var h histories.Builder
	if err := h.Add(histories.Op{Type: histories.Invoke, F: text, Node: text}); err != nil {
		t.Fatal(err)
	}
	var facts fact.Builder
	facts.Add(fact.Crash.Is(text))
	facts.Add(fact.Quotes.Is(slices.Repeat([]fact.Quote{{Node: text, Text: text}}, n)))
	return Report{
		Find: Find{Frequency: many, Command: text}, Dir: dir, Replay: "torture replay " + text, History: h.History(),
		Manifest: store.Manifest{Target: text, System: true, Services: []string{text}, Settings: map[string]string{"A": text}},
		Anomaly:  checker.Anomaly{Kind: text, Log: many, Facts: facts.Map}, Others: many, Schedule: many, Models: many,
		Story: slices.Repeat([]story.Sentence{{Text: text, Steps: []story.Step{{Time: text, Text: text}}}}, n),
		Calls: slices.Repeat([]Call{{Span: histories.Span{End: histories.Never}, Text: text}}, n),
	}
}

// prose returns the lines of markdown without code blocks and code spans, as CommonMark delimits them.
func prose(t *testing.T, markdown string) (lines []string) {
	fence := ""
	for line := range strings.Lines(markdown) {
		line = strings.TrimSuffix(line, "\n")
		opening := regexp.MustCompile("^ {0,3}(`{3,})[^`]*$").FindStringSubmatch(line)
		switch {
		case fence == "" && opening != nil:
			fence = opening[1]
		case fence == "":
			lines = append(lines, withoutSpans(line))
		case opening != nil && len(opening[1]) >= len(fence) && strings.Trim(line, "` ") == "":
			fence = ""
		}
	}
	if fence != "" {
		t.Error("a code block does not end")
	}
	return lines
}

func withoutSpans(line string) string {
	runs := backquotes.FindAllStringIndex(line, -1)
	for i, run := range runs {
		if j := slices.IndexFunc(runs[i+1:], func(other []int) bool { return other[1]-other[0] == run[1]-run[0] }); j >= 0 {
			return line[:run[0]] + withoutSpans(line[runs[i+1+j][1]:])
		}
	}
	return line
}

func TestTextOfTheSystemIsInert(t *testing.T) {
	for _, hostile := range []string{
		"</details><script>alert(1)</script> <img src=x>", "``` x", "`a ``b`` `", "\n```\n# heading\n````\n@octocat", "\x1b[31m \u202e\r[a](b) ![c](d)",
		"@octocat fixes #12, (*see*) “_this_” https://example.com www.example.com &lt; $x$ ~~y~~ a|b \\",
	} {
		var s Summary
		report := filled(t, hostile, 2).Markdown()
		s.Add(hostile, []string{hostile}, func() string { return report })
		ours := regexp.MustCompile(`^#+ |^<details><summary>` + regexp.QuoteMeta(Label) + `</summary>$|^</details>$`)
		for _, text := range []string{report, s.String(), WithoutRun(Find{Command: hostile}, hostile, hostile)} {
			for _, line := range prose(t, text) {
				if bad := regexp.MustCompile("[<>`*$@#&~|\\[\\]\\\\]|\\b_|://|www\\.").FindString(ours.ReplaceAllString(line, "")); bad != "" {
					t.Errorf("%q acts as markup in %q", bad, line)
				}
			}
			if strings.ContainsAny(text, "\x1b\r\u202e") {
				t.Errorf("control characters in %q", text)
			}
		}
		if n := len(regexp.MustCompile(`(?m)^#`).FindAllString(strings.Join(prose(t, report), "\n"), -1)); n != 9 {
			t.Errorf("%d headings, want a title and eight sections:\n%s", n, report)
		}
	}
}

func TestPlainWordsStayAsTheyAre(t *testing.T) {
	for line, want := range map[string]string{
		"SIGSEGV in txn_limbo_ack, at 3.2s (n1): redis 5:7.0.15-1": "SIGSEGV in txn_limbo_ack, at 3.2s (n1): redis 5:7.0.15-1",
		"read “[1,2]”, in __init__.":                               "read “`[1,2]`”, in `__init__`.",
		"logged “[a b] c”, and “d e”":                              "logged “`[a b] c`”, and “d e”",
		"%1 {+a+} {-b-} :100: 5% at 12:30:45":                      "`%1` `{+a+}` `{-b-}` `:100`: 5% at 12:30:45",
		"- 1. a":                                                   "`-` 1. a",
	} {
		if got := inert(line); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestSecretsAreMasked(t *testing.T) {
	const password = "correctHorse7battery"
	for _, padding := range []int{0, nameMax - 10, titleMax - 10, lineMax - 10, sentenceMax - 10} { // a cut must leave no part
		if text := filled(t, strings.Repeat("x", padding)+" "+password, 2, password).Markdown(); strings.Contains(text, "correct") || !strings.Contains(text, "***") {
			t.Errorf("after %d bytes:\n%s", padding, text)
		}
	}
}

func TestCommandsHaveNoSecretsAndNoOutputPaths(t *testing.T) {
	r := filled(t, "x", 1)
	r.Command, r.Manifest.Seed = "", 7
	r.Manifest.Args = []string{"run", "--store", "/home/me/runs", "--image", "db", "--junit=out.xml", "--env", "DB_PASSWORD=abc"}
	for _, r.Dir = range []string{r.Dir, t.TempDir()} { // the second has no declaration
		_, got, _ := strings.Cut(r.Markdown(), "torture run ")
		if want := "--image db --env DB_PASSWORD=*** --seed 7\n```\n"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSizesAreBounded(t *testing.T) {
	for _, text := range []string{strings.Repeat("` ", 5000), strings.Repeat("`", 5000), strings.Repeat("\x00", 5000), "x"} {
		report := filled(t, text, 100).Markdown()
		if prose(t, report); len(report) > SizeMax || !strings.Contains(report, "## How to repeat it") {
			t.Errorf("the report has %d bytes, and ends with %.200q", len(report), report[strings.LastIndex(report, "\n## "):])
		}
		var s Summary
		made := 0
		for range 500 {
			s.Add("find", nil, func() string { made++; return report })
		}
		if got := s.String(); len(got) > summaryMax+sectionMax || !strings.Contains(got, fmt.Sprintf("no room for %d more", 500-made)) {
			t.Errorf("the summary has %d bytes, and %d reports", len(got), made)
		}
	}
}

func TestVersions(t *testing.T) {
	redis := system.Image{Recipe: &system.Recipe{Suite: "bookworm", Packages: []string{"redis-server"}}, Packages: "redis-server 5:7.0.15-1", ID: "sha256:0123456789abcdef"}
	declared := system.System{Nodes: []system.Node{
		{Name: "n1", Role: "web", Image: system.Image{Ref: "shop:1"}, Env: []string{"KEY=unnoticed"}},
		{Name: "n2", Role: "broker", Image: redis}, {Name: "n3", Role: "broker", Image: redis}, {Name: "n4", Role: "store", Image: redis},
		{Name: "n5", Role: "etcd", Image: system.Image{Recipe: &system.Recipe{Module: "go.etcd.io/etcd/server/v3", Version: "v3.5.0"}}},
	}}
	want := []string{
		"n1 (web): image shop:1",
		"n2, n3 (broker), n4 (store): Debian bookworm with redis-server 5:7.0.15-1; image ID 0123456789ab",
		"n5 (etcd): a build of the Go module go.etcd.io/etcd/server/v3 v3.5.0",
		"torture: abc",
	}
	if got := versions(store.Manifest{Revision: "abc"}, declared); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEachKindOfFaultHasANoun(t *testing.T) {
	for _, kind := range slices.Concat(nemesis.Kinds, nemesis.RealKinds) {
		if faultkind.Of(kind).Noun == "" {
			t.Errorf("the table of package faultkind lacks a noun for %s: %s", kind, faultkind.Of(kind).Help)
		}
	}
}

func TestTitle(t *testing.T) {
	// Each step is a crash of n1 with its restart. A step with a plus sign leaves n1 to the next one while it starts.
	for _, c := range []struct{ steps, want string }{
		{"power kill power up", "# kv: crash (bad chunk) after a kill and a power loss"},
		{"stop power kill", "# kv: a node fails to start (bad chunk) after a kill"},
		{"stop power kill+ power", "# kv: a node fails to start (bad chunk) after a kill and a power loss during the restart"},
		{"power up missed", "# kv: crash (bad chunk) after a power loss"},
	} {
		var lines []string
		add := func(process, kind, f, value string, args ...any) {
			lines = append(lines, fmt.Sprintf(`{"process":%q,"type":%q,"f":%q,"value":%s}`, process, kind, f, fmt.Sprintf(value, args...)))
		}
		steps := strings.Fields(c.steps)
		for i, step := range steps {
			kind, leaves := strings.CutSuffix(step, "+")
			switch step {
			case "up":
				continue
			case "missed":
				add("nemesis/kill", "invoke", "inject", `{"id":"m","kind":"kill","targets":["n1"],"params":{"trigger":{"on":"disk"}}}`)
				continue
			}
			process := "nemesis/" + kind
			add(process, "invoke", "inject", `{"id":"f%d","kind":%q,"targets":["n1"]}`, i, kind)
			add("n1", "info", "crash", `{"kind":%q}`, kind)
			add(process, "ok", "inject", `{"verified":true}`)
			add(process, "invoke", "cure", `{"id":"f%d","kind":%q}`, i, kind)
			add("n1", "info", "restart", `{}`)
			if leaves {
				add(process, "ok", "cure", `{"verified":true,"holders":["f%d"]}`, i+1)
			} else if i+1 < len(steps) {
				add(process, "ok", "cure", `{"verified":true}`)
			}
		}
		add("n1", "info", "crash", `{"kind":"exit 1"}`)
		h, _, err := store.Read(strings.NewReader(strings.Join(lines, "\n")+"\n"), "history.jsonl", histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		var facts fact.Builder
		facts.Add(fact.Crash.Is("bad chunk"))
		r := Report{Manifest: store.Manifest{Target: "kv"}, History: h, Anomaly: checker.Anomaly{Kind: "unplanned-crash", Ops: []int{h.Len() - 1}, Facts: facts.Map}}
		if got, _, _ := strings.Cut(r.Markdown(), "\n"); got != c.want {
			t.Errorf("%s: got %q, want %q", c.steps, got, c.want)
		}
	}
}
