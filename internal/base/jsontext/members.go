package jsontext

import (
	"bytes"
	"encoding/json"
)

// The functions in this file stop at the first byte that is not valid JSON. The texts that
// they return share memory with their arguments.

// Field returns the JSON text of the named member of the object raw, or nil. The name
// must not need escapes in JSON. A member ":version" counts as named version, since
// keywords of EDN begin with a colon.
func Field(raw []byte, name string) (field []byte) {
	Members(raw, func(member, value []byte) bool {
		if string(member) == name {
			field = value
		}
		return field == nil
	})
	return field
}

// Members calls yield with the name and the JSON text of each member of the object raw,
// until yield returns false. The name keeps its escapes. If it begins with a colon, as
// keywords of EDN do, yield gets it without the colon. The result is false if raw is not an
// object.
func Members(raw []byte, yield func(name, value []byte) bool) bool {
	i := SkipSpace(raw, 0)
	if i >= len(raw) || raw[i] != '{' {
		return false
	}
	i, more := SkipBrace(raw, i)
	return !more || members(raw, i, func(quoted, value []byte) bool {
		return yield(bytes.TrimPrefix(quoted[1:len(quoted)-1], []byte(":")), value)
	})
}

// members calls yield with the quoted name and the value of each member from b[i] on. It
// reports whether it reached the closing brace, or yield returned false.
func members(b []byte, i int, yield func(quoted, value []byte) bool) bool {
	for more := true; more; {
		nameEnd, from, err := SkipName(b, i)
		if err != nil {
			return false
		}
		end, err := SkipValue(b, from, 0)
		if err != nil {
			return false
		}
		if !yield(b[i:nameEnd], b[from:end:end]) {
			return true
		}
		if i, more, err = SkipComma(b, end); err != nil {
			return false
		}
	}
	return true
}

// EachMember calls yield with the decoded name and the value of each member, until yield
// returns false. list is the text between the braces of an object, as AppendMembers writes
// it.
func EachMember(list []byte, yield func(name, value []byte) bool) {
	if len(list) > 0 {
		members(list, 0, func(quoted, value []byte) bool { return yield(Unquote(quoted), value) })
	}
}

// Member returns the value of the member called want, or nil. See EachMember for list.
func Member(list []byte, want string) (found json.RawMessage) {
	EachMember(list, func(name, value []byte) bool {
		if string(name) == want {
			found = value
		}
		return found == nil
	})
	return found
}

// MemberMap returns the members by name, or nil if there are none. See EachMember for list.
func MemberMap(list []byte) map[string]json.RawMessage {
	if len(list) == 0 {
		return nil
	}
	m := map[string]json.RawMessage{}
	EachMember(list, func(name, value []byte) bool {
		m[string(name)] = value
		return true
	})
	return m
}

// Elements calls yield with the JSON text of each element of the array raw. The result
// is false if raw is not an array.
func Elements(raw []byte, yield func([]byte)) bool {
	i := SkipSpace(raw, 0)
	if i >= len(raw) || raw[i] != '[' {
		return false
	}
	if i = SkipSpace(raw, i+1); i < len(raw) && raw[i] == ']' {
		return true
	}
	for {
		end, err := SkipValue(raw, i, 0)
		if err != nil {
			return false
		}
		yield(raw[i:end:end])
		if i = SkipSpace(raw, end); i >= len(raw) || raw[i] != ',' {
			return i < len(raw) && raw[i] == ']'
		}
		i = SkipSpace(raw, i+1)
	}
}

// Parts returns the first three elements of the array raw, and the number of all its
// elements.
func Parts(raw []byte) (part [3][]byte, n int) {
	Elements(raw, func(e []byte) {
		if n < 3 {
			part[n] = e
		}
		n++
	})
	return part, n
}

// Null reports whether raw is null or empty.
func Null(raw []byte) bool { return len(raw) == 0 || string(raw) == "null" }

// NotNull returns raw, or nil if raw is the JSON value null.
func NotNull(raw []byte) []byte {
	if string(raw) == "null" {
		return nil
	}
	return raw
}
