package cli

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
)

// fieldCasesVar is the environment variable with the folders of the field cases, in the
// form of PATH. Field cases are histories and schedules as they occur in practice, with
// their correct exit codes.
const fieldCasesVar = "TORTURE_FIELD_CASES"

// fieldWords are texts that the output of a case must contain. An entry can apply to
// only one of several correct exit codes.
var fieldWords = []struct {
	name string
	code int // -1: any
	want []string
}{
	{"01-append-write-skew.edn", -1, []string{"G2-item"}},
	{"02-append-g1b.edn", exitInvalid, []string{"G1b"}},
	{"03-append-lost-update.edn", exitInvalid, []string{"lost-update"}},
	{"07-append-future-read.edn", exitInvalid, []string{"future-read"}},
	{"14-append-no-process.edn", -1, []string{"field process"}},
	{"15-append-completions-only.edn check FILE --checker append", exitUsage, []string{"--compact"}},
	{"21-rw-index-per-process.edn", -1, []string{"index"}},
	{"32-register-completes-uninvoked.edn", -1, []string{"op 0", "process "}},
	{"34-register-aborted-read.edn", -1, []string{"op 3, write 82", "A timeout is info"}},
	{"36-register-initial-zero.edn check FILE --checker linearizable", -1, []string{"--option init"}},
	{"37-independent-without-flag.edn", -1, []string{"--independent"}},
	{"39-independent-cas-flat-triple.edn", -1, []string{"39-independent-cas-flat-triple.edn:", "[key, value]"}},
	{"40-get-put.edn", -1, []string{`"put"`, "read, write or cas"}},
	{"45-written-at-completion.edn", -1, []string{"times"}},
	{"81-vectors-of-old-knossos.edn", -1, []string{"81-vectors-of-old-knossos.edn:1"}},
	{"82-history-txt.txt", -1, []string{"history.edn"}},
	{"87-read-init-causal.edn", -1, []string{"read-init"}},
	{"89-wrapped-in-test-map.edn", -1, []string{"test map"}},
	{"95-schedule-delay-one-link.jsonl", -1, []string{"delay", "drop"}},
	{"98-jepsen-store/latest", -1, []string{"guessed", "--checker"}},
	{"99-exceptions-by-class.edn", -1, []string{"timeout"}},
	{"105-torn-last-line.jsonl", -1, []string{"torn"}},
	{"110-many-crashed-writes.edn", exitUnknown, []string{"--option budget"}},
	{"132-unknown-write-ends-at-the-end-of-time.jsonl", -1, []string{"1 info"}},
	{"134-put-if-version.jsonl", -1, []string{"--option if-version=true"}},
	{"135-one-record-for-each-call.jsonl", -1, []string{"a call time and a return time"}},
	{"224-queue-fifo-by-knossos-name.edn check FILE --model fifo-queue", exitUsage, []string{"Did you mean queue?"}},
	{"226-bank-read-skew-with-sparse-accounts.edn", -1, []string{"wrong-total"}},
	{"263-rw-initial-zero-ok.edn check FILE --model snapshot-isolation", -1, []string{"--option init=0"}},
	{"269-register-values-under-another-name.edn", -1, []string{"--rename name=value"}},
	{"409-lock-unsigned-fence-goes-back.edn", exitInvalid, []string{"token 9900000000000000123"}},
	{"413-only-reads-of-nothing.edn", -1, []string{"only read"}},
}

// blindCases are the files in which no operation could have shown a violation, although their rows accept the exit
// code 0. Most have a single write, and test a format. They must be vacuous instead.
var blindCases = []string{
	"28-append-read-without-a-place-for-its-value.edn",
	"70-crlf.edn",
	"71-bom.edn",
	"72-crlf.jsonl",
	"74-pretty.json",
	"75-array-pretty.json",
	"77-index-minus-one.edn",
	"78-op-records.edn",
	"80-nemesis-sets-and-maps.edn",
	"90-gzip.edn.gz",
	"98-jepsen-store/latest",
	"104-blank-lines-and-comments.edn",
	"218-semaphore-third-permit.edn check FILE --checker linearizable --model semaphore --option permits=3",
}

