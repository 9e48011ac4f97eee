package dburl

import (
	"fmt"
	"slices"
	"strings"
)

// This file has the parameters that torture adds to those of a protocol.

// The names of torture's own parameters.
const (
	IsolationParam = "isolation"
	ReadsParam     = "reads"
)

// A Level is an isolation level of SQL.
type Level string

// The values of the parameter isolation.
const (
	DefaultLevel    Level = "default" // that of the server
	ReadUncommitted Level = "read-uncommitted"
	ReadCommitted   Level = "read-committed"
	RepeatableRead  Level = "repeatable-read"
	Serializable    Level = "serializable"
)

// LevelOf returns the level that a server or a user has spelled in any usual way, such as "READ COMMITTED". It
// returns "" for any other text.
func LevelOf(text string) Level {
	level := Level(strings.NewReplacer(" ", "-", "_", "-").Replace(strings.ToLower(text)))
	if !slices.Contains([]Level{DefaultLevel, ReadUncommitted, ReadCommitted, RepeatableRead, Serializable}, level) {
		return ""
	}
	return level
}

// SQL returns l as a statement spells it, such as READ COMMITTED. l must not be DefaultLevel.
func (l Level) SQL() string { return strings.ToUpper(strings.ReplaceAll(string(l), "-", " ")) }

// The values of the parameter reads.
const (
	AtPrimary = "primary"
	AtAnyNode = "any"
)

// Isolation returns the value of the parameter isolation, or "" if u lacks it.
func (u URL) Isolation() Level { return LevelOf(u.Params.Get(IsolationParam)) }

// ReadsAnywhere reports whether each node serves reads from its own copy, which may be stale.
func (u URL) ReadsAnywhere() bool { return u.Params.Get(ReadsParam) == AtAnyNode }

func (u URL) checkOwnParams() error {
	switch reads := u.Params.Get(ReadsParam); {
	case u.Params.Has(IsolationParam) && !u.Protocol.IsSQL():
		return fmt.Errorf("%s has no isolation levels: leave the parameter isolation out", u.Protocol)
	case u.Params.Has(IsolationParam) && u.Isolation() == "":
		return fmt.Errorf("the parameter isolation must be %s, %s, %s, %s or %s", ReadUncommitted, ReadCommitted, RepeatableRead, Serializable, DefaultLevel)
	case u.Params.Has(ReadsParam) && reads != AtPrimary && reads != AtAnyNode:
		return fmt.Errorf("the parameter reads must be %s, or %s to test the reads of replicas too", AtPrimary, AtAnyNode)
	}
	return nil
}
