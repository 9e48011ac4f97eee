package shapes

import (
	"slices"
	"strings"
	"unicode"
)

// Names of operations and fields that the test suites of other systems use. All are in the
// spelling that normal returns.
var (
	// administrative operations neither read nor change the data of a workload.
	administrative = strings.Fields(`sync fsync flush refresh barrier checkpoint backup compact compaction vacuum analyze defrag
		defragment gc repair rebalance reconfigure topology split join rejoin leave grow shrink add-node remove-node add-member
		remove-member add-server remove-server transfer-leader transfer-leadership change-leader step-down stepdown
		connect reconnect disconnect ping heartbeat keep-alive keepalive
		health health-check status stats metrics debug debug-topic-partitions sleep wait await noop no-op create-table
		create-index add-index drop-index start stop kill crash pause resume restart heal recover teardown`)
	// bareAdministrative operations are administrative only if they have no values.
	bareAdministrative = strings.Fields(`init initialize setup open close snapshot log`)
	// qualifiers may accompany an administrative word in a name, as in cluster-status and wait-for-sync.
	qualifiers = strings.Fields(`cluster node nodes server replica replicas leader quorum wal force take trigger for until all convergence`)
	// Administrative operations may still change an object: preparing ones create its data, teardown
	// removes it, and closing ones release the locks of their process.
	preparing = strings.Fields(`init initialize setup`)
	closing   = strings.Fields(`close disconnect`)
	// confirming operations confirm what a client already has, so they explain no anomaly.
	confirming = strings.Fields(`ack acknowledge renew extend`)
	// unparalleled are words in the names of operations that may have the values of a checker's
	// operation, but another meaning.
	unparalleled = strings.Fields(`ack acknowledge nack commit seek deposit withdraw peek top front getset watch`)

	// observing are words in the names of operations that only read, unless the name has a word of updating too.
	observing = strings.Fields(`read get fetch scan query select lookup peek list size count length contains exists check verify watch leader primary members`)
	updating  = strings.Fields(`and then write set put add remove delete inc incr increment update modify reset clear`)
	// The names of some updates say what they do. Adding ones remove nothing, and removing ones add
	// nothing. Overwriting ones leave a value, with a newer version.
	adding      = strings.Fields(`add insert append enqueue enq push offer send publish produce broadcast`)
	removing    = strings.Fields(`remove delete del clear evict expire purge drop truncate pop take dequeue deq`)
	overwriting = strings.Fields(`write put set store update upsert modify cas inc incr increment dec decr decrement add append`)
	// restarting are words in the names of operations after which versions, offsets or ids may be used again.
	restarting = strings.Fields(`remove delete del clear evict expire purge drop truncate destroy wipe reset restore rollback revert recreate free release recycle`)

	// synonyms has, for an operation of a checker, the names that suites give it instead. They
	// are only suggested, since a suite may mean something else by them.
	synonyms = []struct{ name, others string }{
		{"read", "get r load scan select query read-all get-all"},
		{"write", "put set w store"},
		{"cas", "compare-and-set compare-and-swap"},
		{"delete", "del remove"},
		{"add", "insert inc incr increment"},
		{"remove", "delete"},
		{"enqueue", "enq push put offer send publish produce"},
		{"dequeue", "deq pop get take poll receive consume"},
		{"send", "produce publish"},
		{"poll", "consume fetch receive"},
		{"acquire", "lock try-lock try-acquire"},
		{"release", "unlock"},
		{"txn", "transaction tx transact"},
	}

	ownerNames = strings.Fields(`owner owner-id holder client client-id session session-id`)
	// sessionNames are fields that may name the session of a call.
	sessionNames = strings.Fields(`session session-id sid lsid client client-id connection connection-id thread thread-id`)
	// placeholders are texts that a client records for a key without a value.
	placeholders = []string{"", "0", "nil", "null", "none", "empty", "absent", "missing", "not-found", "init", "initial"}
	keyNames     = strings.Fields(`k register reg object obj queue topic set counter lock lock-name lock-id resource table path doc row`)
	// outcomeNames are fields that are false if an update had no effect.
	outcomeNames = strings.Fields(`ok success successful succeeded applied committed swapped updated inserted added acquired locked granted`)
	// boundNames are members with which a read asks for a range.
	boundNames = strings.Fields(`from to start end min max after before since limit offset prefix`)
	// rowLabels are members that identify a row or an answer, and are not its data.
	rowLabels = strings.Fields(`id key account type ts timestamp rev revision`)
	// growing are words in the names of fields with a number that each election or grant raises.
	growing = strings.Fields(`epoch ballot view generation gen round ticket stamp seq sequence`)
	// incidental are words in the names of fields that describe a call, and not its data.
	incidental = strings.Fields(`original exception stacktrace trace debug note message msg reason retries retry attempt attempts tries
		latency duration elapsed timeout ttl expires deadline time ms ns at call return node server host port thread pid uid uuid
		request req wait waited waiters`)
)

// normal returns a name in lower case, with hyphens between its words: finalRead and final_read?
// become final-read.
func normal(name string) string {
	var b strings.Builder
	last := ' '
	for _, r := range strings.TrimRight(name, "?!") {
		if unicode.IsUpper(r) && unicode.IsLower(last) {
			b.WriteByte('-')
		}
		if last = r; r == '_' || r == ' ' {
			r = '-'
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}

func among(names []string, name string) bool { return slices.Contains(names, normal(name)) }

// hasWord reports whether one of the words of a name is in words.
func hasWord(name string, words ...string) bool {
	return slices.ContainsFunc(strings.Split(normal(name), "-"), func(w string) bool { return slices.Contains(words, w) })
}

// consistsOf reports whether a name has a word of one of the lists, and otherwise only qualifiers.
func consistsOf(name string, lists ...[]string) bool {
	words := slices.Concat(lists...)
	foreign := func(w string) bool { return !slices.Contains(words, w) && !slices.Contains(qualifiers, w) }
	return hasWord(name, words...) && !slices.ContainsFunc(strings.Split(normal(name), "-"), foreign)
}

// onlyReads reports whether the name of an operation says that it changes nothing.
func onlyReads(name string) bool { return hasWord(name, observing...) && !hasWord(name, updating...) }

// finalOf returns the operation of which a name such as final-read or read-final is the final form.
func finalOf(name string) (f string, ok bool) {
	if f, ok = strings.CutPrefix(normal(name), "final-"); !ok {
		f, ok = strings.CutSuffix(f, "-final")
	}
	return f, ok
}

// marksFinal reports whether a field puts its op into the final phase, as last=true and phase=final do.
func marksFinal(name string, value []byte) bool {
	if string(value) != "true" {
		return among([]string{"final", "final-read", "final-reads", "last", "end"}, strings.Trim(string(value), `":`))
	}
	return hasWord(name, "final", "last", "end")
}

// namesToken reports whether a field has the name of a fencing token.
func namesToken(name string) bool { return hasWord(name, "token", "fence", "fencing") }

// meanings returns the operations of checkers for which a name is a synonym, or another spelling.
func meanings(name string) []string {
	names := []string{normal(name)}
	for _, s := range synonyms {
		if among(strings.Fields(s.others), name) {
			names = append(names, s.name)
		}
	}
	return names
}
