// Package variant lists the variants of the workloads of real systems. A variant changes the keys,
// values or requests of a workload, but not its guarantee.
package variant

// The names of the variants.
const (
	WriteOnce   = "write-once"
	ManyKeys    = "many-keys"
	SeveralSets = "several-sets"
	LargeValues = "large-values"
	Deletes     = "deletes"

	Compactions   = "compactions"
	PrefixWatches = "prefix-watches"
	SlowWatchers  = "slow-watchers"
	FutureWatches = "future-watches"
	ChangesOnly   = "changes-only"

	Downstream = "downstream"
)

// CompactBefore is the request that the variant Compactions adds.
const CompactBefore = "compact-before"

// SizesField is the field of an invocation that lists the sizes of its values under LargeValues. 0 means no padding.
const SizesField = "sizes"

// A Variant is a row of the table. Each workload names the variants that it offers.
type Variant struct {
	Name, Doc string
	Declared  bool     // only a client that declares its support gets it
	Default   bool     // a run without --variants has it
	Excludes  []string // variants that cannot be combined with it; one of the two rows suffices
	Share     float64  // probability that Draw chooses it, unless it has chosen an earlier row that conflicts
	OwnKeys   bool     // it chooses the keys, so it excludes --keys
	Strong    bool     // it excludes the models of registers that are weaker than linearizability
}

// All is the table of variants. It must not be changed.
var All = []Variant{
	{Name: WriteOnce, Doc: "overwrites no acknowledged value, so that no later write hides a loss", Share: 0.4, OwnKeys: true, Strong: true},
	{Name: ManyKeys, Doc: "uses 200 keys, so that a loss stays visible for longer", Excludes: []string{WriteOnce}, Share: 0.3, OwnKeys: true, Strong: true},
	{Name: SeveralSets, Doc: "spreads the elements over several sets", Declared: true, Share: 0.5},
	{Name: LargeValues, Doc: "writes strings of up to 64 KiB besides numbers", Declared: true, Share: 0.4},
	{Name: Deletes, Doc: "also deletes keys", Declared: true, Share: 0.5, Strong: true},

	{Name: Compactions, Doc: "discards old changes several times a second, and watches from the oldest retained one", Declared: true, Share: 0.5},
	{Name: PrefixWatches, Doc: "also watches all keys in one stream", Declared: true, Share: 0.5},
	{Name: SlowWatchers, Doc: "lets one watcher at a time fall behind its stream", Declared: true, Share: 0.35},
	{Name: FutureWatches, Doc: "also watches from revisions that do not exist yet", Declared: true, Share: 0.7},
	{Name: ChangesOnly, Doc: "asks for no progress events, since a wrong one hides other defects", Declared: true, Share: 0.8},

	{Name: Downstream, Doc: "also reads which effects have arrived downstream, as through an outbox", Declared: true, Default: true, Share: 1},
}

// NoSetup is added to the declared variants of a client that has no setup. It is no variant itself. Such
// a client usually serves any key, so it can get WriteOnce and ManyKeys without declaring them.
const NoSetup = "(no setup)"
