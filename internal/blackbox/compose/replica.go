package compose

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/internal/histories/replica"
	"github.com/torture-harness/torture/system"
)

// replica returns the probe of x-torture.replica.
func (v setting) replica() *system.Replica {
	var p system.Replica
	if _, short := v.value.(string); short {
		p.Path = v.httpPath()
		return &p
	}
	ways := 0
	for key, m := range v.members("port", "path", "send", "want", "exec", "match", "group", "rewinds") {
		switch key {
		case "port":
			p.Port = m.port()
		case "path":
			p.Path = m.httpPath()
			ways++
		case "send":
			p.Send = system.Bytes(m.text())
			v.want(v.has("want"), "the key want beside send, with the text that ends the answer")
			ways++
		case "exec":
			p.Exec = m.words()
			v.want(!v.has("want") && !v.has("port"), "neither want nor port beside exec")
			ways++
		case "want":
			p.Want = system.Bytes(m.text())
		case "match":
			p.Match = m.text()
			if _, err := replica.Compile(p.Match); err != nil {
				v.r.wrong(v.s.at(m.path...), "%s is invalid: %v", strings.Join(m.path, "."), err)
			}
		case "group":
			p.Group = m.text()
		case "rewinds":
			var err error
			p.Rewinds, err = strconv.ParseBool(fmt.Sprint(m.value))
			m.want(err == nil, "true or false")
		}
	}
	v.want(ways == 1, "exactly one of path, send and exec")
	return &p
}
