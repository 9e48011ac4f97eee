package system

import (
	"encoding/json"
	"unicode/utf8"
)

// Bytes is text or binary data. In JSON it is a string if it is valid UTF-8, so that people
// can read it, and else an object {"base64": "…"}.
type Bytes string

type binary struct {
	Base64 []byte `json:"base64"`
}

// MarshalJSON returns b in a form that loses no byte.
func (b Bytes) MarshalJSON() ([]byte, error) {
	if utf8.ValidString(string(b)) {
		return json.Marshal(string(b))
	}
	return json.Marshal(binary{[]byte(b)})
}

// UnmarshalJSON accepts both forms.
func (b *Bytes) UnmarshalJSON(text []byte) error {
	if len(text) == 0 || text[0] != '{' {
		return json.Unmarshal(text, (*string)(b))
	}
	var v binary
	err := json.Unmarshal(text, &v)
	*b = Bytes(v.Base64)
	return err
}
