//go:build unix

package ownwork

import (
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// history returns n ops, which are more than a pipe holds if n is 10000.
func history(t *testing.T, n int) histories.History {
	var b histories.Builder
	for i := range n {
		op := histories.Op{Index: i, Type: []histories.Type{histories.Invoke, histories.OK}[i%2], F: "read"}
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	return b.History()
}

// prints returns a judge that reads its input, and prints the lines.
func prints(lines ...string) string {
	return `cat >/dev/null; printf '%s\n' '` + strings.Join(lines, `' '`) + `'`
}

const (
	valid   = `{"verdict":"valid","checked":["all"]}`
	invalid = `{"verdict":"invalid"}`
	anomaly = `{"kind":"odd","why":"it is odd","ops":[0,9999],"key":"k"}`
)

func TestVerdicts(t *testing.T) {
	h := history(t, 10000)
	for command, want := range map[string]checker.Verdict{
		`[ $(grep -c '"index":') = 10000 ] && echo '` + valid + `'`: checker.Valid,
		prints(anomaly, invalid):                                    checker.Invalid,
		`echo '` + anomaly + `'; echo '` + invalid + `'`:            checker.Invalid, // it need not read on
		prints(`{"verdict":"vacuous","why":"too few"}`):             checker.Vacuous,
		prints(`{"verdict":"unknown","why":"too complex"}`):         checker.Unknown,
	} {
		if r, err := Judge(t.Context(), system.Program{Command: command}, h, ""); err != nil || r.Verdict != want {
			t.Errorf("%s: %+v, %v: want %v", command, r, err, want)
		}
	}
}

func TestManyAnomaliesAreCounted(t *testing.T) {
	// The judge prints while torture still writes.
	r, err := Judge(t.Context(), system.Program{Command: `sed 's/.*/` + anomaly + `/'; echo '` + invalid + `'`}, history(t, 10000), "")
	if err != nil || len(r.Anomalies) != checker.CasesMax || r.Truncated["odd"] != 10000-checker.CasesMax {
		t.Errorf("%d anomalies and %v more: %v", len(r.Anomalies), r.Truncated, err)
	}
}

func TestFailureOfAJudgeIsNoVerdict(t *testing.T) {
	h := history(t, 10000)
	for command, want := range map[string]string{
		`no-such-judge`:                                 "exit status 127",
		`cat >/dev/null`:                                "without a verdict",
		`kill -s KILL $$`:                               "signal: killed",
		`echo '` + valid + `'`:                          "without reading all of it",
		prints(anomaly):                                 "without a verdict",
		prints(valid) + "; exit 1":                      "Exit with 0",
		prints(anomaly, invalid) + "; exit 1":           "Exit with 0",
		prints("checking…", valid):                      "not JSON",
		prints(`[]`):                                    "wrong JSON type",
		prints(`{}`):                                    `either "kind" or "verdict"`,
		prints(valid, anomaly):                          "after its verdict",
		prints(anomaly, valid):                          "valid after the anomaly odd",
		prints(invalid):                                 "without an anomaly",
		prints(`{"verdict":"valid"}`):                   "what it has checked",
		prints(`{"verdict":"fine"}`):                    `unknown "verdict"`,
		prints(`{"verdict":"unknown"}`):                 "without a reason",
		prints(`{"kind":"odd"}`):                        "without a sentence",
		prints(`{"kind":"a: b","why":"c"}`):             "not a name",
		prints(`{"kind":"a","why":"b","ops":[10000]}`):  "named op 10000",
		prints(`{"kind":"a","why":"b","ops":[-1]}`):     "named op -1",
		prints(`{"kind":"a","why":"b","ops":["1"]}`):    `"ops" has the wrong JSON type`,
		`seq 200 | sed 's/.*/{"kind":"k&","why":"b"}/'`: "more than 100 kinds",
	} {
		r, err := Judge(t.Context(), system.Program{Command: command}, h, "")
		if err == nil || !strings.Contains(err.Error(), want) || r.Verdict != checker.Unknown || len(r.Anomalies) > 0 {
			t.Errorf("%s: %+v, %v: want an error with %q", command, r, err, want)
		}
	}
}

func TestJudgeMustReadAHistoryThatFitsIntoThePipe(t *testing.T) {
	for _, reads := range []string{"sleep 0.05", "read -r line", "exec <&-"} {
		r, err := Judge(t.Context(), system.Program{Command: reads + "; echo '" + valid + "'"}, history(t, 4), "")
		if err == nil || !strings.Contains(err.Error(), "without reading all of it") || r.Verdict != checker.Unknown {
			t.Errorf("%s: %+v, %v", reads, r, err)
		}
	}
	for ops, want := range map[int]checker.Verdict{0: checker.Vacuous, 4: checker.Valid} {
		if r, err := Judge(t.Context(), system.Program{Command: prints(valid)}, history(t, ops), ""); err != nil || r.Verdict != want {
			t.Errorf("%d ops: %+v, %v", ops, r, err)
		}
	}
}

func TestProgramsThatHang(t *testing.T) {
	const patience = 50 * time.Millisecond
	for _, command := range []string{"sleep 600", prints(valid) + "; sleep 600"} {
		if _, err := judgeWithin(t.Context(), patience, system.Program{Command: command}, history(t, 10000), ""); err == nil || !strings.Contains(err.Error(), "did not end") {
			t.Errorf("the judge %s: %v", command, err)
		}
	}
	p, err := start("generator", system.Program{Command: "sleep 600"}, "")
	if err != nil {
		t.Fatal(err)
	}
	g := generator{program: p, ctx: t.Context(), patience: patience}
	if _, err := g.next(0, "n1", false); err == nil || !strings.Contains(err.Error(), "flush stdout") {
		t.Errorf("the generator: %v", err)
	}
}
