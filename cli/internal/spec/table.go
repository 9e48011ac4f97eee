package spec

import (
	"slices"
	"strconv"
	"strings"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/internal/nemesis/sequence"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/system"
)

// Defaults that other commands and the help topics share.
const (
	HeartbeatDefault = 30 * time.Second // time between two lines of progress
	PodsDefault      = 8
	ProgramSeedLimit = 10 * time.Minute // default of --seed-limit with --bin, whose runs may take place in real time
)

// OwnGroup is the heading of the flags that name a user's system and its client.
const OwnGroup = "Your own system"

// table has all flags of run and hunt, except for those that a target declares. A row without a scope
// decides the run. A target's flag replaces the row of its name. A new row needs the trait yields, so that this holds for an enum too.
var table = slices.Concat(
	group("Main flags", []Flag{{
		Name: "world", field: func(s *Spec) any { return &s.World },
		traits: essential | hiddenForReal | starts, adapt: adaptWorld,
	}, {
		Name: "time-limit", field: func(s *Spec) any { return &s.Base.TimeLimit },
		traits: essential | positive, adapt: adaptTimeLimit,
		Usage: "duration of the load and the faults, such as 30s (default 1m in containers, 20s or more in sim)",
	}, {
		Name: "nodes", field: func(s *Spec) any { return &s.Base.Nodes },
		traits: essential | positive | starts | declares, adapt: adaptNodes,
		Usage: "number of nodes",
	}, {
		Name: "workload", field: func(s *Spec) any { return &s.Base.Workload },
		traits: essential | drawsOps, adapt: adaptWorkload,
	}, {
		Name: "model", field: func(s *Spec) any { return &s.Base.Model },
		traits: yields | drawsOps, adapt: adaptModel,
		Usage: "consistency model to check, such as causal or sequential for registers (default: the target's own guarantees)",
	}, {
		Name: "nemesis", Value: "KINDS", field: func(s *Spec) any { return &s.Nemesis },
		traits: essential | injects | drawsFaults, initial: "all", List: true, adapt: adaptNemesis,
	}, {
		Name: "bug", field: func(s *Spec) any { return &s.Base.Bug },
		traits: essential | hiddenForReal | notForPrograms, adapt: adaptBug,
	}, {
		Name: "seed", field: func(s *Spec) any { return &s.Seed },
		traits: essential | runOnly,
		Usage:  "seed of the faults and load; in sim, of the whole run (default: random)",
	}, {
		Name: "swarm", field: func(s *Spec) any { return &s.Swarm },
		traits: runOnly,
		Usage:  "derive random values from --seed for the flags that you omit, as a hunt does; use it to repeat a hunt's run",
	}, {
		Name: "seeds", field: func(s *Spec) any { return &s.Search.Seeds },
		scope: ofSearch, traits: essential | huntOnly | positive, initial: "1000",
		Usage: "stop after N runs, each with its own seed, even if --for has time left",
	}, {
		Name: "for", field: func(s *Spec) any { return &s.Search.For },
		scope: ofSearch, traits: essential | huntOnly | positive,
		Usage: "wall-clock time after which the hunt ends, such as 10m (default: no limit)",
	}}),
	group("Search", []Flag{{
		Name: "first", field: func(s *Spec) any { return &s.Search.First },
		scope: ofSearch, traits: huntOnly,
		Usage: "first seed (default 0)",
	}, {
		Name: "workers", field: func(s *Spec) any { return &s.Search.Workers },
		scope: ofSearch, traits: huntOnly | positive,
		Usage: "parallel runs (default: one for each available core; in containers, as many as the machine's load allows)",
	}, {
		Name: "keep-going", field: func(s *Spec) any { return &s.Search.KeepGoing },
		scope: ofSearch, traits: essential | huntOnly,
		Usage: "continue after an invalid run, save all such runs, and group them by symptom",
	}, {
		Name: "known", Value: "FILE", field: func(s *Spec) any { return &s.Search.Known },
		scope: ofSearch, traits: huntOnly | yields,
		Usage: "file that lists known finds (symptoms of invalid runs), which then do not fail the hunt",
	}, {
		Name: "shard", Value: "I/N", field: func(s *Spec) any { return &s.Search.Shard },
		scope: ofSearch, traits: huntOnly | yields,
		Usage: "run only this part of the seeds, such as 2/8; the merge command combines the results",
	}, {
		Name: "on", Value: "kubernetes", field: func(s *Spec) any { return &s.Pods.On },
		scope: ofJob, traits: huntOnly, Choices: []string{OnKubernetes},
		Usage: "run the hunt in pods of your cluster; see the help topic kubernetes",
	}, {
		Name: "no-shrink", field: func(s *Spec) any { return &s.Search.NoShrink },
		scope: ofSearch, traits: huntOnly,
		Usage: "do not replay and shrink invalid runs",
	}, {
		Name: "steady", field: func(s *Spec) any { return &s.Search.Steady },
		scope: ofSearch, traits: huntOnly,
		Usage: "do not randomize the settings that you omit, but use their defaults",
	}, {
		Name: "seed-limit", field: func(s *Spec) any { return &s.Search.SeedLimit },
		scope: ofSearch, traits: huntOnly | positive,
		Usage: "wall-clock timeout of each run (default 1m; 10m with --bin; no limit in containers)",
	}, {
		Name: "twice", field: func(s *Spec) any { return &s.Search.Twice },
		scope: ofSearch, traits: huntOnly | hiddenForReal | notForPrograms, initial: "50",
		Usage: "check determinism by simulating every Nth seed twice; 0 disables the check",
	}, {
		Name: "heartbeat", field: func(s *Spec) any { return &s.Search.Heartbeat },
		scope: ofOutput, traits: huntOnly, initial: HeartbeatDefault.String(),
		Usage: "time between progress lines if stderr is not a terminal; 0: no lines",
	}}),
	group("With --on kubernetes", []Flag{{
		Name: "registry", Value: "REPOSITORY", field: func(s *Spec) any { return &s.Pods.Registry },
		scope: ofJob, traits: huntOnly,
		Usage: "repository to which the pods' image is pushed",
	}, {
		Name: "pods", field: func(s *Spec) any { return &s.Pods.Count },
		scope: ofJob, traits: huntOnly | positive, initial: strconv.Itoa(PodsDefault),
		Usage: "number of pods, each with one shard",
	}, {
		Name: "pod-image", Value: "REF", field: func(s *Spec) any { return &s.Pods.Image },
		scope: ofJob, traits: huntOnly,
		Usage: "base image for torture and your client in each pod. It must have your client's runtime, such as python:3 (default: the same image as --engine-image)",
	}, {
		Name: "engine-image", Value: "REF", field: func(s *Spec) any { return &s.Pods.EngineImage },
		scope: ofJob, traits: huntOnly, initial: "docker:29-dind",
		Usage: "image of the Docker Engine in each pod",
	}, {
		Name: "print-job", field: func(s *Spec) any { return &s.Pods.PrintJob },
		scope: ofJob, traits: huntOnly,
		Usage: "print the Kubernetes Job instead of creating it; torture still pushes its image, and creates any Secret that the Job needs",
	}}),
	group("Faults", []Flag{{
		Name: "aim", Value: "VICTIMS", field: func(s *Spec) any { return &s.Base.Aim },
		traits: injects | drawsFaults, adapt: adaptAim,
	}, {
		Name: "trigger", Value: "[KINDS=]EVENT", field: func(s *Spec) any { return &s.Base.Triggers },
		traits: injects | drawsFaults, adapt: adaptTrigger,
		Usage: "inject faults when EVENT occurs, instead of at random times. EVENT is disk (a write, sync, rename or unlink), leader (an election), log:REGEXP (a matching log line) or send[:SERVICE] (a node sends data). To trigger only some kinds of faults, name them first, as in kill=disk. The flag can be repeated",
	}, {
		Name: "sequence", Value: "NAME", field: func(s *Spec) any { return &s.Base.Sequence },
		traits: realOnly | injects | drawsFaults | yields, Choices: sequence.Names(),
		Usage: "instead of random faults, repeat a scripted scenario, such as crashing a node again during its recovery. The scenarios are described in docs/reference/triggers.md#sequences: " + strings.Join(sequence.Names(), ", "),
	}, {
		Name: "budget", Value: "NODES", field: func(s *Spec) any { return &s.Base.Budget },
		traits: injects | drawsFaults, initial: "minority", Choices: []string{"minority", "all", "1", "2"},
		Usage: "how many nodes may be down at once: none, minority, all, or a number",
	}, {
		Name: "interval", field: func(s *Spec) any { return &s.Base.Interval },
		traits: positive | injects | drawsFaults,
		Usage:  "typical duration of a fault (default 3s in containers, 1.5s in sim)",
	}, {
		Name: "schedule", Value: "FILE", field: func(s *Spec) any { return &s.Schedule },
		traits: runOnly | injects,
		Usage:  "file of faults to inject, instead of random ones",
	}, {
		Name: "writeback", Value: "MODE", field: func(s *Spec) any { return &s.Base.Writeback },
		traits: realOnly | injects, Choices: names(system.Writebacks),
		Usage: "which unsynced writes survive a power loss: none (all are lost; the default), ordered (a prefix of each file's writes), pages (random pages), or strict (like none, but new and renamed files also need an fsync of their directory)",
	}}),
	group("Load and timing", []Flag{{
		Name: "clients", field: func(s *Spec) any { return &s.Base.Clients },
		traits: positive, adapt: adaptClients,
		Usage: "concurrent clients (default: two for each node, more if answers are slow)",
	}, {
		Name: "rate", field: func(s *Spec) any { return &s.Base.Rate },
		traits: positive, initial: "100", adapt: adaptRate,
		Usage: "operations per second of all clients together; use 1e6 for no limit",
	}, {
		Name: "read-share", field: func(s *Spec) any { return &s.ReadShare },
		traits: drawsOps,
		Usage:  "share of read-only operations, from 0 to 1 (default: the workload's own)",
	}, {
		Name: "keys", field: func(s *Spec) any { return &s.Base.Keys },
		traits: drawsOps,
		Usage:  "distribution of keys: " + strings.Join(gen.Distributions, ", ") + "; add the number of keys as in uniform:1000 (default: the workload's own)",
	}, {
		Name: "variants", Value: "NAME,…", field: func(s *Spec) any { return (*commaList)(&s.Base.Variants) },
		traits: realOnly | yields | drawsOps,
		Usage:  "variants of the workload, such as write-once or deletes, or none; the workloads command lists them (default: random ones in a hunt, otherwise usually none)",
	}, {
		Name: "latency", field: func(s *Spec) any { return &s.Base.Latency },
		traits: injects, Choices: run.Latencies,
		Usage: LatencyUsage,
	}, {
		Name: "timeout", field: func(s *Spec) any { return &s.Base.Timeout },
		traits: positive, adapt: adaptTimeout,
		Usage: "timeout of a client operation (default 5s in containers, 1s in sim)",
	}, {
		Name: "recovery", field: func(s *Spec) any { return &s.Base.Recovery },
		traits: positive,
		Usage:  "time that the system gets to recover after all faults are healed, before the final operations, such as reads of all keys (default 10s; with --at often 100ms, see the help topic timing)",
	}, {
		Name: "max-outage", field: func(s *Spec) any { return &s.MaxOutage },
		traits: yields,
		Usage:  "longest time for which the reads or the writes of any part of the data may fail or hang. With 0, no request may fail, and one may wait only until --timeout. Time does not count while torture has taken a majority or a whole service away (default: no limit)",
	}, {
		Name: "quiet-time", field: func(s *Spec) any { return &s.Base.Quiet },
		traits: injects,
		Usage:  "stop the clients this long before --time-limit, while the faults continue",
	}, {
		Name: "service-time", field: func(s *Spec) any { return &s.Base.ServiceTime },
		traits: positive | hiddenForReal,
		Usage:  "in the simulator: time that a node needs for each message, request and timer",
	}, {
		Name: "sync-time", field: func(s *Spec) any { return &s.Base.SyncTime },
		traits: positive | starts,
		Usage:  "make each fsync take this long, to imitate a slow disk; in the simulator or in a real system",
	}}),
	group(OwnGroup, []Flag{{
		Name: "compose", Value: "FILE", field: func(s *Spec) any { return &s.System.Compose },
		traits: essential | ownOnly | starts,
		Usage:  "test the services of this compose file or directory; repeat it for override files",
	}, {
		Name: "env-file", Value: "FILE", field: func(s *Spec) any { return &s.System.EnvFiles },
		traits: ownOnly | starts | yields,
		Usage:  "with --compose: read the compose file's variables from this file, and not from .env; can be repeated",
	}, {
		Name: "profile", Value: "NAME", field: func(s *Spec) any { return &s.System.Profiles },
		traits: ownOnly | starts | yields,
		Usage:  "with --compose: also run the services of this profile; can be repeated",
	}, {
		Name: "client", Value: "COMMAND", field: func(s *Spec) any { return &s.System.Client },
		traits: essential | realOnly | private,
		Usage:  "your client program, a shell command: JSON lines on stdin and stdout; or a URL such as postgres://USER:PASSWORD@/DATABASE, which selects a built-in client (default: the built-in client of a compose file's database)",
	}, {
		Name: "client-in", Value: "SERVICE", field: func(s *Spec) any { return &s.System.ClientIn },
		traits: realOnly | starts,
		Usage:  "run the client in a container of this service or image, on the nodes' network",
	}}),
	group("Containers", []Flag{{
		Name: "image", Value: "REF", field: func(s *Spec) any { return &s.System.Image },
		traits: realOnly | starts,
		Usage:  "image of all nodes",
	}, {
		Name: "upgrade", Value: "[SERVICE=]IMAGE", field: func(s *Spec) any { return &s.System.Upgrades },
		traits: realOnly | starts | yields,
		Usage:  "upgrade the nodes or a service to this image or release, one node at a time; can be repeated",
	}, {
		Name: "treat", Value: "NAME=KIND,…", field: func(s *Spec) any { return &s.System.Nodes.Treat },
		traits: ownOnly,
		Usage:  "the part that a service or container plays in the test: node (gets requests and faults), read-only (gets reads and faults), internal (gets faults but no requests), job (a setup container that runs once), bystander (runs without faults) or off (not started); NAME may contain *",
	}, {
		Name: "port", Value: "[NAME=]PORT,…", field: func(s *Spec) any { return &s.System.Nodes.Port },
		traits: ownOnly | starts,
		Usage:  "container port that clients connect to, or NAME=none (default: from the compose file or the image)",
	}, {
		Name: "alive", Value: "[NAME=]PATH", field: func(s *Spec) any { return &s.System.Nodes.Alive },
		traits: ownOnly | starts,
		Usage:  "liveness probe: an HTTP path that a running node answers, even without a quorum",
	}, {
		Name: "data", Value: "[NAME=]DIR", field: func(s *Spec) any { return &s.System.Nodes.Data },
		traits: ownOnly | starts,
		Usage:  "directory in which a node stores its data, if that is not a volume already; can be repeated",
	}, {
		Name: "fatal-log", Value: "REGEXP", field: func(s *Spec) any { return &s.System.Nodes.FatalLog },
		traits: ownOnly | starts,
		Usage:  "report matching lines in a node's log as anomalies; can be repeated",
	}, {
		Name: "env", Value: "NAME=VALUE", field: func(s *Spec) any { return &s.System.Env },
		traits: ownOnly | starts | declares | private,
		Usage:  "with --image: environment variable as NAME=value; can be repeated",
	}, {
		Name: "cpus", field: func(s *Spec) any { return &s.Base.CPUs },
		traits: positive | starts,
		Usage:  "in containers: CPU limit of each node, such as 0.1 (default: none)",
	}, {
		Name: "publish", Value: "ADDRESS", field: func(s *Spec) any { return &s.Common.Publish },
		scope: ofMachine, traits: common | starts,
	}, {
		Name: "binary", Value: "FILE", field: func(s *Spec) any { return &s.Common.Binary },
		scope: ofMachine, traits: common | starts,
	}}),
	group(OwnGroup, []Flag{{
		Name: "at", Value: "HOST:PORT,…", field: func(s *Spec) any { return (*addressList)(&s.System.At) },
		traits: essential | ownOnly, adapt: adaptAt,
		Usage: "test a running system at these addresses, or at a URL that begins with postgres://, mysql://, redis://, redis+sentinel:// or etcd://, and needs no --client. The test writes to it. It has no faults, unless you pass --fault",
	}, {
		Name: "fault", Value: "COMMAND", field: func(s *Spec) any { return &s.Drill.Fault },
		traits: essential | ownOnly | private | yields,
		Usage:  "with --at: a shell command that causes a fault, such as a failover. Each run executes it once, after a quarter of --time-limit",
	}, {
		Name: "heal", Value: "COMMAND", field: func(s *Spec) any { return &s.Drill.Heal },
		traits: ownOnly | private | yields,
		Usage:  "a shell command that ends the fault of --fault. It runs --interval after that command, or at once after an error or an interrupt",
	}, {
		Name: "generator", Value: "COMMAND", field: func(s *Spec) any { return &s.System.Generator },
		traits: ownOnly | private,
		Usage:  "your program that supplies the operations, in place of --workload; a shell command",
	}, {
		Name: "judge", Value: "COMMAND", field: func(s *Spec) any { return &s.System.Judge },
		traits: ownOnly | private,
		Usage:  "your program that checks the history, besides the workload's checker; a shell command",
	}}),
	group("Input and output", []Flag{{
		Name: "dry-run", field: func(s *Spec) any { return &s.DryRun },
		scope: ofOutput, traits: essential | yields,
		Usage: "validate files and flags, and print the plan; starts nothing, and needs no Docker",
	}, {
		Name: "junit", Value: "FILE", field: func(s *Spec) any { return &s.Common.JUnit },
		scope: ofOutput, traits: common,
	}, {
		Name: "summary", Value: "FILE", field: func(s *Spec) any { return &s.Common.Summary },
		scope: ofOutput, traits: common,
	}, {
		Name: "store", Value: "DIR", field: func(s *Spec) any { return &s.Common.Store },
		scope: ofMachine, traits: common,
	}, {
		Name: "json", field: func(s *Spec) any { return &s.Common.JSON },
		scope: ofOutput, traits: essential | common,
	}, {
		Name: "verbose", field: func(s *Spec) any { return &s.Common.Verbose },
		scope: ofSearch, traits: essential | common,
	}, {
		Name: "max-record", field: func(s *Spec) any { return (*Size)(&s.Common.Limits.Record) },
		scope: ofReader, traits: common,
	}, {
		Name: "max-ratio", field: func(s *Spec) any { return &s.Common.Limits.Ratio },
		scope: ofReader, traits: common,
	}}),
)

// group returns flags under a heading of the help.
func group(title string, flags []Flag) []Flag {
	for i := range flags {
		flags[i].Group = title
	}
	return flags
}

// MainFlags returns the names of the flags with which the help begins.
func (c Form) MainFlags() []string {
	if c.Command == Hunt {
		return strings.Fields("seeds for world nodes workload model nemesis bug time-limit")
	}
	return strings.Fields("world time-limit nodes workload model nemesis bug seed swarm")
}
