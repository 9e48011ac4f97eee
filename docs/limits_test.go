package docs

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"regexp"
	"strings"
	"testing"
)

// limits has the rows of the tables in limits.md: the quantity, its limit, and what happens beyond it.
// A line without a | names the area of the following ones. {FILE NAME} stands for the value of a
// constant, and {FILE NAME bytes} for it as a size. For {DIR NAME time}, see withDeadlines.
const limits = `
files
size of a line, event or JSON document in a history, run or schedule | {histories/store/limits.go RecordDefault bytes} | Refused. '--max-record' raises the limit up to {histories/store/limits.go RecordMax bytes}. 'run.json' may have a quarter of the limit.
size of the record of a shard | {histories/store/limits.go RecordMax bytes} | 'merge' does not count the shard.
length of a line in the file of '--known' | {internal/hunt/hunts/known.go lineMax bytes} | Refused.
compression ratio of a file whose content exceeds {histories/store/limits.go unpackAlways bytes} | {histories/store/limits.go RatioDefault} | Refused. '--max-ratio' raises the limit.
window size of a zstd file | {histories/store/limits.go zstdWindow bytes} | Refused.
events in a history | 2³¹ − 1 | Refused.
size of a client's process number | 64 bits | Refused.
processes that have a name, or a number below 0 or above 1,999,999,999 | {histories/process.go namesMax} | Refused.
absolute value of a timestamp | below 2⁶² ns | Refused.
nesting depth of a value | {internal/base/jsontext/skip.go DepthMax} | Refused.
nesting depth of EDN sets, and of EDN map keys that are not keywords | {histories/edn/collections.go nestMax} | Refused.
digits of a hexadecimal number in EDN; digits of an exponent | {histories/edn/atom.go hexMax}; {internal/base/jsontext/number.go exponentMax} | Refused.
flags
'--nodes', and the number of nodes in a compose file | {histories/store/bounds.go NodesMax} | Refused.
'--clients' | {histories/store/bounds.go ClientsMax} | Refused.
'--rate', in operations per second | 10⁻⁶ to {histories/store/bounds.go RateMax} | Refused.
number of keys in '--keys' | {generators/keydist.go keysMax} | Refused.
'--time-limit', and other durations of a run or a fault | {histories/store/bounds.go DurationMax} hours | Refused.
'--service-time' and '--sync-time' | 1 hour | Refused.
'--sync-time' for a real system | 100 ms | Refused.
'--cpus' | 1,000 | Refused.
'--workers' | {cli/internal/spec/check.go WorkersMax} | Refused.
'--nodes', '--ops' and '--faults' of 'explore', in this order | {internal/run/explore/world.go NodesMax}, {internal/run/explore/options.go OpsMax}, {internal/run/explore/options.go FaultsMax} | Refused.
'--ops', '--clients' and '--keys' of 'gen', in this order | 10⁹, 10⁶, 10⁷ | Refused.
schedules
rate of a 'bandwidth' fault, in bytes per second | {nemesis/kinds.go rateMax} | Refused.
crashes that follow the first one in a series of crashes | {nemesis/series.go thenMax} | Refused.
versions of a node in one run | 2 | There are no rollbacks, and no chains of upgrades.
compose
size of a compose file or an env file | {internal/blackbox/compose/copy.go bytesMax bytes} | Refused.
line breaks, commas and brackets in such a file | {internal/blackbox/compose/limits.go marksMax} | Refused.
nesting depth of such a file | {internal/blackbox/compose/limits.go depthMax} | Refused.
elements in one list or mapping | {internal/blackbox/compose/limits.go childrenMax} | Refused.
keys and values, after expanding aliases, merges, 'extends' and port ranges | {internal/blackbox/compose/limits.go valuesMax} | Refused.
text that aliases, variables and env files add | {internal/blackbox/compose/limits.go growthMax bytes} | Refused.
length of a 'command' or 'entrypoint' that is written as one string | about 45 KiB | Refused. A command that is written as a list may be longer.
total size of the commands and variables of all nodes | {internal/blackbox/compose/copy.go bytesMax bytes} | Refused.
length of the project's name, in bytes | {internal/blackbox/compose/limits.go nameMax} | Refused.
published ports of a node, besides its main port | {docker/internal/cluster/reach.go publishedMax} | Clients reach the other ports only by a direct route to the node.
values of a variable in 'x-torture.settings' | {internal/blackbox/compose/settings.go valuesOfSettingMax} | Refused.
combinations of these values | {internal/blackbox/realsystem/settings.go combinationsMax} | Hunts draw no others.
active services | {internal/blackbox/compose/limits.go servicesMax} | Refused.
containers of jobs and bystanders (services that are not nodes) | {histories/store/bounds.go NodesMax} | Refused.
ports of a node that clients can use, besides its main port | {internal/blackbox/compose/ports.go portsMax} | The other ports are left out, and a note names them.
total size of the files that a service mounts | {internal/blackbox/compose/copy.go bytesMax bytes} | Refused.
number of files that a service mounts | {internal/blackbox/compose/copy.go filesMax} | Refused.
runs
length of a line that a client, generator or judge program writes | {internal/system/child/process.go LineMax bytes} | The run fails.
time for each response of a generator program, except the first | 10 s | The run fails.
running time of a judge program, plus 1 ms for each event of the history | 5 min | The run fails.
running time of an interim check, or a third of the run so far if that is longer | 1 min | The check is cancelled, and the run goes on.
size of a request to a built-in target's node in a container | {docker/internal/host/op.go bodyMax bytes} | Refused.
size of a message between a built-in target's nodes in containers | {docker/internal/host/frame.go frameMax bytes} | Refused.
size of the response to an HTTP probe | {docker/internal/probe/probe.go answerMax bytes} | The rest of the response is not searched.
timers that fire at one node in one second | {internal/sim/budget.go timersMax} | The node counts as livelocked.
events that wait for a busy node in the simulator | {internal/sim/service.go inboxMax} | Further events are lost or fail.
total size of the reads of a growing collection, plus {internal/run/reads.go readBytesPerOp} bytes per operation | {internal/run/reads.go readBytesAtFirst bytes} | Clients skip reads, except the final reads. '--read-share' lifts the limit.
acknowledged adds to each set, with '--at' and a built-in client or the variant 'several-sets' | {internal/run/freshsets.go fullSet} | The load moves on to new keys, unless a set is out or the run has '--judge'.
size of a node's log, and of the log of its clients | {internal/blackbox/runlog/runlog.go Limit bytes} | The middle of the log is cut out.
length of a line in a log | {checker/health/logs.go logLineMax bytes} | The rest of the line is not searched for patterns.
size of a node's data that is saved with the run | {docker/internal/cluster/native_disk.go diskMax bytes} | The rest of the data is not saved.
size of a file named in the command of a client, generator or judge | {internal/blackbox/realsystem/stored.go clientFileMax bytes} | The run keeps no copy of the file.
total size of the files named in the client's command, with '--client-in' | {docker/internal/cluster/client_files.go clientFilesMax bytes} | Refused.
unsynced changes to one file that a power loss can undo | {docker/internal/volatile/undo_linux.go recordsMax} | Older changes become durable.
length of a secret that is masked wherever it occurs, in bytes | at least {internal/histories/secret/names.go valueMin} | A shorter one is masked only after its name.
size of a configuration file in which secrets are found; size of a compose file's secret | {internal/histories/secret/config.go ConfigMax bytes}; {internal/blackbox/compose/secrets.go secretMax bytes} | The secrets of a larger one are not masked.
compressed size of the Kubernetes Secret of a hunt | {internal/hunt/kube/pod/secret.go SecretMax bytes} | Further files are pushed with the image. One with a known secret is refused.
connections of a run to a running PostgreSQL or MySQL, beyond one for each client | {internal/blackbox/database/sqlclient/tally.go spareMax} | Operations fail until a connection ends.
the same at Redis or etcd, beyond those that the clients need | {internal/blackbox/database/connections.go SpareConnections} | Operations fail until a connection ends.
rounds that 'hunt --at' keeps for each workload and result | {internal/hunt/clusters/soak.go examplesMax} | Further rounds are counted, and their runs are deleted.
deadlines
time for the final operations of a real system to succeed | {internal/run finalPatience time} | The anomaly is 'no-recovery'.
time for the recovery check; up to twice as long while its results improve or are inconclusive | {internal/run finalPatience time} | The anomaly is 'no-recovery'.
time to serve the load again after the last fault, for an application, in a drill, or with '--max-outage' | {internal/run underLoad time} | The system has not recovered.
time for replicas to catch up; '--recovery' more if the pause before the final operations may end early | {internal/run extendedPatience time} | The anomaly is 'replica-stuck'.
time for which the final reads wait for data or effects that still arrive; '--recovery' more if the pause before them may end early | {internal/run extendedPatience time} | The verdict is UNKNOWN. A queue's drain has at least {internal/targets/workload/waits.go drainRecoveries} × '--recovery'. Without '--recovery', 'eventual-set' waits {internal/targets/workload/waits.go redeliveryFactor} times as long.
time for which the workload 'jobs' waits for jobs that still finish | {internal/targets/workload awaitBacklog time} | The verdict is UNKNOWN. A missing job is 'lost' after four fifths of this time.
time in which no job finishes after the load | '--recovery' + {targets reconnectMax time} | The anomaly is 'stalled-worker'. Four fifths of the wait for jobs also suffice.
time for which a node fails after an overload and a further {internal/checker/overload margin time} | {internal/run Outlast_field time} | The overload does not excuse it.
time for which one kind of request gets only prompt errors | {internal/run/verdict streakMin time}, and {internal/run/verdict/prompt.go streakRecoveries} × '--recovery' | An overload does not excuse it.
time for which a step of an upgrade waits for another fault to end | '--recovery' + {nemesis stagePause time} | The upgrade goes on.
time for which nodes may refuse a command under 'members' or 'admin' | {docker/admin_foreign.go refusalTimeouts} × '--timeout' | The attempt has failed. An 'add' or 'undo' is tried again later.
faults
duration of the command of '--fault' or '--heal' | {internal/nemesis/drill/drill.go commandMinutes} minutes, or '--time-limit' if that is longer | The command is killed, and the run has no verdict.
output of such a command | {internal/system/child/log.go tailBytes bytes} | The history has only its end.
delay between a trigger (a new leader or a log line) and its fault | 1 s | No fault is injected for this event.
time that a schedule waits for a trigger, unless it sets 'within' | 10 s | The fault is injected without the trigger.
size of an answer to the probe 'replica'; positions in it; bytes of a digest | {internal/histories/replica/parse.go answerMax bytes}; {internal/histories/replica/parse.go statesMax}; {internal/histories/replica/parse.go textMax} | The probe fails.
occurrences of one declared event at one node in a run | {docker/internal/cluster/foreign_events.go eventsMax} | Further ones are not counted.
output of a command under 'members' or 'admin' | {docker/internal/cluster/command.go outputMax bytes} | The rest of the output is ignored.
file name patterns with crash points: at one node, and in one directory | {docker/internal/volatile/census_linux.go kindsMax}, {docker/internal/volatile/census_linux.go siblingsMax} | Further files share a pattern.
time that a fault waits for a crash point, unless a schedule sets it | 10 s | The victims crash at another point.
unsynced directory entries in a data directory | {docker/internal/volatile/strict_linux.go entriesMax} | All entries of the directory become durable.
size of a node's data, with '--nemesis corrupt' | {docker/internal/damage/snapshot_linux.go snapshotMax bytes} | Refused.
processes of a real system's node in which a clock fault is verified | {docker/internal/vdso/keeper_linux_amd64.go readMax} | The clocks of further processes are shifted, but not read.
checkers
configurations that a linearizability search visits, plus {checker/linear/budget.go budgetPerCall} per operation | {checker/linear/budget.go budgetBase} | The verdict is UNKNOWN. '--option budget' raises the limit.
passes over the history by other searches (the default of '--option budget') | {checker/txn/check.go budgetDefault} | The verdict is UNKNOWN.
sum of all additions to a counter | 2⁶¹ | The verdict is UNKNOWN.
results
anomalies of one kind that a result lists | {checker/checker.go CasesMax} | Further anomalies are counted, and permits and excuses see them.
size of one value in the facts of an anomaly | {internal/checker/fact/fact.go textMax bytes} | The value is left out.
events that an explanation lists | {internal/report/story/chronicle.go eventsMax} | Other events are left out.
events in a history for which explanations use the records of nodes | {internal/report/story/records.go tracedMax} | The explanation lists no events.
anomalies in a report, and operations in one drawing | {report/html.go anomaliesMax}, {checker/linear/draw.go drawingMax} | The others are left out.
rows for the messages of an anomaly in its diagram, and further messages listed below it | {report/drawing_spacetime.go spaceTimeRowsMax}, {report/drawing_messages.go unshownMax} | The report says how many are left out.
faults, records of nodes, and rows in the timeline of a report | {report/explorer.go faultsMax}, {report/explorer.go recordsMax}, {report/lanes.go rowsMax} | The report shows a selection.
bytes for the keys of all transactions in a report | {report/columns.go keysSize} | A search by key does not find the later transactions, and the report says how many.
`

