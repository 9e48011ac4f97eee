package store

import (
	"fmt"
	"time"

	"github.com/torture-harness/torture/histories"
)

// ManifestVersion is the version of the format that this package writes. It also reads all
// earlier versions, see migrate.go.
const ManifestVersion = 5

// Manifest holds all parameters of a run, so that the run can be repeated. It is stored as
// run.json.
type Manifest struct {
	Version  int               `json:"version"`         // version of the format; see ManifestVersion
	ID       string            `json:"id"`              // name of the run and of its directory
	Target   string            `json:"target"`          // name of the system under test
	Workload string            `json:"workload"`        // what the clients do
	Model    string            `json:"model,omitempty"` // consistency model of transactions; "": the workload takes none
	Bug      string            `json:"bug,omitempty"`   // the planted bug
	Flags    map[string]string `json:"flags,omitempty"` // flags of the system under test, such as reads=index
	World    string            `json:"world"`           // where the nodes run: sim (simulator), docker (containers), external (without torture) or explore
	Seed     uint64            `json:"seed"`            // seed of the faults and the load
	Nodes    int               `json:"nodes"`           // number of nodes
	Clients  int               `json:"clients"`         // number of clients

	System    bool     `json:"system,omitempty"`    // the nodes were not written for torture; system.json declares them
	Services  []string `json:"services,omitempty"`  // service of each node, if a compose file or an image is the target
	Writeback string   `json:"writeback,omitempty"` // model of a system's disks in a power loss; "": the run has none

	Program *Program `json:"program,omitempty"` // nil unless the nodes are processes of the user's program, as with --bin

	// Settings are the values of a system's declared settings that were drawn or given. They serve only the
	// reader, since Flags and system.json have their effect.
	Settings map[string]string `json:"settings,omitempty"`

	Triggers []string `json:"triggers,omitempty"` // events at which faults fall, each as a value of --trigger
	Sequence string   `json:"sequence,omitempty"` // sequence of faults whose rounds replace the random faults

	Drill *Drill `json:"drill,omitempty"` // nil unless the run's fault is a command of the user, as with --fault

	Rate      float64       `json:"rate"`            // operations per second, all clients together
	TimeLimit time.Duration `json:"time-limit"`      // duration of the main phase, with clients and faults, ns
	Quiet     time.Duration `json:"quiet,omitempty"` // length of the last part of TimeLimit, in which clients pause while faults continue, ns
	Timeout   time.Duration `json:"timeout"`         // time after which a client gives up an operation, ns
	Recovery  time.Duration `json:"recovery"`        // time from the cure of the last fault to the clients' final operations, ns

	// MaxOutage is the longest time for which the reads or the writes of any part of the data may fail, in ns. With 0,
	// no request may fail. nil: outages are measured, but not judged.
	MaxOutage *time.Duration `json:"max-outage,omitempty"`

	// EarlyRecovery is true if the final operations may begin before Recovery has passed. They do so
	// once a real system serves, if its guarantee allows no lag.
	EarlyRecovery bool `json:"early-recovery,omitempty"`

	// DefaultRecovery is true if the user has chosen no Recovery for a real system. It is then no
	// deadline for data that may lag.
	DefaultRecovery bool `json:"default-recovery,omitempty"`

	// Application is true if the system has services behind the nodes that take clients. A fault that takes
	// such a service away is then conclusive, and the load goes on after the last cure.
	Application bool `json:"application,omitempty"`

	// TimeLimitMax is the duration up to which the main phase goes on while too few operations
	// have succeeded under some kinds of faults, in ns. 0: it ends at TimeLimit.
	TimeLimitMax time.Duration `json:"time-limit-max,omitempty"`

	ServiceTime time.Duration `json:"service-time,omitempty"` // time that a simulated node takes for each message, request and timer, ns
	SyncTime    time.Duration `json:"sync-time,omitempty"`    // time that a simulated node or a real system takes for each sync of its disk, ns
	CPUs        float64       `json:"cpus,omitempty"`         // maximum number of processors that a node in a container uses; 0: no limit
	Latency     string        `json:"latency,omitempty"`      // distance between nodes: lan, wan or geo; "": they are in one rack

	Load []Phase `json:"load,omitempty"` // phases of the request rate, repeated in a cycle; nil: the rate is constant
	Keys string  `json:"keys,omitempty"` // distribution by which operations choose their keys; "": that of the workload

	// FaultsDrawn means that a seed has chosen Aim and Sequence, and not the user. A run in containers then
	// departs from them where they would leave it without a verdict.
	FaultsDrawn bool `json:"faults-drawn,omitempty"`

	Variants []string `json:"variants,omitempty"` // variants of the workload, such as deletes
	// VariantsDrawn means that a seed has drawn Variants, so the run drops those that its client lacks.
	// It is false again once the run has done so.
	VariantsDrawn   bool     `json:"variants-drawn,omitempty"`
	VariantsLacking []string `json:"variants-lacking,omitempty"` // variants that seeds can draw, but that the client lacks
	// SizedFor is the time limit from which the sizes of large values follow, in ns. A replay keeps
	// that of its original run. 0 means TimeLimit.
	SizedFor time.Duration `json:"sized-for,omitempty"`

	FirstKey int `json:"first-key,omitempty"` // number of the first key; not 0 at a system that has the data of earlier runs

	ReadShare *float64 `json:"read-share,omitempty"` // share of operations that only read; nil: that of the workload

	Nemesis    []string      `json:"nemesis,omitempty"`    // kinds of faults to inject
	Aim        string        `json:"aim,omitempty"`        // expression that selects the victims of faults
	Interval   time.Duration `json:"interval,omitempty"`   // typical duration of a fault, which may last up to 4 times as long, ns
	Budget     string        `json:"budget,omitempty"`     // how many nodes may be out of service at once, such as "minority" or "2"
	Outages    bool          `json:"outages,omitempty"`    // faults that put nodes out of service take turns, last long, and use up the budget
	Swarm      bool          `json:"swarm,omitempty"`      // parameters that were not given were drawn from the seed
	Conditions *Conditions   `json:"conditions,omitempty"` // simulated links and clocks; nil: those of a rack with little load
	Schedule   bool          `json:"schedule,omitempty"`   // the run replayed the file schedule.jsonl
	End        time.Duration `json:"end,omitempty"`        // minimum duration of a replay, ns
	Reigns     []Reign       `json:"reigns,omitempty"`     // leaders over time in the run that is replayed: a fault that struck a leader there strikes one in the replay, too
	Done       []Done        `json:"done,omitempty"`       // when injections and cures were complete in the run that is replayed, so that the replay can wait for them

	Explored *Explored `json:"explored,omitempty"` // the steps of a run in the world explore

	Args     []string  `json:"args,omitempty"`     // the command line
	Revision string    `json:"revision,omitempty"` // revision of torture's source, with "+dirty" if it was changed
	Build    string    `json:"build,omitempty"`    // first digits of the program's SHA-256
	Started  time.Time `json:"started"`            // time of day at the start
}

