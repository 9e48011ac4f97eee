// Package txn has checkers of transactions, which read and write several objects at once.
//
// ListAppend and RWRegister follow Elle (Kingsbury and Alvaro, "Elle: Inferring Isolation
// Anomalies from Experimental Observations", VLDB 14(3), 2020). They infer the order of each
// key's versions, from that the dependencies between transactions, and look for cycles.
package txn

import (
	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// Declarations returns the declarations of this package's checkers.
func Declarations() []checker.Declaration {
	return []checker.Declaration{
		declareListAppend(), declareAppends(), declareRWRegister(), declareWeakIsolation(), declareMonotonicKeys(), declareBank(),
	}
}

// ListAppend returns a checker of transactions that append unique elements to lists and read
// them: txn [["append", key, element], ["r", key, list], …]. Reads reveal the order of the
// elements, so only those that no read returned need a search, as in RWRegister.
//
// Anomalies that the models of o allow are in Result.Permitted. If o is invalid, the verdict
// is Unknown.
func ListAppend(o Options) checker.Checker { return orUnknown(newListAppend(o)) }

// RWRegister returns a checker of transactions that write unique values to registers and read
// them: txn [["w", key, value], ["r", key, value], …]. null is the initial value.
//
// Every anomaly that it reports is real. Models above causal consistency need a search for an
// order of the writes. If that exceeds its budget, the verdict is Unknown. So it is if o is
// invalid.
func RWRegister(o Options) checker.Checker { return orUnknown(newRWRegister(o)) }

// Appends returns the checker ListAppend for strict serializability, under the name append.
// It has the option Instant.
func Appends(o AppendsOptions) checker.Checker {
	return orUnknown(newAppends(listFlags{EachList: o.EachList}))
}

// AppendsOptions says what the system promises for transactions on several lists.
type AppendsOptions struct {
	// EachList means that only each list by itself must be strictly serializable.
	EachList bool `json:"each-list,omitempty"`
}

func declareListAppend() checker.Declaration {
	return checker.Declaration{
		Name:    "list-append",
		Doc:     `isolation of transactions on lists: txn [["append", k, v], ["r", k, [v, …]]]`,
		Kinds:   kinds.Names("list-append"),
		Fields:  timestampFields,
		New:     checker.BindChecked(func(o listFlags) (checker.Checker, error) { return newListAppend(o.all()) }),
		Options: describe(map[string]string{"each-list": "true if the model holds only for each list by itself"}),
		Example: "--option model=snapshot-isolation",
	}
}

func declareAppends() checker.Declaration {
	d := declareListAppend()
	d.Name, d.Doc, d.Example = "append", "another name of list-append, with instant=true by default", "--option each-list=true"
	d.New = checker.BindChecked(newAppends)
	return d
}

func declareRWRegister() checker.Declaration {
	return checker.Declaration{
		Name:   "rw-register",
		Doc:    `isolation of transactions on registers with unique values: txn [["w", k, v], ["r", k, v]]`,
		Kinds:  kinds.Names("rw-register"),
		Fields: append([]string{versionField}, timestampFields...),
		New: checker.BindChecked(func(o registerFlags) (checker.Checker, error) {
			return newRWRegister(o.all())
		}),
		Options: describe(map[string]string{
			"wfr-keys":          "true if a transaction's write follows the value that it read",
			"sequential-keys":   "true if each key is sequentially consistent",
			"linearizable-keys": "true if each key is linearizable",
			"txn-order":         "the order of commits: an object with a number for the index of each completion",
			"versions":          "true if completions have the field version: a number, or one for each micro-operation",
		}),
		Example: "--option model=serializable --option linearizable-keys=true",
	}
}
