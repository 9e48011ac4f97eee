package linear

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/checker/internal/twice"
	"github.com/torture-harness/torture/checker/internal/versions"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// Versioned returns a checker of linearizability for registers that number their values.
// Reads and writes must return the version of the value, as [value, version]. There is
// one register for each key.
//
// jepsen.etcd records [version, value] instead. The checker recognizes this order if
// writes are invoked with [null, value].
//
// Versions give the order in which the calls took effect. The checker only compares this
// order with the order of time, so it needs no search. It reports
//
//	stale-read        a read returned an older version than one known before it began
//	version-order     a write created an older version than one known before it began
//	version-conflict  two values have the same version, or two writes created it
//	id-reused         two values have the same version
//	applied-twice     a value has two versions, and another value one between them, although
//	                  one call wrote it
//	aborted-read      a read returned a value whose write failed
//	unexpected        a read returned a value that no client had written
//
// The oldest version of a key may be its initial value, and needs no write. A read of a key
// without a value may return null.
func Versioned() checker.Checker { return VersionedBy(VersionedOptions{}) }

// VersionedOptions says what versions mean in a history.
type VersionedOptions struct {
	// IfVersion is for conditional writes: the invocation [value, version] names the
	// version that the register must still hold. If the completion has the same [value,
	// version], the write created the next version.
	IfVersion bool `json:"if-version,omitempty"`
}

// VersionedBy is Versioned with options.
//
// Without IfVersion, a version in the invocation of a write is taken as the one that the
// write creates. If the history is invalid with this meaning but valid with IfVersion,
// the verdict is Unknown, and its reason suggests the option.
func VersionedBy(o VersionedOptions) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		r, given := versioned(h, o.IfVersion)
		if err := ctx.Err(); err != nil {
			return checker.Find(declareVersioned()).Unknown(err)
		}
		if o.IfVersion || given < 0 || r.Verdict != checker.Invalid {
			return r
		}
		if other, _ := versioned(h, true); other.Verdict != checker.Valid {
			return r
		}
		return checker.Find(declareVersioned()).Unknown(fmt.Errorf("op %d (%s) is invoked with a version, %.80s. If writes create that version, the history is invalid (%s). If they replace it and create the next one, the history is valid: then pass --option if-version=true",
			given, h.F(given), h.Value(given), r.Anomalies[0].Why))
	})
}

// versioned checks the registers in h for linearizability by the versions of their
// values. ifVersion is the option VersionedOptions.IfVersion. The result given is the
// index of the first write whose invocation names a version, or -1.
func versioned(h histories.History, ifVersion bool) (r checker.Result, given int) {
	f := checker.Find(declareVersioned())
	given = -1
	first, err := versionFirst(h)
	if err != nil {
		return f.Unknown(err), given
	}
	want, place := "[value, version]", 0
	if first {
		want, place = "[version, value]", 1
	}
	f.Looked("values as " + want)
	all := make([]versions.Call, 0, h.Len()/2)
	var answers twice.Answers
	var absent []histories.Span
	for c := range h.Spans() {
		if c.Outcome != histories.OK {
			continue
		}
		v := versions.Call{Key: h.KeyID(c.Begin), Begin: c.Begin, End: c.End, Write: h.F(c.Begin) != "read"}
		if value := h.Value(c.End); !v.Write && (value == nil || string(value) == "[null,null]") {
			absent = append(absent, c)
			continue
		}
		n, ok := 0, true
		array := jsontext.Elements(h.Value(c.End), func(e []byte) {
			if n++; (n == 1) == first {
				v.Version, ok = jsontext.Integer(e)
			} else {
				v.Value = sharedText(e)
			}
		})
		if !array || !ok || n != 2 {
			return f.Unknown(fmt.Errorf("op %d (%s): value %s: want %s", c.End, h.F(c.End), h.Value(c.End), want)), given
		}
		if v.Write && c.Begin != c.End && bytes.Equal(h.Value(c.Begin), h.Value(c.End)) {
			if given < 0 {
				given = c.Begin
			}
			if ifVersion {
				v.Version++
			}
		}
		all = append(all, v)
		answers.Add(twice.Answer{Key: v.Key, Op: v.End, Write: v.Write, Version: v.Version, Value: v.Value})
	}
	versions.Check(f, h, all)
	answers.Check(f, h, func(key int) string {
		if key < 0 {
			return ""
		}
		return display.Name(string(h.Keys()[key]))
	}, place)
	newOrigins(f, h, all, place).judge(absent)
	f.Stats["calls"] = len(all) + len(absent)
	spread.Reads("read").Telling(spread.Succeeded).Weigh(f, h)
	if len(all) == 0 {
		f.Vacuous("no call returned a version")
	}
	r = f.Result()
	for i, a := range r.Anomalies {
		if a.Kind == "applied-twice" {
			r.Anomalies[i].Ops = withWrite(h, all, a.Ops, place)
		}
	}
	return r, given
}

// withWrite returns the ops of an anomaly applied-twice with what they need to show it alone:
// the call that wrote the value, and an earlier version, lest the value pass as the initial one.
// place is that of the value in the argument of a write.
func withWrite(h histories.History, all []versions.Call, ops []int, place int) []int {
	first := all[slices.IndexFunc(all, func(v versions.Call) bool { return v.End == ops[0] })]
	add := func(op int) {
		if !slices.Contains(ops, op) {
			ops = append(ops, op)
		}
	}
	lowest := first
	for _, v := range all {
		if !first.Write && v.Key == first.Key && v.Version < lowest.Version {
			lowest = v
		}
	}
	add(lowest.End)
	for c := range h.Spans() {
		if h.F(c.Begin) == "read" {
			continue
		}
		wrote, n := sharedText(h.Value(c.Begin)) == first.Value, 0
		jsontext.Elements(h.Value(c.Begin), func(e []byte) {
			wrote = wrote || n == place && sharedText(e) == first.Value
			n++
		})
		if wrote && c.End == never {
			add(c.Begin)
		} else if wrote {
			add(c.End)
		}
	}
	return ops
}

func declareVersioned() checker.Declaration {
	return checker.Declaration{
		Name:    "versioned-register",
		Doc:     "linearizability of registers by their versions: reads and writes return [value, version] or [version, value]",
		Kinds:   kinds.Names("versioned-register"),
		Looks:   "register: linearizability per key, by its versions",
		New:     checker.Bind(VersionedBy),
		Options: map[string]string{"if-version": "true if a write names the version that it replaces, and creates the next one"},
		Example: "--independent",
	}
}

// versionFirst reports whether values are [version, value] instead of [value, version].
// In that case writes are invoked with [null, value]. If some writes are invoked with
// [null, value] and others with [value, null], it returns an error.
func versionFirst(h histories.History) (first bool, err error) {
	places := [2]int{-1, -1} // the first op that has null in that place alone
	for c := range h.Spans() {
		var empty []bool
		jsontext.Elements(h.Value(c.Begin), func(e []byte) { empty = append(empty, jsontext.Null(e)) })
		if h.F(c.Begin) == "read" || h.Type(c.Begin) != histories.Invoke || len(empty) != 2 || empty[0] == empty[1] {
			continue
		}
		i := 1
		if empty[0] {
			i = 0
		}
		if places[i] < 0 {
			places[i] = c.Begin
		}
	}
	if places[0] >= 0 && places[1] >= 0 {
		err = fmt.Errorf("op %d (%s) has null in the first place of its value, as for [version, value], but op %d in the second",
			places[0], h.F(places[0]), places[1])
	}
	return places[0] >= 0, err
}
