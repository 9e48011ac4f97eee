package cli

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/generators/synth"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
)

// topics returns the help topics, in the order in which the help lists them. They are subcommands
// of help, not of the root, so that a mistyped command cannot print a topic and exit with 0.
func (a *app) topics() []*cobra.Command {
	known := a.catalogue().Checkers()
	return []*cobra.Command{
		faultsTopic(), timingTopic(), ownSystemTopic(), kubernetesTopic(),
		checkersTopic(known), modelsTopic(), a.console().anomaliesTopic(known),
		historiesTopic(), generatorsTopic(), runFilesTopic(), limitsTopic(), exitStatusTopic(),
	}
}

// topic returns a help topic with the text long. aliases are other names that users may try.
func topic(name, short, long string, aliases ...string) *cobra.Command {
	return &cobra.Command{
		Use: name, Aliases: aliases, Short: short, Long: long,
		Args: cobra.NoArgs, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
}

func faultsTopic() *cobra.Command {
	var kinds []help.Row
	for _, k := range slices.Concat(nemesis.Kinds, nemesis.RealKinds) {
		kinds = append(kinds, help.Row{string(k), faultkind.Of(k).Help})
	}
	realOnly := plural.List(texts(nemesis.RealKinds), "and")
	return topic("faults", "Kinds of faults, their victims and limits: --nemesis, --aim, --trigger, --budget", `--nemesis selects the kinds of faults, separated by commas. none injects no fault. all, the
default, is every kind that the target's guarantees cover. torture targets show TARGET lists a
target's faults and roles, and torture doctor the faults that this machine supports.

`+help.Table(kinds...)+`

`+realOnly+` are for real systems. These get them, and clock,
only by name, or if a compose file lists them in x-torture.survives. Hunts of an application also
draw blackhole, reply-loss and reset. x-torture.members and x-torture.admin declare the commands
of membership and maintenance. --upgrade or x-torture.upgrade names a next version, and adds upgrade.

--aim selects the victims. Without it, each fault has random victims.

`+help.Table(
		help.Row{"one", "a random node; in containers, the leader and each service take turns"},
		help.Row{"minority", "from 1 to just under half of the nodes; minority-third: up to a third"},
		help.Row{"majority, all", "just over half of the nodes; every node"},
		help.Row{"primaries", "the nodes last known to lead"},
		help.Row{"ROLE", "some nodes with that role; the roles of a compose file are its services, and leader"},
		help.Row{"app,etcd*", "some nodes of a list of roles, patterns and nodes"},
		help.Row{"!primaries", "all other nodes; also !ROLE, and before a list"},
		help.Row{"n1,n3", "these nodes"},
	)+`

A partition separates the victims from the rest. It can have a shape instead:

`+help.Table(
		help.Row{"halves", "two halves, in the order of the names; random-halves: in random order"},
		help.Row{"majorities-ring", "every node hears a majority, and few hear the same one"},
		help.Row{"bridge", "two halves, and one node that hears both"},
		help.Row{"one-way", "a minority does not hear the rest, or the rest does not hear the minority"},
		help.Row{"n1,n2|n3,n4,n5", "these groups; also of roles and patterns, as in app|db"},
	)+`

Other faults of links, such as delay, act between such groups too. Beside partition, they take groups
that name only nodes after their own name: delay=n1|n2.

A kind and = limit an aim to that kind, and semicolons separate several aims:
  --nemesis kill,partition --aim "kill=primaries; partition=halves"

--trigger [KINDS=]EVENT injects faults when EVENT occurs, not at random times. It can be repeated.

`+help.Table(
		help.Row{"disk", "just before or after a write, sync, rename or unlink; for kill and power of a real system"},
		help.Row{"leader", "as a node becomes a new leader; without --aim, the fault hits that node"},
		help.Row{"log:REGEXP", "as a line of a real system's log matches; without --aim, the fault hits that node"},
		help.Row{"send[:SERVICE]", "just after the victim has sent to that service, or to any; for kill and power of a real system"},
	)+`

--budget limits the nodes that are out of service at once: none, minority (the default), all or a
number. Brief restarts do not count. A hunt picks the budget, up to a minority. A role, a pattern or
a list can have a limit of its own. By default, each quorum of a compose file keeps its majority.
  --budget "2; ROLE=none; etcd*=1"

--schedule FILE replaces the random faults by those of a file. A role there stands for all its nodes:
  {"time":"2s","process":"nemesis/kill","f":"inject",
   "value":{"id":"k","kind":"kill","targets":["n1"]}}
  {"time":"5s","process":"nemesis/kill","f":"cure",
   "value":{"id":"k","kind":"kill"}}

See also: torture help timing.`, "fault", "nemesis")
}

func timingTopic() *cobra.Command {
	return topic("timing", "Phases of a run, speed of nodes and links, and the defaults of both", `A run has three phases. Clients work while faults come and go. Then all faults are healed, and the
cluster recovers. Last, every node must answer the final operations, and a real system must serve
writes and reads again. A TIME is written as 500ms, 90s or 1h30m. In the simulator it is virtual,
and passes much faster.

`+help.Table(
		help.Row{"--time-limit", "duration of client load and faults. In containers the default is 1m, and up to 3m while too few operations have succeeded, or 4m for an upgrade among other faults. In the simulator it is 20s, and for each kind of fault 2s more, or 5s if the kind keeps nodes from answering; it may go on for up to 3 times that, for the same reason."},
		help.Row{"--interval", "typical duration of a fault: a fault lasts up to 4 intervals, and the pause before the next up to 1.5. The default is 3s in containers, and 1.5s in the simulator."},
		help.Row{"--quiet-time", "time without client load at the end of --time-limit, while faults go on. The default is 0, and a hunt varies it."},
		help.Row{"--recovery", "time from healing all faults to the final operations. The default is 10s. It ends sooner once all nodes of a real system serve, if the guarantee allows no lag. With --at and such a guarantee, the default is 100ms, except with --fault or --generator."},
		help.Row{"--timeout", "time after which a client gives up an operation. The default is 1s in the simulator, and 5s in containers. A real system has its own, and yours 2s."},
	)+`

These flags set the load, and the speed of nodes and links:

`+help.Table(
		help.Row{"--clients", "number of concurrent clients. The default is two for each node, or more if they wait long for answers."},
		help.Row{"--rate", "operations per second of all clients together. With 1e6, each client continues as soon as it has an answer."},
		help.Row{"--latency", "spreads the nodes over three regions, with this latency between them: lan (1 ms), wan (40 ms) or geo (120 ms)."},
		help.Row{"--service-time", "in the simulator: time that a node needs for each message, request and timer, one after the other. The default is 0."},
		help.Row{"--sync-time", "make each fsync take this long, to imitate a slow disk; in the simulator or in a real system. The default is 0."},
		help.Row{"--cpus", "in containers: CPU limit of each node, such as 0.1. By default there is none."},
	)+`

In a hunt, --time-limit is the duration of each run. --for limits the real time of the
whole hunt, and --seed-limit that of one seed.`, "time", "defaults")
}

func ownSystemTopic() *cobra.Command {
	return topic("own-system", "Test your own system, from a compose file or an image", `torture tests any system that runs in containers. It needs the nodes, and a client program.
PostgreSQL, MySQL, Redis and etcd have built-in clients, which a compose file or a URL selects.

  torture run --compose postgres.yaml
  torture run --at postgres://app@db.example.org/app
  torture run --compose compose.yaml --client "python3 client.py"
  torture run --image my-store --port 8080 --nodes 3 --client ./client -- serve --fast

With --compose, each service of the file is a role for --aim. torture guesses which services are
nodes, and prints a table of them before it starts. With --image, all nodes have one image, and a
command for it follows "--". These flags describe the nodes. NAME is a service, a pattern with *,
or a node; a value without NAME= is for all nodes.

`+help.Table(
		help.Row{"--treat NAME=KIND,…", "what a service is; see below"},
		help.Row{"--port [NAME=]PORT,…", "port for clients; the default comes from the file or the image"},
		help.Row{"--alive [NAME=]PATH", "liveness probe: an HTTP path that a running node answers, even without a quorum"},
		help.Row{"--data [NAME=]DIR", "directory in which a node stores its data, if that is not a volume already; can be repeated"},
		help.Row{"--fatal-log REGEXP", "a matching line of a node's log is an anomaly; can be repeated"},
		help.Row{"--env-file FILE", "with --compose: file of variables in place of .env; can be repeated"},
		help.Row{"--profile NAME", "with --compose: profile whose services run too; can be repeated"},
		help.Row{"--nodes N", "with --image: number of nodes; the default is 3"},
		help.Row{"--env NAME=VALUE", "with --image: environment variable; can be repeated"},
	)+`

The kinds of --treat are:

`+help.Table(
		help.Row{"node", "gets faults and operations"},
		help.Row{"read-only", "gets faults, and operations that change nothing"},
		help.Row{"internal", "gets faults, but no operations"},
		help.Row{"job", "runs to its end before the run begins"},
		help.Row{"bystander", "runs beside the nodes, without faults or operations"},
		help.Row{"off", "is left out"},
	)+`

A service's key x-torture can say the same, and has the probes ready and leader too.

Nodes are called n1, n2, and so on. Each has its name in TORTURE_NODE, and all in TORTURE_NODES.

--client is a shell command, which runs on this machine once for each concurrent client. With
--client-in SERVICE or IMAGE, it runs in a container in which the nodes' names resolve. The
program reads a JSON request from each line of stdin, and prints a JSON answer as a line. torture
workloads shows these lines. --workload selects one of these, by default the first:
`+help.List(spec.OwnSystem().WorkloadNames())+`

--model names a weaker guarantee for register, such as causal; each client is then a session. For
transactions, pass --workload list-append, and their isolation as --model. See torture help models.

--at HOST:PORT,… tests a system that already runs, without an engine or its faults. The run
writes to it, under keys of its own. hunt --at soaks such a system for any time, in rounds with
fresh keys. Losses across rounds go unchecked. A soak outlasts --for by up to one round.
With --fault COMMAND, the run is a drill: that command is its one fault. --heal COMMAND ends it.

--generator names a program that supplies your own operations. It answers "hello" with an operation
that changes nothing, each "next" with an operation or null, and "final" with a list of operations.
--judge names a program that reads history.jsonl from stdin, and prints anomalies and a verdict:

  {"f":"book","key":0,"value":3}
  {"kind":"double-booking","why":"seat 3 was sold twice","ops":[5,9]}
  {"verdict":"invalid"}, or {"verdict":"valid","checked":["no seat is sold twice"]}

The flags of every target apply, with the defaults --nemesis `+spec.OwnFaults+` and --timeout 2s.
The fault power needs a data directory. --writeback says which unsynced writes survive it:

`+help.Table(
		help.Row{"none", "no write; this is the default"},
		help.Row{"ordered", "a random prefix of the writes to each file"},
		help.Row{"pages", "each page of 4 KiB with probability ½"},
		help.Row{"strict", "no write, and no creation, rename or removal without a sync of its directory"},
	)+`

As on ext4, a rename syncs nothing. Except under strict, the next sync of any file makes it durable, with the data of a replacing file.
Until then, ordered and pages lose it with probability ½, together with all unsynced writes. In each model, sync and syncfs make all data and names durable.

See also: torture run --help, torture help faults, torture doctor.`, "compose", "image", "client")
}

func historiesTopic() *cobra.Command {
	return topic("histories", "Format of a history file, for check and convert", `A history has Jepsen's form: an operation is an invocation and a completion by the same process.

  {"process":0,"type":"invoke","f":"write","key":"x","value":1}
  {"process":0,"type":"ok","f":"write","key":"x","value":1}
  {"process":1,"type":"invoke","f":"read","key":"x"}
  {"process":1,"type":"ok","f":"read","key":"x","value":1}

`+help.Table(
		help.Row{"process", "a client's number, or the name of a node or a nemesis"},
		help.Row{"type", "invoke; ok: it took effect; fail: it did not; info: the outcome is unknown"},
		help.Row{"f, value", "the operation, and its argument or result; torture help checkers has those of each checker"},
		help.Row{"key", "the object, if there are several; with --independent, values are [key value] tuples instead"},
		help.Row{"index, time", "optional: the position from 0, and nanoseconds since the beginning"},
		help.Row{"node, error", "optional: the node that the client asked, and why the operation did not succeed"},
		help.Row{"final", "optional: true if the operation belongs to the phase after the last fault"},
		help.Row{"torture/ops", "in torture's own files: the number of ops, or why the history is incomplete and never valid"},
	)+`

A file holds JSON Lines, a JSON array, a sequence of JSON objects, or Jepsen's EDN. It may be
compressed by gzip, bzip2 or zstd. If it has only completions, pass --compact. If its operations or
fields have other names than a checker knows, pass --rename OLD=NEW.

The order of the file is the order of events. If the times contradict it, check judges both orders.
The verdict is the one that both give, else unknown. --order file and --order time select one.
By the times, calls of different clients overlap if one ends when the other begins.

--max-record and --max-ratio raise the limits on the length of a line and on the compression.
torture help limits lists further limits.`, "history", "format", "formats")
}

func generatorsTopic() *cobra.Command {
	var rows []help.Row
	for _, k := range synth.Kinds() {
		rows = append(rows, help.Row{k.Name, join(k.Anomalies)})
	}
	return topic("generators", "Synthetic histories that the gen command can produce", `torture gen KIND --anomaly NAME plants one of these anomalies:

`+help.Table(rows...)+`

--model selects the isolation level of the database, for list-append and rw-register:

`+help.List(synth.Models())+`

For register, --model is linearizable, or selects a replicated store:

`+help.List(object.KeyValueModels())+`

The anomalies of such a store are:

`+help.List(synth.StoreAnomalies())+`

See also: torture gen --help, torture help anomalies.`)
}

func runFilesTopic() *cobra.Command {
	return topic("run-files", "Files that a run writes, including reports for CI", `Each run has a directory in the folder runs, or in the folder that --store names.

`+help.Table(
		help.Row{"report.html", "the verdict for people, with a drawing, all calls and the logs; open it in a browser"},
		help.Row{"result.json", "the verdict with its reasons; torture check rewrites it and the report"},
		help.Row{"history.jsonl", "every operation, fault and record of a node"},
		help.Row{"run.json", "all that torture replay needs: target, flags, seed, load and faults"},
		help.Row{"schedule.jsonl", "the operations and faults of a shrunk or replayed run"},
		help.Row{"trace.jsonl", "the messages, writes and syncs of a shrunk simulated run, or of an explored one"},
		help.Row{"nodes/n1/log", "the output of a node in its container"},
		help.Row{"system.json", "for a real system: its containers, images and client command, with their secrets"},
		help.Row{"torture.log", "what torture did"},
	)+`

run, hunt, merge, explore, check and selftest also write files for a CI system:

`+help.Table(
		help.Row{"--junit FILE", "JUnit XML, with a test case for each guarantee or planted bug"},
		help.Row{"--summary FILE", "Markdown; it is appended if $GITHUB_STEP_SUMMARY names the file"},
	)+`

Reports and these files mask passwords. torture share copies runs without the files that have them.

See also: torture list --help, torture prune --help, torture help exit-status.`, "runs", "report", "ci")
}

func exitStatusTopic() *cobra.Command {
	return topic("exit-status", "Verdicts and exit codes", `EXIT STATUS
    0  valid: every guarantee held
    1  invalid: a guarantee was broken
    2  unknown: a checker could not decide, an exploration has states left, the command was
       interrupted, something outside disturbed the cluster, or shrink could not repeat the failure
    3  vacuous: too little happened for a verdict to mean anything
  254  wrong usage, or unreadable input
  255  torture itself failed or crashed, a client program is broken, or a real system did not start

Over several runs the most severe code wins: 255, then 1, 2, 3, and 0 if all are valid. A hunt
tolerates some vacuous seeds, and is vacuous itself if most of its seeds are. It is vacuous
too if at least three seeds had one kind of fault, and all of these are vacuous. A soak is unknown if
it has valid rounds, but its system stops taking some kind of write.`, "exit-codes", "exit", "verdicts")
}
