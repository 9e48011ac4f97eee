package object

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/checker/internal/twice"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// answer is a read or write whose version is known.
type answer struct {
	begin, end int // ops at which the call began and ended
	session    int
	key        int // number of the key; 0 if operations have no key
	version    int64
	write      bool
}

// String returns a text for the answer: "read version 3".
func (a answer) String() string {
	switch {
	case a.write:
		return fmt.Sprintf("wrote version %d", a.version)
	case a.version == nothing:
		return "found nothing"
	}
	return fmt.Sprintf("read version %d", a.version)
}

// which returns 0 for a write and 1 for a read: the place of the answer's line in a pair of lines.
func (a answer) which() int {
	if a.write {
		return 0
	}
	return 1
}

// keyVersion identifies a version of a key.
type keyVersion struct {
	key     int
	version int64
}

// keyValue identifies a value of a key, by its JSON text.
type keyValue struct {
	key   int
	value string
}

// several stands for the writer of a version or value that was written more than once.
const several = -1

// name returns the key with that number, without quotes.
func (s *sessions) name(key int) string {
	if key == 0 {
		return ""
	}
	if n := key - 1 - len(s.h.Keys()); n >= 0 {
		return s.inValues.Name(int32(n))
	}
	return display.Name(string(s.h.Keys()[key-1]))
}

// read collects the answers to clients and assigns them to sessions. With perNode, an
// answer of a node that restarted during the operation belongs to a session of its own.
func (s *sessions) read(perNode bool) error {
	type place struct {
		client histories.Process
		node   string
		life   int // the op with which the node's incarnation began
	}
	var (
		number = map[place]int{}
		silent = map[string]bool{} // operations without a version
	)
	s.writers = map[keyVersion]int32{}
	line := timeline.Of(s.h)
	for i := range s.h.Len() {
		client := s.h.Process(i)
		if !client.Client() || s.h.Type(i) != histories.OK {
			continue
		}
		a := answer{begin: i, end: i, key: s.h.KeyID(i) + 1, write: s.h.F(i) != "read"}
		if invoked := s.h.Pair(i); invoked >= 0 {
			a.begin, a.key = invoked, s.h.KeyID(invoked)+1
		}
		ok, err := s.readVersion(&a)
		if err != nil {
			return err
		}
		if !ok {
			silent[s.h.F(i)] = true
			continue
		}
		at := place{client: client}
		if perNode {
			at.node = s.h.Node(a.begin)
			at.life = line.Started(at.node, i)
		}
		n, known := number[at]
		if across := at.life > a.begin; across || !known {
			n = len(s.all)
			s.all = append(s.all, session{})
			if !across {
				number[at] = n
			}
		}
		a.session, s.all[n].ended = n, i
		s.recordWriter(a)
		s.recordValue(a)
		s.answers = append(s.answers, a)
	}
	if s.count = len(s.answers); perNode {
		s.Skipped("writes of unknown outcome: their node may have restarted before they took effect")
	} else {
		s.readUnsure(func(client histories.Process) (session int, known bool) {
			session, known = number[place{client: client}]
			return session, known
		})
	}
	if len(silent) > 0 {
		s.Skipped("operations without a version: " + strings.Join(slices.Sorted(maps.Keys(silent)), ", "))
	}
	return nil
}

// readUnsure collects the writes of unknown outcome. Such a write must be the last
// operation of its session; others are ignored. sessionOf returns the session of a
// client.
func (s *sessions) readUnsure(sessionOf func(histories.Process) (int, bool)) {
	s.unsure = map[keyValue]int32{}
	for c := range s.h.Spans() {
		if c.Outcome != histories.Info || s.h.F(c.Begin) != "write" {
			continue
		}
		v := keyValue{s.h.KeyID(c.Begin) + 1, string(s.h.Value(c.Begin))}
		session, known := sessionOf(s.h.Process(c.Begin))
		if _, again := s.unsure[v]; again || !known || s.all[session].ended > c.Begin { // not known: nothing came before it
			s.unsure[v] = several
			continue
		}
		s.unsure[v] = int32(len(s.answers))
		s.answers = append(s.answers, answer{begin: c.Begin, end: c.Begin, key: v.key, session: session, write: true})
	}
}

