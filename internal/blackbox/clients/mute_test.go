package clients

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/system"
)

func TestNodesThatDoNotAnswer(t *testing.T) {
	garbage, refused := errors.New("<html>"), system.NoEffect("no leader")
	for name, c := range map[string]struct {
		role, image string
		answers     []error // of n2; the last one is repeated
		note, err   string
	}{
		"follower":       {role: "beta", image: "other", answers: []error{system.NotLeader}},
		"slow":           {role: "beta", image: "other", answers: []error{garbage, refused, nil}},
		"replica":        {role: "alpha", image: "store", answers: []error{garbage}, note: "(info: <html>). The run begins, and the node must answer ok or not-leader at its end"},
		"unjoined":       {role: "beta", image: "store", answers: []error{refused}, note: "write internal for bystander"},
		"page":           {role: "ui", image: "store", answers: []error{garbage}, err: "--treat ui=bystander"},
		"other protocol": {role: "ui", image: "other", answers: []error{refused}, err: "n2 at n2:1: fail: no leader"},
	} {
		s := &start{answer: func(f, node string) (err error) {
			if f == "read" && node == "n2" {
				if err = c.answers[0]; len(c.answers) > 1 {
					c.answers = c.answers[1:]
				}
			}
			return err
		}}
		g := s.group(t, system.Node{Role: "alpha", Image: system.Image{ID: "store"}}, system.Node{Role: c.role, Image: system.Image{ID: c.image}, Boot: 1})
		note := ""
		g.cfg.AskAll, g.cfg.Say, g.patience = true, func(text string) { note += text }, patience{}
		if c.note == "" && c.err == "" {
			g.patience.stranger = time.Hour
		}
		err := g.Start(t.Context())
		if (err != nil) != (c.err != "") || !strings.Contains(fmt.Sprint(err), c.err) || (note != "") != (c.note != "") || !strings.HasSuffix(note, c.note) {
			t.Errorf("%s: got the note %q and the error %v", name, note, err)
		}
	}
}
