package maelstrom

import (
	"bytes"
	"context"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

const wrongEcho = "wrong-echo"

func declareEcho() checker.Declaration {
	return checker.Declaration{
		Name: "echo", Doc: "each reply has the value of its request: echo v → v", Kinds: kinds.Names("echo"),
		Looks: "whether each echo returns its value", New: checker.Plain(echoChecker),
	}
}

func echoChecker() checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		f, echoed := checker.Find(declareEcho()), false
		for s := range h.Spans() {
			if s.Outcome != histories.OK || h.F(s.Begin) != "echo" {
				continue
			}
			echoed = true
			if asked, got := h.Value(s.Begin), h.Value(s.End); !bytes.Equal(asked, got) {
				f.Addf(wrongEcho, []int{s.End}, "op %d returned %.80s instead of %.80s", s.End, jsontext.Text(got), jsontext.Text(asked))
			}
		}
		if !echoed {
			f.Vacuous("no echo succeeded")
		}
		return f.Result()
	})
}
