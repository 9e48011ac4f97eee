package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/cli/internal/output"
	"github.com/torture-harness/torture/targets/all"
)

// workflow has the parts of a GitHub Actions workflow that the tests need.
type workflow struct {
	On   map[string]any `yaml:"on"`
	Jobs map[string]struct {
		Strategy struct{ Matrix map[string]any }
		Steps    []struct {
			Uses string
			Run  string
			With map[string]string
		}
	}
}

// workflows returns the workflows of the project and the one in docs/reference/hunts.md, by file.
func workflows(t *testing.T) map[string]workflow {
	t.Helper()
	texts := map[string]string{}
	own, err := filepath.Glob("../.github/workflows/*.yml")
	if err != nil || len(own) < 2 {
		t.Fatalf("own workflows: %v, %v", own, err)
	}
	for _, path := range own {
		texts[path] = clitest.Read(t, path)
	}
	_, section, _ := strings.Cut(clitest.Read(t, "../docs/reference/hunts.md"), "\n### GitHub Actions\n")
	_, block, _ := strings.Cut(section, "```yaml\n")
	texts["docs/reference/hunts.md"], _, _ = strings.Cut(block, "```")
	parsed := map[string]workflow{}
	for path, text := range texts {
		var w workflow
		if err := yaml.Unmarshal([]byte(text), &w); err != nil || len(w.On) == 0 || len(w.Jobs) == 0 {
			t.Fatalf("%s is no workflow: %v, %+v", path, err, w)
		}
		parsed[path] = w
	}
	return parsed
}

// node24 maps actions to their first major version that uses Node 24. GitHub's
// runners no longer have older versions of Node.
var node24 = map[string]int{"actions/checkout": 5, "actions/setup-go": 6, "actions/upload-artifact": 6, "actions/download-artifact": 7, "actions/cache": 5}

// Workflows use actions that still run, and the newest patch of the Go version in go.mod.
func TestWorkflowsAreCurrent(t *testing.T) {
	mod, err := os.ReadFile("../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	minor := regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindSubmatch(mod)
	if minor == nil {
		t.Fatal("go.mod has no Go version")
	}
	for path, w := range workflows(t) {
		for name, job := range w.Jobs {
			for _, s := range job.Steps {
				if s.Uses == "" {
					continue
				}
				action, version, _ := strings.Cut(s.Uses, "@v")
				first, known := node24[action]
				major, err := strconv.Atoi(version)
				switch {
				case !known:
					t.Errorf("%s, job %s: %s: add to node24 the first major version whose action.yml says node24", path, name, action)
				case err != nil || major < first:
					t.Errorf("%s, job %s: %s: want v%d or later, which runs on Node 24", path, name, s.Uses, first)
				}
				if want := string(minor[1]) + ".x"; action == "actions/setup-go" && (s.With["go-version"] != want || s.With["go-version-file"] != "") {
					t.Errorf("%s, job %s: setup-go has %v: want go-version: %q alone, since go.mod names a patch release", path, name, s.With, want)
				}
			}
		}
	}
}

// expressions replaces GitHub's expressions in torture commands by possible values.
var expressions = strings.NewReplacer("${{ github.run_number }}", "17", "${{ matrix.target }}", "raft", "${{ matrix.hunt.target }}", "raft",
	"${{ matrix.hunt.flags }}", "--reads index", "${{ matrix.shard }}", "2", "${{ strategy.job-total }}", "4", "$name", "raft", `"`, "")

// The torture commands in workflows exist, with their flags. Workflows upload the
// stores of shards, and the result of their merge.
func TestWorkflowCommands(t *testing.T) {
	counter := mirrorTarget
	counter.Name = "counter"
	command := regexp.MustCompile(`\./torture ([^|;&)>\n]*)`)
	for path, w := range workflows(t) {
		hunts, merges := 0, 0
		for name, job := range w.Jobs {
			var uploaded []string
			for _, s := range job.Steps {
				uploaded = append(uploaded, strings.Fields(s.With["path"])...)
			}
			for _, s := range job.Steps { // the upload of a copy counts for its original
				if f := strings.Fields(s.Run); len(f) == 4 && f[1] == "share" && slices.Contains(uploaded, f[3]+"/") {
					uploaded = append(uploaded, f[2]+"/")
				}
			}
			for _, s := range job.Steps {
				for _, line := range command.FindAllStringSubmatch(s.Run, -1) {
					args := strings.Fields(expressions.Replace(line[1]))
					root := newRootCommand(&app{targets: append(all.Targets(), counter)})
					found, rest, err := root.Find(args)
					if err == nil {
						err = found.ParseFlags(rest)
					}
					if err == nil {
						err = found.ValidateArgs(found.Flags().Args())
					}
					if err != nil {
						t.Errorf("%s, job %s: torture %s: %v", path, name, strings.Join(args, " "), err)
						continue
					}
					value := func(flag string) string { return found.Flag(flag).Value.String() }
					switch args[0] {
					case "hunt":
						if hunts++; value("first") != "17000000" || value("shard") == "" || !slices.Contains(uploaded, value("store")+"/") {
							t.Errorf("%s, job %s: torture %s: want other seeds each night, a shard, and its store among the uploads %q", path, name, strings.Join(args, " "), uploaded)
						}
					case "merge":
						if merges++; value("summary") != "$"+output.EnvSummary || !slices.Contains(uploaded, value("junit")) {
							t.Errorf("%s, job %s: torture %s: want a summary, and its JUnit file among the uploads %q", path, name, strings.Join(args, " "), uploaded)
						}
					}
				}
			}
		}
		if (hunts == 0 || merges == 0) && !slices.Contains([]string{"ci.yml", "release.yml"}, filepath.Base(path)) {
			t.Errorf("%s lacks a hunt or its merge", path)
		}
	}
}
