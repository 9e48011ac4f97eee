package linear

import (
	"math"
	"reflect"
	"slices"
	"unsafe"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/node"
)

// quickDecoder decodes a call from a few fields of its ops, without a copy of their values.
type quickDecoder[C any] struct {
	// replaces identifies the Decode for which it stands. A user may give the model another one.
	replaces uintptr
	decode   func(index int, f string, argument, result []byte, outcome histories.Type, text func([]byte) string) (C, error)
}

func newQuickDecoder[C any](replaces func(histories.Call) (C, error), decode func(int, string, []byte, []byte, histories.Type, func([]byte) string) (C, error)) *quickDecoder[C] {
	return &quickDecoder[C]{reflect.ValueOf(replaces).Pointer(), decode}
}

// sharedText returns the canonical text of a value in a history. It shares the history's bytes,
// which never change.
func sharedText(raw []byte) string {
	if len(raw) == 0 {
		return "null"
	}
	if canonical, err := node.Canon(raw); err == nil {
		raw = canonical
	}
	return unsafe.String(unsafe.SliceData(raw), len(raw))
}

// callAt returns the ops of a call. Its completion has the type of the outcome.
func callAt(h histories.History, at histories.Span) histories.Call {
	c := histories.Call{Invoke: h.At(at.Begin)}
	if at.End == never {
		c.Complete = c.Invoke
		c.Complete.Value = nil
	} else {
		c.Complete = h.At(at.End)
	}
	c.Complete.Type = at.Outcome
	return c
}

// decoder returns a function that decodes a call of h.
func (m Model[S, C]) decoder(h histories.History) func(histories.Span) (C, error) {
	if m.quick == nil || m.quick.replaces != reflect.ValueOf(m.Decode).Pointer() {
		return func(at histories.Span) (C, error) { return m.Decode(callAt(h, at)) }
	}
	return func(at histories.Span) (C, error) {
		var result []byte
		if at.End != never {
			result = h.Value(at.End)
		}
		return m.quick.decode(at.Begin, h.F(at.Begin), h.Value(at.Begin), result, at.Outcome, sharedText)
	}
}

// split decodes the calls of h and groups them by object, each group in the order of
// invocations. It leaves out calls that reveal nothing, such as failed ones. keys has
// the key of each group.
func (m Model[S, C]) split(h histories.History) (keys []string, parts [][]span[C], err error) {
	// Each key has room for its calls in one array, so that no group needs to grow.
	room := make([]int32, len(h.Keys())+1) // by KeyID + 1
	var spare []span[C]
	if m.Part == nil {
		total := 0
		for at := range h.Spans() {
			if at.Outcome != histories.Fail || m.Observes != nil {
				room[h.KeyID(at.Begin)+1]++
				total++
			}
		}
		spare = make([]span[C], total)
		keys, parts = make([]string, 0, len(room)), make([][]span[C], 0, len(room))
	}
	byID := make([]int32, len(room)) // 1 + the part of a key
	byName := map[string]int32{}
	nodes := map[string]uint16{}
	decode := m.decoder(h)
	tested := false // a test request has begun; the replicas have had no time to catch up with it
	for at := range h.Spans() {
		tested = tested || h.Final(at.Begin) && catchup.IsTest(h, at.Begin)
		if slices.Contains(checker.OwnOperations, h.F(at.Begin)) || at.Outcome == histories.Fail && (m.Observes == nil || !m.Observes(callAt(h, at))) {
			continue
		}
		s := span[C]{begin: at.Begin, end: at.End, process: h.Process(at.Begin)}
		if at.Outcome == histories.Info {
			s.end = never
		}
		if s.call, err = decode(at); err != nil {
			return nil, nil, err
		}
		if m.Reads != nil && m.Reads(s.call) {
			if s.open() {
				continue
			}
			s.stale = at.Outcome == histories.OK && (!h.Final(at.Begin) || tested && catchup.Provisional(h, at.Begin))
		}
		if name := h.Node(at.Begin); name != "" && m.repeats != nil {
			if s.node = nodes[name]; s.node == 0 && len(nodes) < math.MaxUint16 {
				s.node = uint16(len(nodes) + 1)
				nodes[name] = s.node
			}
		}
		id := h.KeyID(at.Begin) + 1
		k := byID[id]
		if m.Part != nil {
			name := m.Part(h.At(at.Begin))
			if k = byName[name]; k == 0 {
				keys, parts = append(keys, name), append(parts, nil)
				k, byName[name] = int32(len(parts)), int32(len(parts))
			}
		} else if k == 0 {
			keys, parts = append(keys, string(h.Key(at.Begin))), append(parts, spare[:0:room[id]])
			k, byID[id], spare = int32(len(parts)), int32(len(parts)), spare[room[id]:]
		}
		parts[k-1] = append(parts[k-1], s)
	}
	return m.divide(keys, parts)
}

// divide applies the model's partition to each part. The new parts have the key of the old one.
func (m Model[S, C]) divide(keys []string, parts [][]span[C]) (newKeys []string, newParts [][]span[C], err error) {
	if m.partition == nil {
		return keys, parts, nil
	}
	for i, part := range parts {
		pieces, err := m.partition(part)
		if err != nil {
			return nil, nil, err
		}
		for _, piece := range pieces {
			newKeys, newParts = append(newKeys, keys[i]), append(newParts, piece)
		}
	}
	return newKeys, newParts, nil
}
