package examples

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// scripted stands in for torture. Each run takes the next word of $FINDING or $CONTROL, which is
// a verdict or a kind of anomaly. In the case redis/lock, only the finding has APPENDFSYNC.
const scripted = `#!/bin/sh
if [ -n "$APPENDFSYNC" ]; then count=$0.finding; set -- $FINDING; else count=$0.control; set -- $CONTROL; fi
echo >>"$count"
shift $(($(wc -l <"$count") - 1))
case $1 in
valid) echo '{"verdict":"valid","run":"r","result":{}}' ;;
vacuous) echo '{"verdict":"vacuous","run":"r","result":{"anomalies":[{"kind":"token-reused"}]}}'; exit 3 ;;
error | "") exit 255 ;;
*) echo '{"verdict":"invalid","run":"r","result":{"anomalies":[{"kind":"'$1'"}]}}'; exit 1 ;;
esac
`

func TestCheckJudgesKindsAndFrequencies(t *testing.T) {
	// The wrapper of a version manager would take most of this test's time.
	python, err := exec.Command("python3", "-c", "import sys; print(sys.executable, end='')").Output()
	if err != nil {
		t.Skip("check needs python3:", err)
	}
	t.Setenv("PATH", filepath.Dir(string(python))+string(filepath.ListSeparator)+os.Getenv("PATH"))
	for _, c := range []struct {
		name, flags, finding, control string
		code                          int
		want                          string // in the output, with single spaces
	}{
		{"late finding", "", "valid token-reused", "valid", 0, "ok redis/lock finding 1 of 2 ok redis/lock control 1 of 1"},
		{"other anomalies", "", "crash vacuous not-token-reused", "valid", 1, "FAILED redis/lock finding 0 of 3"},
		{"vacuous control", "", "token-reused", "vacuous valid", 0, "ok redis/lock control 1 of 2"},
		{"invalid control", "", "token-reused", "crash valid", 1, "FAILED redis/lock control 0 of 1"},
		{"error", "", "error token-reused", "valid", 1, "FAILED redis/lock finding 0 of 1"},
		{"frequency", "-n 2", "token-reused token-reused", "valid crash", 1, "ok redis/lock finding 2 of 2 FAILED redis/lock control 1 of 2"},
		{"no runs", "-n 0", "", "", 2, "-n 0: want a positive number"},
	} {
		t.Run(c.name, func(t *testing.T) {
			torture := filepath.Join(t.TempDir(), "torture")
			if err := os.WriteFile(torture, []byte(scripted), 0o755); err != nil {
				t.Fatal(err)
			}
			check := exec.Command("./check", append(strings.Fields(c.flags), torture, "redis/lock")...)
			check.Env = append(os.Environ(), "FINDING="+c.finding, "CONTROL="+c.control)
			out, err := check.CombinedOutput()
			if check.ProcessState.ExitCode() != c.code || !strings.Contains(strings.Join(strings.Fields(string(out)), " "), c.want) {
				t.Errorf("check ended with %v: want the exit code %d and %q in\n%s", err, c.code, c.want, out)
			}
		})
	}
}

// The page's table has each finding of the script with its kinds of anomalies, and no other.
func TestPageListsTheFindings(t *testing.T) {
	page := read(t, "../docs/reference/examples.md")
	listed := map[string]string{}
	for _, row := range regexp.MustCompile("(?m)^\\|[^|]*\\| `([\\w-]+/[\\w-]+)` \\|[^|]*\\|([^|]*)\\|").FindAllStringSubmatch(page, -1) {
		listed[row[1]] = strings.NewReplacer("`", "", ", ", "|", " or ", "|", " ", "").Replace(row[2])
	}
	var system string
	for line := range strings.Lines(read(t, "check")) {
		if name, ok := strings.CutPrefix(line, "check_"); ok {
			system = strings.ReplaceAll(strings.TrimSuffix(name, "() {\n"), "_", "-")
		}
		if words := strings.Fields(line); len(words) > 2 && words[0] == "finding" {
			name, kinds := system+"/"+words[1], strings.Trim(words[2], "'")
			if listed[name] != kinds {
				t.Errorf("check wants %q of %s, but the table of docs/reference/examples.md has %q", kinds, name, listed[name])
			}
			delete(listed, name)
		}
	}
	for name := range listed {
		t.Errorf("docs/reference/examples.md lists the finding %s, which check lacks", name)
	}
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
