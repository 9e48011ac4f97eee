package story

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

const callsMax = 4 // calls in one sentence

// reads reports whether op i is a client's successful read.
func (c *cluster) reads(i int) bool {
	return c.h.Process(i).Client() && c.h.Type(i) == histories.OK && kinds.Reads(c.h.F(i))
}

// acknowledges reports whether op i tells a client that an update took effect.
func (c *cluster) acknowledges(i int) bool {
	updates := []string{"write", "cas", "add", "append", "remove", "delete", "insert"}
	return c.h.Process(i).Client() && c.h.Type(i) == histories.OK && slices.Contains(updates, c.h.F(i))
}

// hasResult reports whether the successful op i gives its client a value. A read always does. An
// update does not, and neither does an answer that only repeats its request's argument.
func (c *cluster) hasResult(i int) bool {
	result := c.h.Value(i)
	repeatsArgument := bytes.Equal(result, c.h.Value(c.begin(i)))
	return c.reads(i) || !c.acknowledges(i) && !null(result) && !repeatsArgument
}

// request returns what the client of op i asked for, such as “write k2 197”.
func (c *cluster) request(i int) string {
	i = c.begin(i)
	words := []string{clip(c.h.F(i), 30)}
	if key := c.h.Key(i); !null(key) {
		words = append(words, strings.Trim(value(key), `"`))
	}
	switch v := c.h.Value(i); {
	case c.h.F(i) == "cas" && len(parts(v)) == 2:
		words = append(words, "from", value(parts(v)[0]), "to", value(parts(v)[1]))
	case c.h.F(i) == "write" && len(words) == 2 && c.h.Key(i)[0] != '"': // two numbers in a row would confuse
		words = []string{"write", value(v), "to key", words[1]}
	case c.h.F(i) == "scan" && !null(decode[scan](v).Range[0]):
		r := decode[scan](v).Range
		words = append(words, "from", bare(r[0]), "to", cmp.Or(bare(r[1]), "the end"))
	case c.h.F(i) == "watch" && jsontext.Field(v, "after") != nil:
		if prefix := jsontext.Field(v, "prefix"); prefix != nil {
			words = append(words, "the prefix", bare(prefix))
		}
		words = append(words, "after revision", value(jsontext.Field(v, "after")))
	case c.h.F(i) == "acquire" && jsontext.Field(v, "lease") != nil: // the same in each request
	case c.onLogs(i):
		words = []string{logSteps(v)}
	case c.h.F(i) == "txn" && steps(v) != "":
		words = []string{steps(v)}
	case c.h.F(i) == "transfer" && transferWords(v) != "":
		words = append(words, transferWords(v))
	case !null(v) && !kinds.Reads(c.h.F(i)):
		words = append(words, value(v))
	}
	return "“" + strings.Join(words, " ") + "”"
}

// scan is the argument of a scan.
type scan struct{ Range [2]json.RawMessage }

func parts(raw json.RawMessage) []json.RawMessage { return decode[[]json.RawMessage](raw) }

// steps returns a transaction on lists or registers in words, or "" if txn is something else.
func steps(txn json.RawMessage) string {
	var all []string
	for _, step := range decode[[][3]json.RawMessage](txn) {
		switch key := strings.Trim(value(step[1]), `"`); string(step[0]) {
		case `"append"`:
			all = append(all, "append "+value(step[2])+" to key "+key)
		case `"w"`:
			all = append(all, "write "+value(step[2])+" to key "+key)
		case `"r"`:
			all = append(all, "read key "+key)
		default:
			return ""
		}
	}
	return clip(strings.Join(all, ", "), 120)
}

// client returns the name of the client of op i, as the checkers and the history have it.
func (c *cluster) client(i int) string { return "process " + clip(c.h.Process(i).String(), 30) }

// call returns a clause about the client's op i: its node, request, outcome and time.
func (s *scene) call(i int) string {
	told := i
	if s.h.Type(i) == histories.Info {
		told = s.begin(i)
	}
	who, request, result := s.actor(told), s.request(i), s.h.Value(i)
	if s.node(i) == "" || null(s.h.Value(s.begin(i))) && !kinds.Reads(s.h.F(i)) && !s.acknowledges(i) { // such as the requests for a lock
		request += " of " + s.client(i)
	}
	switch t := s.h.Type(i); {
	case t == histories.Invoke && (s.h.Pair(i) < 0 || s.h.Type(s.h.Pair(i)) != histories.OK):
		return fmt.Sprintf("%s was sent %s %s but never acknowledged it", who, request, s.at(i))
	case t == histories.Invoke:
		return fmt.Sprintf("%s was sent %s %s", who, request, s.at(i))
	case t == histories.Fail:
		return fmt.Sprintf("the request %s to %s was reported as failed%s %s", request, who, s.quotedError(i), s.at(i))
	case t == histories.Info:
		return fmt.Sprintf("%s was sent %s %s, with unknown outcome%s", who, request, s.at(s.begin(i)), s.quotedError(i))
	case s.hasResult(i):
		return fmt.Sprintf("%s answered %s with %s %s", who, request, value(result), s.at(i))
	}
	return fmt.Sprintf("%s acknowledged %s %s", who, request, s.at(i))
}

