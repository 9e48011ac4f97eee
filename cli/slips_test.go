package cli

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// Errors about the command line suggest what the user may have meant.
func TestSlips(t *testing.T) {
	t.Setenv("DOCKER_HOST", clitest.NoEngine)
	for args, want := range map[string]string{
		// Commands
		"rn raft":                `unknown command "rn": did you mean torture run? (see torture --help)`,
		"raft":                   `unknown command "raft": a target comes after the command: torture run raft (see torture --help)`,
		"raft hunt --seeds 5":    `torture hunt raft (see`,
		"show raft":              `did you mean torture targets show?`,
		"version":                `did you mean torture --version?`,
		"frobnicate":             `unknown command "frobnicate" (see torture --help)`,
		"help rn":                `unknown command or topic "rn": did you mean torture help run?`,
		"help falts":             `did you mean torture help faults?`,
		"help bank":              `did you mean torture help checkers bank?`,
		"help raft":              `did you mean torture help run raft?`,
		"help stale-read":        `did you mean torture help anomalies stale-read?`,
		"help checker bnak":      `there is no checker "bnak"`,
		"help checker kafk":      `did you mean kafka?`,
		"help anomaly stale-red": `did you mean stale-read?`,
		"help faults kill":       `help faults takes no argument`,
		"faults":                 `unknown command "faults": did you mean torture help faults?`,
		"checker history.edn":    `unknown command "checker"`,
		"run total raft":         `run total takes no argument, and got "raft": it works on one target (see torture run total --help)`,
		"hunt total 50":          `hunt total takes no argument, and got "50" (see`,
		"list raft":              `list takes no argument, and got "raft": did you mean --target raft?`,
		"targets raft":           `did you mean torture targets show raft?`,
		"run total help":         `did you mean --help?`,
		"run total seed=7":       `did you mean --seed=7?`,
		"run total nemesis x":    `did you mean --nemesis?`,
		"doctor raft":            `doctor takes no argument, and got "raft" (see`,
		"prune --keep 5 total":   `did you mean --target total?`,

		// Several values
		"run total --nemesis partition kill":           `several are separated by commas: --nemesis partition,kill (see`,
		"run total --nemesis partition, kill":          `--nemesis partition,kill (see`,
		"run total --nemesis=kill pause --seed 1":      `--nemesis kill,pause (see`,
		"list --verdict valid invalid":                 `--verdict valid,invalid (see`,
		"run raft --pre-vote false":                    `run raft takes no argument, and got "false": did you mean --pre-vote=false?`,
		"run total --swarm true --seed 1":              `did you mean --swarm=true?`,
		"run total --seed 1 kill":                      `run total takes no argument, and got "kill" (see`,
		"run total --store x --json kill --nemesis al": `run total takes no argument, and got "kill" (see`,

		// Values
		"run total --seed abc":                     `invalid argument "abc" for "--seed" flag: want a whole number from 0 on (see`,
		"run total --seed -1":                      `want a whole number from 0 on`,
		"run total --seed 99999999999999999999999": `want a smaller number`,
		"hunt total --seeds 1e3":                   `want a whole number (see`,
		"run total --rate fast":                    `want a number, such as 0.5`,
		"run total --time-limit 10":                `want a duration with its unit, such as 10s or 10m`,
		"run total --time-limit ten":               `want a duration, such as 500ms, 90s or 1h30m`,
		"run total --json=perhaps":                 `want true or false`,
		"run raft --snapshot-every x":              `want a whole number from `,
		"run total --max-record x":                 `want a size from 1 to`,

		// Flags
		"run total -seed 7":            `unknown shorthand flag: 's' in -seed: did you mean --seed?`,
		"run total -nemesis=kill":      `did you mean --nemesis=kill?`,
		"run total -x":                 `unknown shorthand flag: 'x' in -x (see`,
		"hunt total --swarm":           `unknown flag: --swarm: torture run total has it`,
		"hunt total --seed 17":         `unknown flag: --seed: torture run total has it`,
		"run total --seeds 17":         `unknown flag: --seeds: torture hunt total has it`,
		"run total --version":          `unknown flag: --version: torture has it`,
		"run totl --world sim":         `there is no target "totl": did you mean total?`,
		"hunt --reads index":           `unknown flag: --reads: flags of a target come after its name`,
		"run total --sede 1":           `unknown flag: --sede: did you mean --seed?`,
		"run total --limit 1s":         `it is a flag of the command shrink; did you mean --time-limit?`,
		"run total --faults kill":      `torture explore total has it; did you mean --nemesis?`,
		"hunt total --duration 1m":     `unknown flag: --duration: did you mean --for?`,
		"run total --reads log":        `unknown flag: --reads: it is a flag of the targets chain, primary, raft`,
		"run total --compose c.yaml":   `torture run has it for your own system, without a target`,
		"list --keep 3":                `unknown flag: --keep: it is a flag of the command prune`,
		"check x --nemesis kill":       `it is a flag of the commands hunt, matrix, run`,
		"run total --nemsis kill":      `did you mean --nemesis?`,
		"bench primary --run-limit 0":  `--run-limit 0s: want more than 0`,
		"bench primary --run-limit -5": `with its unit, such as 5s or 5m`,

		"bench raft --all":                      `--all cannot be combined with a target (raft). Pass only one of them`,
		"run total --world sim --nemesis kill,": `--nemesis: nemesis "kill,": the name of a fault is missing next to a comma`,
	} {
		d := do(t, strings.Fields(args)...)
		d.Want(t, exitUsage, want)
		if strings.Contains(d.Stderr, "strconv") || strings.Contains(d.Stderr, `\t`) || strings.Count(d.Stderr, "\n") != 1 {
			t.Errorf("torture %s: %s", args, d.Stderr)
		}
	}
}

// A budget larger than the cluster is accepted with a note.
func TestBudgetBeyondTheCluster(t *testing.T) {
	short.Skip(t, "repeated checks of whole runs")
	for args, want := range map[string]string{
		"run total --world sim --budget 9":                   "--budget 9: the cluster has 5 nodes",
		"run total --world sim --budget 5":                   "",
		"run total --world sim --nodes 3 --budget 4":         "the cluster has 3 nodes",
		"run total --world sim --budget 1;sequencer=6":       "the cluster has 5 nodes",
		"run total --world sim --swarm --budget 9":           "the cluster has 7 nodes",
		"hunt total --seeds 1 --no-shrink --budget 9":        "the cluster has 7 nodes",
		"hunt total --seeds 1 --no-shrink --budget minority": "",
	} {
		d := do(t, append(strings.Fields(args), "--time-limit", "1s", "--nemesis", "none", "--store", t.TempDir())...)
		if noted := strings.Contains(d.Stderr, "note: --budget"); d.Code == exitUsage || noted != (want != "") || !strings.Contains(d.Stderr, want) {
			t.Errorf("torture %s: exit code %d, %s", args, d.Code, d.Stderr)
		}
	}
}
