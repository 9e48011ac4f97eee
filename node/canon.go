package node

import (
	"encoding/json"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Canon returns the canonical text of the JSON value raw. Two values are equal exactly if
// their canonical texts are. Nodes, histories and checkers all compare values in this
// way.
//
//   - White space, the order of an object's members and the escaping of characters do not
//     matter.
//   - Numbers are compared exactly, at any size: 1, 1.0 and 10e-1 are equal.
//   - An object with a repeated member is an error, as is invalid JSON.
//
// In the canonical text, members are sorted by name. Integers are written in full unless
// they end in more than twenty zeros. Invalid UTF-8 and unpaired surrogates are kept. An
// empty raw is returned as it is. If raw is already canonical, Canon returns raw itself.
// Otherwise the result shares no memory with raw.
func Canon(raw json.RawMessage) (json.RawMessage, error) { return jsontext.Canon(raw) }