func (c *cluster) quotedError(i int) string {
	if c.h.Error(i) == "" {
		return ""
	}
	return " (“" + clip(c.h.Error(i), 100) + "”)"
}

func (s *scene) calls(ops []int) string {
	var clauses []string
	for _, i := range ops {
		clauses = append(clauses, s.call(i))
	}
	return strings.Join(clauses, "; ")
}

// lastWrites returns the last updates of a key that were acknowledged before a read of it began.
func (s *scene) lastWrites(read int) (writes []int) {
	for i := s.begin(read) - 1; i >= 0 && len(writes) < 3; i-- {
		if s.h.KeyID(i) == s.h.KeyID(read) && s.acknowledges(i) {
			writes = append(writes, i)
		}
	}
	slices.Reverse(writes)
	return writes
}

// after returns a clause about how long op i preceded the call of op j, or "" if it did not.
func (s *scene) after(i, j int) string {
	if s.begin(j) <= i || s.h.Type(i) != histories.OK {
		return ""
	}
	earlier, gap, began := s.request(i), "", ""
	if earlier == s.request(j) {
		earlier = "earlier " + earlier
	}
	if d := s.between(i, s.begin(j)); s.timed() && d > 0 {
		gap = brief(d) + " "
		if at := s.at(s.begin(j)); at != s.at(j) { // the gap ends here, and not at the time of the answer
			began = " " + at
		}
	}
	return ", although the " + earlier + " had ended " + gap + "before this request began" + began
}

// missing tells which node acknowledged or showed an element, and which answered a read without it.
func missing(s *scene) []string {
	element, ok := fact.Missing.In(s.Facts)
	if !ok || !s.onlyClients() || len(s.ops) != 2 || s.h.Type(s.ops[0]) != histories.OK {
		return nil
	}
	known, e, final := s.ops[0], value(json.RawMessage(element)), ""
	if s.neverFinished(element) {
		return []string{capital(fmt.Sprintf("%s acknowledged job %s %s", s.actor(known), e, s.at(known))),
			fmt.Sprintf("Job %s never finished, although the test waited for it until %s", e, s.time(s.last))}
	}
	if s.Key != "" && s.h.F(s.last) == "txn" {
		e += " in key " + clip(s.Key, 70)
	}
	verb := "acknowledged"
	if s.reads(known) {
		verb = "returned " + e + " to"
	}
	first := fmt.Sprintf("%s %s %s %s", s.actor(known), verb, s.request(known), s.at(known))
	if catchup.AtRest(s.h, s.last) {
		final = "the final "
	}
	return []string{capital(first), fmt.Sprintf("Then %s answered %s%s without %s %s%s",
		s.actor(s.last), final, s.request(s.last), e, s.at(s.last), s.after(known, s.last)) + s.keepers(element)}
}

// keepers returns a clause about the other nodes whose last final read of the set has the
// element e, or "".
func (s *scene) keepers(e fact.Text) string {
	var nodes []string
	for _, i := range s.lastFinalReads() {
		if s.node(i) != s.node(s.last) && s.contains(i, e) {
			nodes = append(nodes, s.node(i))
		}
	}
	if len(nodes) == 0 {
		return ""
	}
	return "; " + s.names(nodes, s.h.Len()) + " returned it in the end"
}

// twoHolders tells which client got a lock, and which wrote under an older grant of it.
func twoHolders(s *scene) []string {
	if !s.onlyClients() || len(s.ops) != 2 {
		return nil
	}
	grant, write := s.ops[0], s.last
	granted := func(i int) string {
		return fmt.Sprintf("%s granted the lock to process %s with token %s %s", s.actor(i), s.h.Process(i), value(s.h.Value(i)), s.at(i))
	}
	first := ""
	for i := grant - 1; i >= 0 && first == ""; i-- {
		if s.h.Type(i) == histories.OK && s.h.F(i) == s.h.F(grant) && s.h.KeyID(i) == s.h.KeyID(grant) && bytes.Equal(s.h.Value(i), s.h.Value(write)) {
			first, s.first = granted(i)+"; ", min(s.first, i)
		}
	}
	return []string{capital(first + granted(grant)), fmt.Sprintf("Then %s acknowledged a write of process %s under the older token %s %s%s",
		s.actor(write), s.h.Process(write), value(s.h.Value(write)), s.at(write), s.after(grant, write))}
}
