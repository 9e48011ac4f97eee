package histories

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// ownFields are the names that additional fields of an op (Op.Ext) cannot have. They are
// the names of Op's own fields in files, and the marks TypeMark, KeyMark and OpsMark.
var ownFields = jsontext.OpFields

// ownField returns the first name in ext, in alphabetical order, that is reserved by
// ownFields. It returns "" if there is none.
func ownField(ext map[string]json.RawMessage) (first string) {
	for name := range ext {
		if slices.Contains(ownFields, name) && (first == "" || name < first) {
			first = name
		}
	}
	return first
}

// AppendJSON appends op to dst as a JSON object on one line, without a line break. The
// fields are index, time, process, type, f, value, key, node, final, error, lamport, and
// then Ext by name. From f on, empty fields are left out. Value, Key and Ext must hold
// valid JSON, which is not checked.
func AppendJSON(dst []byte, op Op) []byte {
	dst = append(dst, `{"index":`...)
	dst = strconv.AppendInt(dst, int64(op.Index), 10)
	dst = append(dst, `,"time":`...)
	dst = strconv.AppendInt(dst, int64(op.Time), 10)
	dst = append(dst, `,"process":`...)
	dst = appendProcess(dst, op.Process)
	dst = append(dst, `,"type":"`...)
	dst = append(dst, op.Type.String()...)
	dst = append(dst, '"')
	return append(appendRest(dst, op), '}')
}

// appendRest appends to dst the fields that follow "type" in the JSON text of op, each
// with a comma before it.
func appendRest(dst []byte, op Op) []byte {
	if op.F != "" {
		dst = jsontext.AppendString(append(dst, `,"f":`...), op.F)
	}
	if v := jsontext.NotNull(op.Value); v != nil {
		dst = jsontext.AppendRaw(append(dst, `,"value":`...), v)
	}
	if k := jsontext.NotNull(op.Key); k != nil {
		dst = jsontext.AppendRaw(append(dst, `,"key":`...), k)
	}
	if op.Node != "" {
		dst = jsontext.AppendString(append(dst, `,"node":`...), op.Node)
	}
	if op.Final {
		dst = append(dst, `,"final":true`...)
	}
	if op.Error != "" {
		dst = jsontext.AppendString(append(dst, `,"error":`...), op.Error)
	}
	if op.Lamport != 0 {
		dst = strconv.AppendUint(append(dst, `,"lamport":`...), op.Lamport, 10)
	}
	if len(op.Ext) > 0 {
		dst = jsontext.AppendMembers(append(dst, ','), op.Ext)
	}
	return dst
}

// AppendInvocation appends an invocation in the short form of schedule files: without index
// and type, and with a time such as "2s". An OpParser with Durations reads it.
func AppendInvocation(dst []byte, op Op) []byte {
	dst = append(append(append(dst, `{"time":"`...), op.Time.String()...), `","process":`...)
	return append(appendRest(appendProcess(dst, op.Process), op), '}')
}

func appendProcess(dst []byte, p Process) []byte {
	if !p.HasName() {
		return strconv.AppendInt(dst, int64(p), 10)
	}
	name := p.String()
	if p.Client() && wideNumber(name) {
		return append(dst, name...)
	}
	return jsontext.AppendString(dst, name)
}

// Validate returns an error if no file can hold op: its type is invalid, a value is not
// JSON, or Ext has a reserved name.
func (op Op) Validate() error {
	if op.Type < Invoke || op.Type > Info {
		return fmt.Errorf("type %s: want invoke, ok, fail or info", op.Type)
	}
	if op.Value != nil && !jsontext.Valid(op.Value) {
		return fmt.Errorf("value %.80q is not JSON", op.Value)
	}
	if op.Key != nil && !jsontext.Valid(op.Key) {
		return fmt.Errorf("key %.80q is not JSON", op.Key)
	}
	if len(op.Ext) == 0 {
		return nil
	}
	if name := ownField(op.Ext); name != "" {
		return fmt.Errorf("additional field %q: this name is reserved", name)
	}
	for name, v := range op.Ext {
		if v != nil && !jsontext.Valid(v) {
			return fmt.Errorf("field %s: %.80q is not JSON", name, v)
		}
	}
	return nil
}

// MarshalJSON returns op as AppendJSON writes it. It fails if the type is invalid.
func (op Op) MarshalJSON() ([]byte, error) {
	if op.Type < Invoke || op.Type > Info {
		return nil, fmt.Errorf("op %d: type %s: want invoke, ok, fail or info", op.Index, op.Type)
	}
	return AppendJSON(nil, op), nil
}