// cutCase ends in the middle of an op. It must be unknown, although its row accepts the exit code 0.
const cutCase = "105-torn-last-line.jsonl"

// TestFieldCases requires a correct exit code for every field case.
func TestFieldCases(t *testing.T) {
	folders := filepath.SplitList(os.Getenv(fieldCasesVar))
	if len(folders) == 0 {
		t.Skipf("%s is not set: it names folders of histories from the field, see .ci/run", fieldCasesVar)
	}
	var cases []fieldCase
	for _, folder := range folders {
		cases = append(cases, readFieldCases(t, folder)...)
	}
	for _, c := range cases {
		if slices.Contains(blindCases, c.name) {
			c.accept, c.why = []string{fmt.Sprint(exitVacuous)}, "no operation could have shown a violation"
		}
		if c.name == cutCase {
			c.accept, c.why = []string{fmt.Sprint(exitUnknown)}, "the lost op might have shown a violation"
		}
		t.Run(c.name, func(t *testing.T) {
			d := do(t, append(c.args, "--store", t.TempDir())...)
			if wrong := c.wrong(d); wrong != "" {
				t.Errorf("%s\nright is: %s\n%s", wrong, c.why, d)
			}
		})
	}
	for _, w := range fieldWords {
		if !slices.ContainsFunc(cases, func(c fieldCase) bool { return c.name == w.name }) {
			t.Errorf("%s must say %q, and there is no such case", w.name, w.want)
		}
	}
}

// fieldCase is a row of cases.csv.
type fieldCase struct {
	file   string
	name   string // the file; and the arguments, where they differ for one file
	args   []string
	accept []string // the exit codes that are right
	why    string
}

// wrong returns what is wrong with the result of a case, or "".
func (c fieldCase) wrong(d clitest.Result) string {
	if !slices.Contains(c.accept, fmt.Sprint(d.Code)) {
		return fmt.Sprintf("exit %d, want one of %v", d.Code, c.accept)
	}
	for _, w := range fieldWords {
		if w.name != c.name || w.code >= 0 && w.code != d.Code {
			continue
		}
		for _, word := range w.want {
			if !strings.Contains(d.Stdout+d.Stderr, word) {
				return fmt.Sprintf("it does not say %q", word)
			}
		}
	}
	return ""
}

func readFieldCases(t *testing.T, folder string) (cases []fieldCase) {
	t.Helper()
	f, err := os.Open(filepath.Join(folder, "cases.csv"))
	if err != nil {
		t.Fatalf("%s: %v", fieldCasesVar, err)
	}
	defer f.Close()
	rows, err := csv.NewReader(f).ReadAll()
	if err != nil || len(rows) < 2 || !slices.Equal(rows[0][:4], []string{"file", "arguments", "accept", "why"}) {
		t.Fatalf("%s: %d rows, %v; want file, arguments, accept and why", f.Name(), len(rows), err)
	}
	times := map[string]int{}
	for _, row := range rows[1:] {
		times[row[0]]++
	}
	for _, row := range rows[1:] {
		file, arguments := row[0], row[1]
		c := fieldCase{file: file, name: file, accept: strings.Fields(row[2]), why: row[3]}
		if times[file] > 1 {
			c.name += " " + arguments
		}
		path := filepath.Join(folder, file)
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: %v", f.Name(), err)
		}
		for _, arg := range words(arguments) {
			if arg == "FILE" {
				arg = path
			}
			c.args = append(c.args, arg)
		}
		cases = append(cases, c)
	}
	return cases
}

// words splits a command line as a shell does, but knows only single quotes.
func words(line string) (args []string) {
	var word strings.Builder
	quoted, begun := false, false
	for _, r := range line + " " {
		switch {
		case r == '\'':
			quoted, begun = !quoted, true
		case r == ' ' && !quoted:
			if begun {
				args = append(args, word.String())
			}
			word.Reset()
			begun = false
		default:
			word.WriteRune(r)
			begun = true
		}
	}
	return args
}
