package shapes

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/base/shell"
)

// Rename is a value of the flag --rename. Old names an operation, a micro-operation, a field of
// an op, or a member of a value. If New is empty, that data is left out.
type Rename struct{ Old, New string }

// Renames are applied together, to each op.
type Renames []Rename

// ParseRenames parses values of --rename: OLD=NEW. A name may be a keyword of EDN.
func ParseRenames(flags []string) (rs Renames, err error) {
	for _, flag := range flags {
		before, after, ok := strings.Cut(flag, "=")
		r := Rename{strings.TrimPrefix(before, ":"), strings.TrimPrefix(after, ":")}
		i := slices.IndexFunc(rs, func(other Rename) bool { return other.Old == r.Old })
		switch {
		case !ok || r.Old == "":
			return nil, fmt.Errorf("--rename %s: want OLD=NEW, or OLD= to leave out an operation or a field", flag)
		case i < 0:
			rs = append(rs, r)
		case rs[i] != r:
			return nil, fmt.Errorf("%s contradict each other: pass one of them", Renames{rs[i], r})
		}
	}
	return rs, nil
}

// String returns the flags that stand for rs, quoted for a shell.
func (rs Renames) String() string {
	var flags []string
	for _, r := range rs {
		flags = append(flags, "--rename "+shell.Word(r.Old+"="+r.New))
	}
	return strings.Join(flags, " ")
}

// leftOut returns the renames that leave out what rs rename.
func (rs Renames) leftOut() (out Renames) {
	for _, r := range rs {
		out = append(out, Rename{Old: r.Old})
	}
	return out
}

// Apply returns h as if its file had the new names. All ops keep their indices. With independent,
// it then splits [key value] tuples; otherwise tuples reports whether all values are such. A rename
// that matches nothing is an error.
func (rs Renames) Apply(h histories.History, independent bool) (_ histories.History, tuples bool, err error) {
	// A member that becomes the value displaces the other members, so those move first.
	becomesValue := func(r Rename) bool { return r.New == "value" }
	ordered := slices.Concat(
		slices.DeleteFunc(slices.Clone(rs), becomesValue),
		slices.DeleteFunc(slices.Clone(rs), func(r Rename) bool { return !becomesValue(r) }))
	matched := map[Rename]bool{}
	h, tuples, err = rewrite(h, independent, func(op *histories.Op) error {
		if op.Process.Nemesis() || op.Process == histories.World {
			return nil
		}
		f := op.F
		for _, r := range ordered {
			if r.Old == f {
				if op.F, matched[r] = r.New, true; r.New == "" {
					hide(op)
					return nil
				}
				continue
			}
			found, err := r.moveField(op)
			if err != nil {
				return fmt.Errorf("%s: op %d: %w", Renames{r}, op.Index, err)
			}
			matched[r] = matched[r] || found
		}
		return nil
	})
	if i := slices.IndexFunc(rs, func(r Rename) bool { return !matched[r] }); err == nil && i >= 0 {
		err = fmt.Errorf("%s: no op has an operation or a field called %q", rs[i:i+1], rs[i].Old)
	}
	return h, tuples, err
}

// rewrite returns h with each op edited, and read again as if from a file. So an edit can
// reveal a transaction or tuples.
func rewrite(h histories.History, independent bool, edit func(*histories.Op) error) (_ histories.History, tuples bool, err error) {
	reader := histories.NewReader(histories.ReadOptions{Compact: true, Independent: independent}, 0)
	var line []byte
	for i, op := range h.All() {
		if err := edit(&op); err != nil {
			return h, false, err
		}
		line = histories.AppendJSON(line[:0], op)
		if err := reader.Op(0, line); err != nil {
			return h, false, fmt.Errorf("op %d: %w", i, err)
		}
	}
	edited, info, err := reader.History()
	return edited.WithCompleteness(h.Completeness()), info.Tuples, err
}

// hide replaces op by one that checkers ignore, as ReadOptions.Bare does with a record.
func hide(op *histories.Op) {
	*op = histories.Op{Index: op.Index, Time: op.Time, Process: histories.World, Type: histories.Info}
}