// Drill has the shell commands of a drill, with their secrets masked. They serve only the reader: torture never
// executes a command that it has read from a manifest's Drill.
type Drill struct {
	Fault string `json:"fault"`
	Heal  string `json:"heal,omitempty"` // "": the system had to recover by itself
}

// Program describes the program of a simulated run. Its command is the flag bin in Manifest.Flags.
type Program struct {
	Files    []string `json:"files,omitempty"`     // the arguments of the command that are files
	Digest   string   `json:"digest,omitempty"`    // first digits of the SHA-256 of the executable and these files
	RealTime string   `json:"real-time,omitempty"` // why the program ran in real time; "": it ran in virtual time
}

// Done is the time at which an injection or a cure was complete in the run from which a
// schedule was recorded. A replay waits for the same completion before it continues. A
// fault that was cured several times has several entries.
type Done struct {
	F     string         `json:"f"`     // inject or cure
	Fault string         `json:"fault"` // id of the fault
	At    histories.Time `json:"at"`    // when it was complete, in ns since the run began
}

// Phase is a period with a constant request rate.
type Phase struct {
	For   time.Duration `json:"for"`             // length of the period, ns
	Rate  float64       `json:"rate"`            // operations per second
	Reads bool          `json:"reads,omitempty"` // clients only read
}

// Conditions describe simulated links and clocks without faults. Spread, Skew, Drift and
// Late are limits: within them, each link, clock and node gets its own value, drawn from
// the seed.
type Conditions struct {
	Floor  time.Duration `json:"floor"`           // minimum delay of the fastest link, ns
	Mean   time.Duration `json:"mean"`            // mean of the exponential delay that is added to Floor, ns
	Spread float64       `json:"spread"`          // maximum ratio between the delays of two links
	Loss   float64       `json:"loss,omitempty"`  // probability that a message is lost
	Twice  float64       `json:"twice,omitempty"` // probability that a message arrives twice
	FIFO   bool          `json:"fifo,omitempty"`  // messages arrive in order, as in a TCP connection
	Skew   time.Duration `json:"skew,omitempty"`  // maximum error of a node's time of day, ns
	Drift  float64       `json:"drift"`           // maximum error of a clock's speed: 0.0001 is 100 ppm
	Late   time.Duration `json:"late,omitempty"`  // latest time at which a node starts, in ns since the run began
}

// Extension returns for how long the main phase of m's run went on after TimeLimit, to a tenth of
// a second. h is the history of the run.
func (m Manifest) Extension(h histories.History) time.Duration {
	for i := h.Len() - 1; i >= 0 && m.TimeLimitMax > 0 && !m.Schedule; i-- {
		if h.Process(i).Client() && h.Type(i) == histories.Invoke && !h.Final(i) && h.Ext(i, histories.Aftermath) == nil {
			return max(0, h.Time(i).Duration()+m.Quiet-m.TimeLimit).Truncate(100 * time.Millisecond)
		}
	}
	return 0
}

// nodeNames returns the names of the run's nodes: n1, n2, …, or n0, n1, … for a Program.
func (m Manifest) nodeNames() (names []string) {
	first := 1
	if m.Program != nil {
		first = 0
	}
	for i := range m.Nodes {
		names = append(names, fmt.Sprintf("n%d", first+i))
	}
	return names
}

// Reign is a period in which the same nodes were leaders. It ends when the next Reign
// begins.
type Reign struct {
	From    histories.Time `json:"from"` // when the period began, in ns since the run began
	Leaders []string       `json:"leaders,omitempty"`
}