// readVersion sets the version of an answer. ok is false if it has none and needs none, because
// it is neither a read nor a write.
func (s *sessions) readVersion(a *answer) (ok bool, err error) {
	raw, f := s.h.Ext(a.end, "version"), s.h.F(a.end)
	if jsontext.Null(raw) {
		raw = s.h.Ext(a.end, "idx")
	}
	if a.version, ok = jsontext.Integer(raw); ok {
		return true, nil
	}
	remedy := ""
	switch {
	case !jsontext.Null(raw):
	case f == "read" && jsontext.Null(s.h.Value(a.end)):
		a.version = nothing
		return true, nil
	case f != "read" && f != "write":
		return false, nil
	case s.readTriple(a):
		return true, nil
	default:
		remedy = ". If no value is written twice, the checker key-value needs no versions: use --checker key-value --option models=" + strings.Join(s.promisedNames(), ",")
	}
	return false, fmt.Errorf("op %d (%s): field version %s: want a whole number, the version of the key that it read or wrote%s", a.end, f, jsontext.Text(raw), remedy)
}

// promisedNames returns the names of the promised guarantees.
func (s *sessions) promisedNames() (names []string) {
	for g, name := range guarantees {
		if s.promised[g] {
			names = append(names, name)
		}
	}
	return names
}

// readTriple sets key and version of an answer from a value [key, value, version]. It
// returns false if the value has another form.
func (s *sessions) readTriple(a *answer) (is bool) {
	part, n := jsontext.Parts(s.h.Value(a.end))
	if a.version, is = jsontext.Integer(part[2]); !is || n != 3 || a.key > 0 {
		return false
	}
	a.key = 1 + len(s.h.Keys()) + int(s.inValues.Of(part[0]))
	return true
}

// recordValue adds the value that the answer a shows for a version, if it is that of a read
// or a write. The values of other operations, such as a cas, have other forms.
func (s *sessions) recordValue(a answer) {
	f, value := s.h.F(a.end), s.h.Value(a.begin)
	if !a.write {
		value = s.h.Value(a.end)
	}
	if a.version == nothing || f != "read" && f != "write" {
		return
	}
	if a.key > len(s.h.Keys()) { // the value is [key, value, version]
		part, _ := jsontext.Parts(s.h.Value(a.end))
		value = part[1]
	}
	s.values.Add(twice.Answer{Key: a.key, Op: a.end, Write: a.write, Version: a.version, Value: jsontext.Text(value)})
}

// recordWriter remembers which write created a version, if the answer a is that of a
// write. If another write created the same version, it reports a version-conflict.
func (s *sessions) recordWriter(a answer) {
	if !a.write {
		return
	}
	v := keyVersion{a.key, a.version}
	first, again := s.writers[v]
	if !again {
		s.writers[v] = int32(len(s.answers))
		return
	}
	if first != several {
		b := s.answers[first]
		s.Key = s.name(a.key)
		s.Addf("version-conflict", []int{b.end, a.end}, "op %d and op %d both wrote version %d", b.end, a.end, a.version)
		s.writers[v] = several
	}
}

// shape returns the form of the reads and writes.
func (s *sessions) shape() spread.Shape {
	shape := spread.Registers(s.h)
	if len(s.inValues.Texts) == 0 {
		return shape
	}
	type values = func(histories.Span, func(object, value []byte))
	ofTriples := func(whole values) values {
		return func(c histories.Span, yield func(object, value []byte)) {
			whole(c, func(_, triple []byte) {
				part, _ := jsontext.Parts(triple)
				yield(part[0], part[1])
			})
		}
	}
	shape.Written, shape.Read = ofTriples(shape.Written), ofTriples(shape.Read)
	return shape
}
