package explore

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/node"
)

// NodesMax is the size of the largest cluster that can be explored.
const NodesMax = 6

// A world has the facts about a cluster that never change. Goroutines share it.
type world struct {
	*run.Trial
	ids       []node.ID
	roles     []string
	processes []histories.Process // under which the records of each node appear
}

func newWorld(tr *run.Trial) *world {
	w := &world{Trial: tr, roles: tr.Cast.Roles()}
	for _, name := range tr.Nodes {
		w.ids, w.processes = append(w.ids, node.ID(name)), append(w.processes, histories.Named(name))
	}
	return w
}

// A message is an encoded message between two nodes, which are given by their indices.
type message struct {
	from, to int
	body     []byte
}

// text returns the result of the message's String method, or else its type and JSON.
func (w *world) text(m *message) string {
	var v any
	var err error
	if p := node.Protect(func() { v, err = w.Target.Messages.Decode(m.body) }); p != nil {
		return p.Error
	}
	if err != nil {
		return err.Error()
	}
	if s, ok := v.(fmt.Stringer); ok {
		return s.String()
	}
	var b strings.Builder
	e := json.NewEncoder(&b)
	if e.SetEscapeHTML(false); e.Encode(v) != nil {
		return fmt.Sprintf("%s %x", w.Target.Messages.Name(m.body), m.body)
	}
	return w.Target.Messages.Name(m.body) + " " + strings.TrimSuffix(b.String(), "\n")
}
