package docs

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"regexp"
	"strings"
	"testing"
)

// limits has the rows of the table in limits.md: the limit, its value, and what happens beyond it.
// A line without a | names the area of the following ones. {FILE NAME} stands for the value of a
// constant, and {FILE NAME bytes} for it as a size.
const limits = `
files
a line, op or JSON document of a history, run or schedule | {histories/store/limits.go RecordDefault bytes} | refused; '--max-record' raises it up to {histories/store/limits.go RecordMax bytes}; 'run.json' may have a quarter
ratio of a compressed file's content to its size, above {histories/store/limits.go unpackAlways bytes} | {histories/store/limits.go RatioDefault} | refused; '--max-ratio' raises it
window of zstd | {histories/store/limits.go zstdWindow bytes} | refused
ops of a history | 2³¹ − 1 | refused
number of a client | 64 bits | refused
processes with names, or with numbers below 0 or above 1,999,999,999 | {histories/process.go namesMax} | refused
absolute value of a time | below 2⁶² ns | refused
levels of nesting in a value | {internal/jsontext/skip.go DepthMax} | refused
levels of EDN sets, and of map keys that are not keywords | {histories/edn/collections.go nestMax} | refused
digits of a hexadecimal number in EDN, and of an exponent | {histories/edn/atom.go hexMax}; {internal/jsontext/number.go exponentMax} | refused
flags
'--nodes', and the nodes of a compose file | {histories/store/bounds.go NodesMax} | refused
'--clients' | {histories/store/bounds.go ClientsMax} | refused
'--rate' | 10⁻⁶ to {histories/store/bounds.go RateMax} | refused
keys of '--keys' | {generators/keydist.go keysMax} | refused
'--time-limit', and other durations of a run or a fault | {histories/store/bounds.go DurationMax} hours | refused
'--service-time', '--sync-time' | 1 hour | refused
'--cpus' | 1,000 | refused
'--workers' | {cli/cmd_hunt.go workersMax} | refused
'--nodes', '--ops' and '--faults' of 'explore' | {run/explore/world.go NodesMax}, {run/explore/options.go OpsMax}, {run/explore/options.go FaultsMax} | refused
calls, clients and keys of 'gen' | 10⁹, 10⁶, 10⁷ | refused
schedules
bytes a second of a 'bandwidth' fault | {nemesis/kinds.go rateMax} | refused
further crashes after a crash | {nemesis/series.go thenMax} | refused
compose
a compose or env file | {system/compose/copy.go bytesMax bytes} | refused
its line breaks, commas and brackets | {system/compose/limits.go marksMax} | refused
its levels of nesting | {system/compose/limits.go depthMax} | refused
elements of a list or mapping | {system/compose/limits.go childrenMax} | refused
keys and values, after aliases, merges, 'extends' and ranges of ports | {system/compose/limits.go valuesMax} | refused
text that aliases, variables and env files add | {system/compose/limits.go growthMax bytes} | refused
a 'command' or 'entrypoint' as one string | about 45 KiB | refused; a list may be longer
commands and variables of all nodes | {system/compose/copy.go bytesMax bytes} | refused
bytes of the project's name | {system/compose/limits.go nameMax} | refused
further published ports of a node | {docker/reach.go publishedMax} | others need a direct route
active services | {system/compose/limits.go servicesMax} | refused
jobs and bystanders, with their replicas | {histories/store/bounds.go NodesMax} | refused
a node's further ports for clients | {system/compose/ports.go portsMax} | a note names those left out
mounted content of a service | {system/compose/copy.go bytesMax bytes} | refused
mounted files of a service | {system/compose/copy.go filesMax} | refused
runs
a line of a client, generator or judge | {internal/child/process.go LineMax bytes} | the run fails
time for a generator's answer, after the first | 10 s | the run fails
time for a judge, besides 1 ms for each op | 5 min | the run fails
a request to one of torture's nodes in a container | {host/op.go bodyMax bytes} | refused
a message between such nodes | {host/frame.go frameMax bytes} | refused
an answer to an HTTP probe | {docker/internal/probe/probe.go answerMax bytes} | the rest is not searched
timers of a node that fire in one second | {sim/budget.go timersMax} | the node counts as livelocked
events that wait for a busy simulated node | {sim/service.go inboxMax} | further ones are lost or fail
results of reads of a growing collection, besides {run/reads.go readBytesPerOp} bytes for each operation | {run/reads.go readBytesAtFirst bytes} | clients skip reads, except final ones; '--read-share' lifts it
the log of a node, and that of its clients | {internal/runlog/runlog.go Limit bytes} | its middle is cut out
a line of a log | {checker/health/logs.go logLineMax bytes} | the rest is not searched for patterns
saved data of a node | {docker/native_disk.go diskMax bytes} | the rest is not saved
a file that a program's command names | {internal/realsystem/stored.go clientFileMax bytes} | the run keeps no copy
files that the client's command names, with '--client-in' | {docker/client_files.go clientFilesMax bytes} | refused
a file's unsynced changes that a power loss undoes | {docker/internal/volatile/undo_linux.go recordsMax} | older ones become durable
faults
time from a new leader or a log line to its fault | 1 s | the event is given up
a schedule's wait for such an event, without 'within' | 10 s | the fault falls without it
output of a command of 'members' or 'admin' | {docker/command.go outputMax bytes} | the rest is ignored
kinds of files with crash points, at a node and in a directory | {docker/internal/volatile/census_linux.go kindsMax}, {docker/internal/volatile/census_linux.go siblingsMax} | further ones share a pattern
wait for a crash point, unless a schedule sets it | 10 s | the victims crash elsewhere
unsynced names of a data directory, with '--writeback strict' | {docker/internal/volatile/strict_linux.go entriesMax} | all its names become durable
data of a node, with '--nemesis corrupt' | {docker/internal/damage/snapshot_linux.go snapshotMax bytes} | refused
processes of a real system's node that verify a clock fault | {docker/internal/vdso/keeper_linux_amd64.go readMax} | others are shifted, but not read
checkers
configurations of a search for a linearization, besides {checker/linear/budget.go budgetPerCall} for each call | {checker/linear/budget.go budgetBase} | UNKNOWN; '--option budget' raises it
'--option budget' of other searches | {checker/txn/check.go budgetDefault} | UNKNOWN, or VALID without a proof
sum of a counter's adds | 2⁶¹ | UNKNOWN
results
anomalies of one kind | {checker/checker.go CasesMax} | further ones are only counted
a value among the facts of an anomaly | {internal/fact/fact.go textMax bytes} | it is left out
events of an explanation | {report/story/timeline.go eventsMax} | others are left out
ops of which an explanation follows records | {report/story/family.go tracedMax} | it lists no events
anomalies in a report, calls in a drawing | {report/html.go anomaliesMax}, {checker/linear/draw.go drawingMax} | others are left out
faults, records and rows of a page | {report/explorer.go faultsMax}, {report/explorer.go recordsMax}, {report/lanes.go rowsMax} | it shows a selection
`

