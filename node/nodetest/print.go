package nodetest

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/node"
)

// printer prints the effects of a script's commands.
type printer struct {
	*world
	t     testing.TB
	out   strings.Builder
	quiet bool // the current command prints only panics
	// Kinds of effects to print, each with the names to which it is restricted. A nil
	// list of names means all names. A nil map means all kinds.
	show map[string][]string
}

// shows reports whether the script wants an effect to be printed. For example,
// shows("messages", "vote") is true if it wants messages whose text begins with vote.
func (p *printer) shows(what, which string) bool {
	only, ok := p.show[what]
	return !p.quiet && (p.show == nil || ok && (only == nil || slices.Contains(only, which)))
}

func (p *printer) died(m *member, cause *node.Panic) {
	switch {
	case cause == nil && p.quiet:
		return
	case cause == nil:
		fmt.Fprintf(&p.out, "%s dies\n", m.id)
		return
	}
	fmt.Fprintf(&p.out, "%s panics: %s\n", m.id, cause.Error)
	p.t.Logf("%s: panic: %s\n%s", m.id, cause.Error, strings.Join(cause.Stack, "\n"))
}

func (p *printer) effect(m *member, e node.Effect) {
	switch e.Kind {
	case node.Send:
		text := p.text(e.Body)
		if name, _, _ := strings.Cut(text, " "); p.shows("messages", name) {
			arrow := "->"
			if p.cutOff(packet{from: m.id, to: e.To, body: e.Body}) {
				arrow = "-x"
			}
			fmt.Fprintf(&p.out, "%s %s %s: %s\n", m.id, arrow, e.To, text)
		}
	case node.Answer:
		if p.shows("answers", "") {
			p.answer(m, e)
		}
	case node.Write:
		for _, ch := range e.Changes {
			verb := "writes"
			if ch.Kind == node.DeleteChange {
				verb = "deletes"
			}
			if ch.Kind != node.NoteChange && p.shows("disk", "") {
				fmt.Fprintf(&p.out, "%s %s %s\n", m.id, verb, ch.Key)
			}
		}
	case node.Sync:
		if p.shows("disk", "") {
			fmt.Fprintf(&p.out, "%s syncs\n", m.id)
		}
	case node.Record:
		if p.shows("records", e.Name) {
			fmt.Fprintf(&p.out, "%s records %s %s\n", m.id, e.Name, e.Value)
		}
	case node.Role:
		if p.shows("roles", e.Name) {
			fmt.Fprintf(&p.out, "%s is %s in term %d\n", m.id, e.Name, e.Term)
		}
	}
}

func (p *printer) noted(m *member, n node.Change) {
	if p.shows("records", n.Key) {
		fmt.Fprintf(&p.out, "%s notes %s %s\n", m.id, n.Key, n.Value)
	}
}

func (p *printer) answer(m *member, e node.Effect) {
	if !e.OK {
		fmt.Fprintf(&p.out, "%s fails %d: %s\n", m.id, e.Req, e.Error)
		return
	}
	fmt.Fprintf(&p.out, "%s answers %d: %s", m.id, e.Req, e.Value)
	for _, name := range slices.Sorted(maps.Keys(e.Ext)) {
		fmt.Fprintf(&p.out, " %s=%s", name, e.Ext[name])
	}
	fmt.Fprintln(&p.out)
}

// text returns a message as readable text: from its String method if it has one,
// otherwise its type and JSON.
func (w *world) text(body []byte) string {
	var v any
	var err error
	if p := node.Protect(func() { v, err = w.Messages.Decode(body) }); p != nil {
		return p.Error
	}
	switch s, ok := v.(fmt.Stringer); {
	case err != nil:
		return err.Error()
	case ok:
		return s.String()
	}
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if e.Encode(v) != nil {
		return fmt.Sprintf("%s %v", w.Messages.Name(body), v)
	}
	return w.Messages.Name(body) + " " + strings.TrimSuffix(b.String(), "\n")
}
