//go:build unix

package commandtest

import (
	"encoding/xml"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/cli/internal/output"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// junitFile has the parts of a JUnit file that CI systems read.
type junitFile struct {
	Tests    int `xml:"tests,attr"`
	Failures int `xml:"failures,attr"`
	Errors   int `xml:"errors,attr"`
	Suite    struct {
		Skipped int `xml:"skipped,attr"`
		Cases   []struct {
			Class   string       `xml:"classname,attr"`
			Name    string       `xml:"name,attr"`
			Failure *junitRemark `xml:"failure"`
			Error   *junitRemark `xml:"error"`
			Skipped *junitRemark `xml:"skipped"`
		} `xml:"testcase"`
		Output string `xml:"system-out"`
	} `xml:"testsuite"`
}

type junitRemark struct {
	Type    string `xml:"type,attr"`
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

// junit reads a JUnit file. cases has the name of each test case, followed by its
// result unless it passed.
func junit(t *testing.T, path string) (f junitFile, cases []string) {
	t.Helper()
	if err := xml.Unmarshal([]byte(clitest.Read(t, path)), &f); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	failures, faults, skipped := 0, 0, 0
	for _, c := range f.Suite.Cases {
		s := c.Class + "/" + c.Name
		for _, r := range []struct {
			remark *junitRemark
			name   string
			n      *int
		}{{c.Failure, "failure", &failures}, {c.Error, "error", &faults}, {c.Skipped, "skipped", &skipped}} {
			if r.remark != nil {
				s += " " + r.name + " " + r.remark.Type
				*r.n++
				if r.remark.Message == "" {
					t.Errorf("%s: %s does not say why", path, s)
				}
			}
		}
		cases = append(cases, s)
	}
	if f.Tests != len(cases) || f.Failures != failures || f.Errors != faults || f.Suite.Skipped != skipped {
		t.Errorf("%s: its counts are wrong: %+v", path, f)
	}
	return f, cases
}

// A hunt reports the same test cases for any seeds and any result.
func TestJobFilesOfHunts(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	promises := []string{"broadcast", "panics", "contract", "recovery", "storm", "availability", "stats"}
	for _, test := range []struct {
		name, args string
		code       int
		class      string
		verdict    string // of the case verdict
		others     string // of the cases that no promise below has
		broken     map[string]string
		words      []string
	}{
		{"green", "--nemesis none --time-limit 5s --seeds 2 --first 9", clitest.ExitValid, "total.broadcast", "", "", nil, []string{"2 seeds: 2 valid"}},
		{
			"red", "--bug local-first --time-limit 5s --seeds 2 --first 3 --keep-going --no-shrink", clitest.ExitInvalid, "total.broadcast[bug=local-first]", "", " skipped unproven",
			map[string]string{"broadcast": " failure total-order"}, []string{"seed 3\n", "seed 4\n", "repeat: torture run total --bug local-first --time-limit 5s --world sim --swarm --seed 3\n", "run: "},
		},
		{"vacuous", "--nemesis kill --time-limit 1s --seeds 1", clitest.ExitVacuous, "total.broadcast", " error vacuous", " skipped unproven", nil, []string{"operations succeeded"}},
		{"failed", "--seeds 1 --seed-limit 1ns", clitest.ExitFailed, "total.broadcast", " error failed", " skipped unproven", nil, []string{"--seed-limit"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			file, summary := filepath.Join(dir, "new", "junit.xml"), filepath.Join(dir, "summary.md")
			args := append([]string{"hunt", "total", "--workers", "1", "--store", filepath.Join(dir, "runs"), "--junit", file, "--summary", summary}, strings.Fields(test.args)...)
			clitest.Run(t, args...).Want(t, test.code)
			_, got := junit(t, file)
			var want []string
			for _, p := range promises {
				status, ok := test.broken[p]
				if !ok {
					status = test.others
				}
				want = append(want, test.class+"/"+p+status)
			}
			if want = append(want, test.class+"/verdict"+test.verdict); !slices.Equal(got, want) {
				t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
			for _, w := range test.words {
				if text := clitest.Read(t, file); !strings.Contains(text, w) {
					t.Errorf("the file does not say %q:\n%s", w, text)
				}
			}
			verdict := map[int]string{clitest.ExitValid: "VALID", clitest.ExitInvalid: "INVALID", clitest.ExitVacuous: "VACUOUS", clitest.ExitFailed: "FAILED"}[test.code]
			if s := clitest.Read(t, summary); !strings.HasPrefix(s, "### "+verdict+": torture hunt total\n") {
				t.Errorf("the summary is\n%s", s)
			} else if again := " --world sim --swarm --seed "; strings.Contains(s, again) != (test.code != clitest.ExitValid) {
				t.Errorf("want the command that does a seed again unless all are valid, in\n%s", s)
			}
		})
	}
}

// During a hunt its JUnit file reports that there is no result yet. This file
// remains if the job is killed. An interrupted hunt replaces it.
func TestJobFilesOfInterruptedHunt(t *testing.T) {
	short.Skip(t, "commands that are ended from outside")
	file := filepath.Join(t.TempDir(), "junit.xml")
	p := clitest.Start(t, clitest.Self(t), nil, "hunt", "raft", "--time-limit", "10h", "--seeds", "1000", "--workers", "1", "--store", t.TempDir(), "--junit", file)
	clitest.WorkerOf(t, clitest.Child(t, p.Process.Pid))
	if _, got := junit(t, file); !slices.Equal(got, []string{"raft.register/verdict error failed"}) {
		t.Errorf("while it hunts, the file has %q", got)
	}
	if err := p.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	p.Wait(t).Want(t, clitest.ExitUnknown)
	f, got := junit(t, file)
	if len(got) < 5 || got[len(got)-1] != "raft.register/verdict error unknown" || f.Suite.Skipped != len(got)-1 {
		t.Errorf("got %q", got)
	}
	if left, err := os.ReadDir(filepath.Dir(file)); err != nil || len(left) != 1 {
		t.Errorf("beside the file there are %v, %v", left, err)
	}
}

// The command in a run's files repeats the run, although the user gave no seed.
func TestJobFilesRepeatARun(t *testing.T) {
	file, first, second := filepath.Join(t.TempDir(), "junit.xml"), t.TempDir(), t.TempDir()
	d := clitest.Run(t, "run", "total", "--world", "sim", "--bug", "local-first", "--time-limit", "5s", "--store", first, "--junit="+file)
	d.Want(t, clitest.ExitInvalid)
	f, _ := junit(t, file)
	text := f.Suite.Cases[0].Failure.Text
	_, command, ok := strings.Cut(text, "repeat: torture run ")
	if !ok || !strings.Contains(command, "--seed "+strconv.Itoa(clitest.Seed)) || !strings.Contains(text, "run: "+clitest.OnlyRun(t, first)+"\n") {
		t.Fatalf("no command with the seed, or no directory:\n%s", text)
	}
	command, _, _ = strings.Cut(command, "\n")
	clitest.Run(t, append([]string{"run"}, strings.Fields(strings.Replace(command, first, second, 1))...)...).Want(t, clitest.ExitInvalid)
	a, errA := store.Open(clitest.OnlyRun(t, first))
	b, errB := store.Open(clitest.OnlyRun(t, second))
	if errA != nil || errB != nil || a.History.Len() != b.History.Len() {
		t.Errorf("torture run %s is another run: %v, %v", command, errA, errB)
	}
}

const twoReads = `{"process":0,"type":"invoke","f":"write","value":1}
{"process":0,"type":"ok","f":"write","value":1}
{"process":0,"type":"invoke","f":"read"}
{"process":0,"type":"ok","f":"read","value":"]]>\u0000<b>|"}
`

// For a file, check reports one test case for its checker. For a run's directory it
// reports those of the run.
func TestJobFilesOfCheck(t *testing.T) {
	dir := t.TempDir()
	file, summary := filepath.Join(dir, "junit.xml"), filepath.Join(dir, "summary.md")
	history := clitest.Write(t, "h.jsonl", twoReads)
	t.Chdir(dir) // the store is there
	clitest.Run(t, "check", history, "--checker", "linearizable", "--junit", file, "--summary", summary).Want(t, clitest.ExitInvalid)
	f, got := junit(t, file)
	if want := []string{"check/linearizable failure unexpected", "check/verdict"}; !slices.Equal(got, want) {
		t.Fatalf("got %q, want %q", got, want)
	}
	if want := "repeat: torture check " + history + " --checker linearizable\n"; !strings.Contains(f.Suite.Cases[0].Failure.Text, want) {
		t.Errorf("got %s, want %s", f.Suite.Cases[0].Failure.Text, want)
	}
	runs := t.TempDir()
	clitest.Run(t, "run", "total", "--world", "sim", "--seed", "1", "--nemesis", "none", "--time-limit", "3s", "--store", runs).Want(t, clitest.ExitValid)
	clitest.Run(t, "check", clitest.OnlyRun(t, runs), "--junit", file).Want(t, clitest.ExitValid)
	if _, got := junit(t, file); !slices.Contains(got, "total.broadcast/broadcast") || !slices.Contains(got, "total.broadcast/logs") {
		t.Errorf("got %q", got)
	}
	// An error of the user's is in the file too.
	clitest.Run(t, "check", history, "--checker", "nope", "--junit", file).Want(t, clitest.ExitUsage)
	if _, got := junit(t, file); !slices.Equal(got, []string{"check/verdict error failed"}) {
		t.Errorf("got %q", got)
	}
}

// A selftest without a planted bug is vacuous.
func TestJobFilesOfSelftest(t *testing.T) {
	file := filepath.Join(t.TempDir(), "junit.xml")
	clitest.Run(t, "selftest", "total", "--within", "1", "--junit", file).Want(t, clitest.ExitVacuous)
	if _, got := junit(t, file); !slices.Equal(got, []string{"selftest/verdict error vacuous"}) {
		t.Errorf("got %q", got)
	}
}

// If a file cannot be written, the command fails before its work.
func TestJobFilesUnwritable(t *testing.T) {
	dir, blocked := t.TempDir(), filepath.Join(clitest.Write(t, "file", ""), "x")
	for _, test := range []struct {
		args string
		code int
		want string
	}{
		{"--junit " + blocked, clitest.ExitFailed, "torture failed: --junit: write " + blocked},
		{"--summary " + blocked, clitest.ExitFailed, "torture failed: --summary: write " + blocked},
		{"--junit " + dir, clitest.ExitUsage, "--junit " + dir + ": this is a folder"},
		{"--summary " + dir, clitest.ExitUsage, "--summary " + dir + ": this is a folder"},
		{"--junit " + dir + "/x --summary " + dir + "/./x", clitest.ExitUsage, "Name two files"},
	} {
		runs := filepath.Join(dir, "runs")
		d := clitest.Run(t, append([]string{"run", "total", "--world", "sim", "--store", runs}, strings.Fields(test.args)...)...)
		d.Want(t, test.code, test.want)
		if clitest.Exists(runs) || d.Stdout != "" {
			t.Errorf("%s: the run has begun:\n%s", test.args, d)
		}
	}
}

// If the disk is full at the end, the command fails. The file from the start remains
// whole, and reports that there is no result.
func TestJobFilesOnFullDisk(t *testing.T) {
	short.Skip(t, "scarce disks")
	file := filepath.Join(t.TempDir(), "junit.xml")
	p := clitest.Start(t, clitest.Self(t), []string{clitest.EnvFileSize + "=1000"}, "hunt", "total", "--nemesis", "none", "--time-limit", "3s", "--seeds", "1", "--store", t.TempDir(), "--junit", file)
	p.Wait(t).Want(t, clitest.ExitFailed, "1 seed: 1 valid", "torture failed: --junit: write "+file+": file too large")
	if _, got := junit(t, file); !slices.Equal(got, []string{"total.broadcast/verdict error failed"}) {
		t.Errorf("got %q", got)
	}
}

// A summary is appended to the file in which GitHub collects summaries. An earlier
// summary in any other file is replaced.
func TestSummaryFiles(t *testing.T) {
	history := clitest.Write(t, "h.jsonl", twoReads)
	check := func(summary string) {
		t.Helper()
		clitest.Run(t, "check", history, "--checker", "linearizable", "--store", t.TempDir(), "--summary", summary).Want(t, clitest.ExitInvalid)
	}
	collected := clitest.Write(t, "collected.md", "| of another |\n")
	t.Setenv(output.EnvSummary, collected)
	link := filepath.Join(t.TempDir(), "link.md")
	if err := os.Symlink(collected, link); err != nil {
		t.Fatal(err)
	}
	check(collected)
	check(link)
	if s := clitest.Read(t, collected); !strings.HasPrefix(s, "| of another |\n\n### INVALID") || strings.Count(s, "\n\n### INVALID: torture check\n") != 2 {
		t.Errorf("got\n%s", s)
	}
	own := clitest.Write(t, "own.md", "")
	check(own)
	check(own)
	if s := clitest.Read(t, own); !strings.HasPrefix(s, "### INVALID") || strings.Count(s, "### ") != 1 {
		t.Errorf("got\n%s", s)
	}
	check("") // as where the variable is not set
}