// pageOnly is the area that torture help limits leaves out, since a page of the help has at most 80 lines.
const pageOnly = "faults"

var (
	placeholder = regexp.MustCompile(`\{(\S+) (\w+)( bytes)?\}`)
	quotedCode  = regexp.MustCompile(`(^|\W)'([^']+)'`)
	limitTable  = regexp.MustCompile(`(?s)(<!-- generated limits -->\n).*?(<!-- end -->\n)`)
)

// TestLimits requires that limits.md and the text of torture help limits have the values of today's
// constants.
func TestLimits(t *testing.T) {
	filled := placeholder.ReplaceAllStringFunc(limits, func(text string) string {
		m := placeholder.FindStringSubmatch(text)
		return amount(constantIn(t, "../"+m[1], m[2]), m[3] != "")
	})
	table, help, area := "| area | limit | value | beyond it |\n|---|---|---|---|\n", "", ""
	for line := range strings.Lines(strings.TrimSpace(filled) + "\n") {
		line = strings.TrimSpace(line)
		cells := strings.Split(quotedCode.ReplaceAllString(line, "$1$2"), " | ")
		if len(cells) == 1 {
			if area = line; area != pageOnly {
				help += "\n" + line + "\n"
			}
			continue
		}
		table += fmt.Sprintf("| %s | %s |\n", area, quotedCode.ReplaceAllString(line, "$1`$2`"))
		if area == pageOnly {
			continue
		}
		if help += cells[1] + "\t" + cells[0]; cells[2] != "refused" {
			help += ". Beyond it: " + cells[2] + "."
		}
		help += "\n"
	}
	for file, update := range map[string]func(string) string{
		"limits.md":         func(old string) string { return limitTable.ReplaceAllString(old, "$1\n"+table+"\n$2") },
		"../cli/limits.txt": func(string) string { return help[1:] },
	} {
		old, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if want := update(string(old)); want != string(old) && !*rewrite {
			t.Errorf("%s has stale limits: go test ./docs -rewrite updates them", file)
		} else if want != string(old) {
			if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// constantIn returns the value that a file declares for a name. A duration is in hours.
func constantIn(t *testing.T, file, name string) int64 {
	parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	for n := range ast.Preorder(parsed) {
		if spec, ok := n.(*ast.ValueSpec); ok && spec.Names[0].Name == name && len(spec.Values) > 0 {
			v, err := types.Eval(token.NewFileSet(), nil, token.NoPos, strings.ReplaceAll(types.ExprString(spec.Values[0]), "time.Hour", "1"))
			if err != nil {
				t.Fatalf("%s: %s: %v", file, name, err)
			}
			n, _ := constant.Int64Val(constant.ToInt(v.Value))
			return n
		}
	}
	t.Fatalf("%s does not declare %s: update the table of limits", file, name)
	return 0
}

// amount returns n with commas, or as a size such as 16 MiB.
func amount(n int64, size bool) string {
	unit := ""
	for _, larger := range []string{" KiB", " MiB", " GiB"} {
		if size && n%1024 == 0 {
			n, unit = n/1024, larger
		}
	}
	digits := fmt.Sprint(n)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits + unit
}