var placeholder = regexp.MustCompile(`\{(\S+) (\w+)( bytes)?\}`)

// An area is a group of limits.
type area struct {
	name string
	rows []row
}

// areas returns the limits, with the values of their constants.
func areas(t *testing.T) (all []area) {
	filled := placeholder.ReplaceAllStringFunc(withDeadlines(t, limits), func(text string) string {
		m := placeholder.FindStringSubmatch(text)
		return amount(constantIn(t, "../"+m[1], m[2]), m[3] != "")
	})
	for line := range strings.SplitSeq(strings.TrimSpace(filled), "\n") {
		cells := strings.Split(backticks(line), " | ")
		if len(cells) == 1 {
			all = append(all, area{name: line})
			continue
		}
		last := &all[len(all)-1]
		last.rows = append(last.rows, cells)
	}
	return all
}

func writeLimits(t *testing.T, p *page) {
	p.intro("Limits", `Input files can be malformed or huge, and nodes can print without end. The limits on this page bound the time, memory and
disk space that torture spends on them. 'torture help limits' prints them too.

The size of a history in bytes and the number of its keys have no limit. The files in a run's directory must be regular files.
[Exploration](../simulator.md#exploration) says what an exhaustive search leaves out, and 'torture help timing' says how long the phases
of a run last.`)
	for _, a := range areas(t) {
		p.text("## %s", capital(a.name))
		if a.name == "deadlines" {
			p.text("The times in parentheses are for `--recovery %v` and `--timeout %v`, the defaults for your own system in containers.", usualRecovery, usualTimeout)
		}
		p.table(row{"Quantity", "Limit", "Beyond the limit"}, a.rows)
	}
}

// TestHelpLimits keeps the text of torture help limits fresh.
func TestHelpLimits(t *testing.T) {
	var paragraphs []string
	for _, a := range areas(t) {
		text := a.name + "\n"
		for _, r := range a.rows {
			text += r[1] + "\t" + strings.ReplaceAll(r[0], "`", "")
			if r[2] != "Refused." {
				text += ". Beyond it: " + strings.ReplaceAll(r[2], "`", "")
			}
			text += "\n"
		}
		paragraphs = append(paragraphs, text)
	}
	keepFresh(t, "../cli/limits.txt", strings.Join(paragraphs, "\n"))
}

// constantIn returns the value that a file declares for a name. A duration is in hours.
func constantIn(t *testing.T, file, name string) int64 {
	for n := range ast.Preorder(parse(t, file)) {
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
