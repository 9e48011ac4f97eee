package targets

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/torture-harness/torture/internal/base/jsontext"
)

// A logStep is a send, a poll or an abort, of a request or of its result.
type logStep struct {
	f    string
	key  int
	rest []byte // the third element
}

// logSteps returns the steps in the value of an operation on logs.
func logSteps(value json.RawMessage) (steps []logStep) {
	jsontext.Elements(value, func(step []byte) {
		part, _ := jsontext.Parts(step)
		key, _ := jsontext.Integer(part[1])
		steps = append(steps, logStep{string(bytes.Trim(part[0], `"`)), int(key), part[2]})
	})
	return steps
}

// eachRecord calls yield with each message in the result of a step, and its offset.
func (s logStep) eachRecord(yield func(offset, message []byte)) {
	record := func(pair []byte) {
		part, _ := jsontext.Parts(pair)
		yield(part[0], part[1])
	}
	if s.f == "send" {
		record(s.rest)
	} else {
		jsontext.Elements(s.rest, record)
	}
}

// lastOffset returns the offset of the last message in the result of a step. some is false if there
// is none.
func (s logStep) lastOffset() (last int64, some bool) {
	s.eachRecord(func(offset, _ []byte) { last, some = jsontext.Integer(offset) })
	return last, some
}

// validateLogSteps returns an error unless result repeats the steps of argument, with whole offsets.
func validateLogSteps(argument, result json.RawMessage) (err error) {
	asked, answered := logSteps(argument), logSteps(result)
	if len(asked) > 0 && asked[len(asked)-1].f == "abort" {
		return errors.New(`the transaction had to abort, and to answer {"type":"fail","error":"aborted"}`)
	}
	if len(asked) != len(answered) {
		return fmt.Errorf("it must have the request's %d steps, but has %d", len(asked), len(answered))
	}
	for i, s := range answered {
		if s.f != asked[i].f || s.key != asked[i].key {
			return fmt.Errorf("step %d is not the request's %s with key %d", i+1, asked[i].f, asked[i].key)
		}
		s.eachRecord(func(offset, message []byte) {
			if n, whole := jsontext.Integer(offset); !whole || n < 0 {
				err = fmt.Errorf("step %d has the offset %.40s, which is no whole number from 0 on", i+1, jsontext.Text(offset))
			} else if s.f == "send" && !bytes.Equal(message, asked[i].rest) {
				err = fmt.Errorf("step %d has the message %.40s, but the request sends %s", i+1, jsontext.Text(message), asked[i].rest)
			}
		})
	}
	return err
}
