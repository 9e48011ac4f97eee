package program

import (
	"encoding/json"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
)

// supportedVariants returns the variants of a program, given the member "supports" of its answer to hello.
// Anything but a list of strings declares none, since an older program may use that member otherwise.
func supportedVariants(declared json.RawMessage, hasSetup bool) (names []string) {
	if json.Unmarshal(declared, &names) != nil {
		names = nil
	}
	if hasSetup {
		return names
	}
	return append(names, variant.NoSetup)
}

// Supports implements system.VariantClient.
func (c *client) Supports() []string { return c.supports }

// unpadded returns an answer to op without the padding of its values, and the request by which to
// validate it. A damaged value may have any type, since it is not the program's mistake.
func (c *client) unpadded(line []byte, op histories.Op, r system.Request) ([]byte, system.Request) {
	members, err := object(line)
	if err != nil || members["value"] == nil || len(r.Results) == 0 {
		return line, r
	}
	value, damaged := c.padded.Unpad(op, members["value"])
	if damaged {
		r.Results = append(slices.Clip(r.Results), value)
	}
	members["value"] = value
	return histories.Encode(members), r
}
