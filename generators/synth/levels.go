package synth

// A level is an isolation level, given by the way in which a database implements it.
type level struct {
	name       string
	reads      visibility
	session    bool // a snapshot includes all that its session has written or observed
	validation validation
}

// A visibility is the rule that decides which writes a read observes.
type visibility uint8

const (
	serial     visibility = iota // a transaction executes in one step
	dirty                        // writes happen in place, under locks that reads ignore
	perRead                      // each read has its own prefix of the commits
	anySubset                    // a snapshot is a subset of the commits
	replicated                   // a snapshot is the state of a replica, which receives commits in causal order
	stale                        // a snapshot is a prefix of the commits
	latest                       // a snapshot has all commits
)

// A validation names the keys that must have no version beyond the snapshot when an update
// commits.
type validation uint8

const (
	noKeys      validation = iota
	writtenKeys            // the first committer wins
	readKeys               // the update is serialized at its commit
)

var levels = []level{
	{name: "read-uncommitted", reads: dirty},
	{name: "read-committed", reads: perRead},
	{name: "read-atomic", reads: anySubset},
	{name: "causal-cerone", reads: replicated},
	{name: "strong-session-causal", reads: replicated, session: true},
	{name: "parallel-snapshot-isolation", reads: replicated, validation: writtenKeys},
	{name: "strong-session-parallel-snapshot-isolation", reads: replicated, session: true, validation: writtenKeys},
	{name: "prefix", reads: stale},
	{name: "strong-session-prefix", reads: stale, session: true},
	{name: "snapshot-isolation", reads: stale, validation: writtenKeys},
	{name: "strong-session-snapshot-isolation", reads: stale, session: true, validation: writtenKeys},
	{name: "strong-snapshot-isolation", reads: latest, validation: writtenKeys},
	{name: "serializable", reads: stale, validation: readKeys},
	{name: "strong-session-serializable", reads: stale, session: true, validation: readKeys},
	{name: "strict-serializable", reads: serial},
}

// Models returns the isolation levels of the simulated databases, by the names that the
// checkers use. Options.Model also accepts causal for strong-session-causal.
func Models() (names []string) {
	for _, l := range levels {
		names = append(names, l.name)
	}
	return names
}

func levelOf(name string) (level, bool) {
	if name == "causal" {
		name = "strong-session-causal"
	}
	for _, l := range levels {
		if l.name == name {
			return l, true
		}
	}
	return level{}, false
}

// window is the number of recent commits that a view may lack.
const window = 64

// A view is a set of commits, which are numbered from 0. It has the first n commits except
// for some recent ones: bit i of missing stands for commit n-1-i.
type view struct {
	n       int
	missing uint64
}

func (v view) has(commit int) bool {
	return commit < v.n && v.missing>>(v.n-1-commit)&1 == 0
}

// upTo returns v as a view of the first n commits, where n >= v.n. Commits that leave the
// window join the view. They are a prefix of all commits, so the view stays closed under
// dependencies.
func (v view) upTo(n int) view {
	return view{n, v.missing<<(n-v.n) | (1<<(n-v.n) - 1)}
}

func (v view) union(w view) view {
	n := max(v.n, w.n)
	return view{n, v.upTo(n).missing & w.upTo(n).missing}
}
