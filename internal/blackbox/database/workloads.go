package database

import (
	"slices"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/system"
)

// common are the workloads that each protocol serves. The first is the default, since it reveals each lost write.
var common = []string{"set", "register", "cas", "counter", "list-append", "rw-register", "bank", "long-fork", "unique-ids", "eventual-set", "append"}

// particular has the further workloads of each protocol.
var particular = map[dburl.Protocol][]string{
	dburl.Postgres: {"queue"},
	dburl.MySQL:    {"queue"},
	dburl.Redis:    {"queue", "lock", "watch"},
	dburl.Etcd:     {"lock", "watch"},
}

// Workloads returns the names of the workloads that the client of a protocol serves, the default first.
func Workloads(p dburl.Protocol) []string { return slices.Concat(common, particular[p]) }

// Models returns the values of --model that the client of a protocol allows for a workload, the default first. It returns
// nil if the client allows all.
//
// Redis removes an element of a queue as it returns it, so a lost reply loses that element, but none comes out twice.
// A client of SQL returns the element even if its removal may have failed.
func Models(p dburl.Protocol, workload string) []string {
	switch {
	case workload != "queue":
		return nil
	case p.IsSQL():
		return []string{"at-least-once"}
	}
	return []string{"exactly-once", "fifo", "at-least-once"}
}

// The errors with which a server rolls a transaction back in favour of another one.
const (
	Serialization system.NoEffect = "serialization-failure"
	Deadlock      system.NoEffect = "deadlock"
	LockTimeout   system.NoEffect = "lock-timeout"
)

// Conflicts returns the errors that a healthy server gives to concurrent transactions. They are answers, and no outage.
func Conflicts() []string {
	return []string{string(Serialization), string(Deadlock), string(LockTimeout), string(system.Mismatch)}
}

// LevelFor returns the isolation level that SQL's users expect to give a consistency model.
func LevelFor(model string) dburl.Level {
	switch {
	case txn.Includes("strong-read-uncommitted", model):
		return dburl.ReadUncommitted
	case txn.Includes("strong-read-committed", model), txn.Includes("monotonic-atomic-view", model):
		return dburl.ReadCommitted
	case txn.Includes("strong-snapshot-isolation", model), txn.Includes("repeatable-read", model):
		return dburl.RepeatableRead
	}
	return dburl.Serializable
}

// These prefixes begin the names by which a client declares the fields of a Survey among its variants.
const promisePrefix, spreadPrefix = "promises ", "spread "

// Declared returns the names that describe the server beside the client's variants. DeclaredIn reads them.
func (s Survey) Declared() []string {
	return []string{promisePrefix + s.Model, spreadPrefix + strconv.Itoa(s.Spread)}
}

// DeclaredIn returns the Survey, without its notes, among the names that a client supports.
func DeclaredIn(supports []string) (s Survey) {
	for _, name := range supports {
		if model, ok := strings.CutPrefix(name, promisePrefix); ok {
			s.Model = model
		}
		if number, ok := strings.CutPrefix(name, spreadPrefix); ok {
			s.Spread, _ = strconv.Atoi(number)
		}
	}
	return s
}