// settable are the fields of Op that a rename can set. fixed are the others, by which a file is read.
var (
	settable = []string{"value", "key", "final", "node", "f"}
	fixed    = []string{"process", "type", "index", "time", "lamport", "error"}
)

// moveField renames the field or the members r.Old in op, and reports whether there are any.
func (r Rename) moveField(op *histories.Op) (found bool, err error) {
	data, isField := op.Ext[r.Old]
	delete(op.Ext, r.Old)
	if member := jsontext.Field(op.Value, r.Old); !isField && member != nil && r.New != "value" {
		data = member // checkers look for some names in the op, and for others in its value
	}
	inValue := false
	if !isField {
		op.Value, inValue = r.within(op.Value, 0)
	}
	switch {
	case isField || inValue:
	case r.Old == "value" && r.New != "value":
		data, op.Value = op.Value, nil
	case r.Old == "key":
		data, op.Key = op.Key, nil
	case r.Old == "node" && op.Node != "":
		data = histories.Encode(op.Node)
	}
	if !jsontext.Null(data) {
		err = setField(op, r.New, data)
	}
	return isField || inValue || data != nil, err
}

func setField(op *histories.Op, name string, data json.RawMessage) error {
	switch text := strings.TrimPrefix(strings.Trim(string(data), `"`), ":"); {
	case name == "":
	case name == "value":
		op.Value = data
	case name == "key":
		op.Key = data
	case name == "final":
		op.Final = text == "1" || marksFinal(name, data)
	case name == "node":
		op.Node = text
	case name == "f":
		op.F = text
	case slices.Contains(fixed, name):
		return fmt.Errorf("no other field can replace %s: change the file instead", name)
	case op.Ext == nil:
		op.Ext = map[string]json.RawMessage{name: data}
	default:
		op.Ext[name] = data
	}
	return nil
}

// listsDeep is how many lists may surround what a rename finds: those of a tuple, a transaction,
// a micro-operation and its rows.
const listsDeep = 4

// within renames the members of an object, of the objects in a list, and micro-operations. A member
// that becomes the value replaces its object. depth is the number of lists around value.
func (r Rename) within(value []byte, depth int) (renamed []byte, found bool) {
	if member := jsontext.Field(value, r.Old); member != nil {
		if r.New == "value" {
			return member, true
		}
		return r.inObject(value, member), true
	}
	if depth == listsDeep || !bytes.Contains(value, []byte(r.Old)) {
		return value, false
	}
	var elements [][]byte
	jsontext.Elements(value, func(e []byte) {
		namesMop := depth > 0 && len(elements) == 0 && (string(e) == `"`+r.Old+`"` || string(e) == `":`+r.Old+`"`)
		e, within := r.within(e, depth+1)
		if namesMop && r.New != "" {
			e, within = histories.Encode(r.New), true
		}
		elements, found = append(elements, e), found || within
	})
	if !found {
		return value, false
	}
	return jsonList(elements), true
}

// inObject returns an object whose member r.Old has the new name, or has left it for a field of
// the op. An object that has lost all members becomes null.
func (r Rename) inObject(object, member []byte) []byte {
	members := membersOf(object)
	maps.DeleteFunc(members, func(name string, _ json.RawMessage) bool {
		name = strings.TrimPrefix(name, ":")
		return name == r.Old || name == r.New
	})
	if r.New != "" && !slices.Contains(settable, r.New) {
		members[r.New] = member
	}
	if len(members) == 0 {
		return []byte("null")
	}
	return histories.Encode(members)
}

// membersOf returns the members of an object by their exact names, or none for another value.
func membersOf(value []byte) map[string]json.RawMessage {
	members := map[string]json.RawMessage{}
	if len(value) > 0 && value[0] == '{' {
		_ = json.Unmarshal(value, &members) // a history has only valid JSON
	}
	return members
}

func jsonList(elements [][]byte) []byte {
	return slices.Concat([]byte("["), bytes.Join(elements, []byte(",")), []byte("]"))
}
