package kafka

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
)

// record is a message as a call reports it. Its offset is none if it is unknown.
type record struct{ key, offset, value int }

// micro is a send of one record, or a poll of any number.
type micro struct {
	send    bool
	records []record
}

// request is a call of the simulated service.
type request struct {
	process, begin, end int // end is none while the call is open
	outcome             histories.Type
	f                   string
	mops                []micro
	keys                []int // of an assign, or rebalanced
	seeks, final        bool
	blank               bool // its outcome is unknown, and its completion repeats the invocation
}

// stored is a message in the service's log.
type stored struct {
	record
	by *transaction
}

type transaction struct{ done, aborted bool }

// consumer is a client of the service.
type consumer struct {
	process  int
	position map[int]int // by key: the next offset
	saved    map[int]int // position when the open call began
	open     *request
	step     int
	txn      *transaction
}

// service simulates a transactional log with read-committed consumers, which is correct unless
// it has a defect. Sends get their offsets at once, and a poll stops before the first message
// of an open transaction.
type service struct {
	r      *rand.Rand
	defect string
	via    string // assign or subscribe

	logs      [][]stored
	next      []int // by key: the next offset
	committed []int // by key: the offset at which a new consumer begins
	zombies   []*transaction
	requests  []*request
	ops       int
	values    int
	processes int
}

// defects maps each defect of the service to the anomaly that it causes.
var defects = map[string]string{
	"drops": "lost-write", "retries": "duplicate", "reuses-offsets": "inconsistent-offsets", "shows-aborted": "G1a",
	"shows-own": "precommitted-read", "corrupts": "garbage-read", "omits": "int-poll-skip", "jumps": "poll-skip",
	"rewinds": "nonmonotonic-poll", "shuffles": "int-nonmonotonic-poll", "overtakes-own": "int-nonmonotonic-send",
	"overtakes": "nonmonotonic-send", "hangs": "unseen", "shows-open": "G1c",
}

// simulate returns n calls and a few more. If drain is set, final polls read all logs.
func simulate(r *rand.Rand, n, keys int, via, defect string, drain bool) []*request {
	s := &service{r: r, defect: defect, via: via, logs: make([][]stored, keys), next: make([]int, keys), committed: make([]int, keys)}
	clients := make([]*consumer, 3)
	for i := range clients {
		clients[i] = s.connect()
	}
	for len(s.requests) < n || drain && slices.ContainsFunc(clients, func(c *consumer) bool { return c.open != nil }) {
		if len(s.zombies) > 0 && r.IntN(4) == 0 {
			s.zombies[0].done, s.zombies = true, s.zombies[1:]
		}
		switch i := r.IntN(len(clients)); {
		case clients[i].open != nil:
			if s.advance(clients[i]) == histories.Info {
				clients[i] = s.connect()
			}
		case len(s.requests) < n:
			s.invoke(clients[i])
		}
	}
	if drain {
		s.drain()
	}
	return s.requests
}

func (s *service) connect() *consumer {
	s.processes++
	return &consumer{process: s.processes - 1, position: map[int]int{}}
}

func (s *service) strikes(defect string) bool { return s.defect == defect && s.r.IntN(3) == 0 }

func (s *service) begin(c *consumer, q *request) *request {
	q.process, q.begin, q.end, q.outcome = c.process, s.ops, none, histories.Info
	s.ops++
	s.requests = append(s.requests, q)
	return q
}

func (s *service) end(q *request, outcome histories.Type) histories.Type {
	q.end, q.outcome = s.ops, outcome
	s.ops++
	return outcome
}

func (s *service) invoke(c *consumer) {
	r, q := s.r, &request{f: "txn"}
	switch {
	case len(c.position) == 0 || r.IntN(16) == 0:
		q.f, q.keys, q.seeks = s.via, r.Perm(len(s.logs))[:1+r.IntN(len(s.logs))], s.ops < 100 && r.IntN(4) == 0
	case r.IntN(40) == 0:
		q.f = "crash"
	default:
		for range 1 + r.IntN(3) {
			m := micro{send: r.IntN(2) == 0}
			if m.send {
				s.values++
				m.records = []record{{r.IntN(len(s.logs)), none, s.values}}
			}
			q.mops = append(q.mops, m)
		}
		if len(q.mops) == 1 {
			q.f = map[bool]string{true: "send", false: "poll"}[q.mops[0].send]
		}
		if s.via == "subscribe" && r.IntN(6) == 0 {
			s.rebalance(c)
		}
	}
	c.open, c.step, c.txn, c.saved = s.begin(c, q), 0, &transaction{}, maps.Clone(c.position)
}

// rebalance moves the consumer to the committed offset of a key, and returns the key.
func (s *service) rebalance(c *consumer) int {
	k := s.r.IntN(len(s.logs))
	c.position[k] = s.committed[k]
	return k
}

// advance takes a step of the open call. If that ends the call, it returns the outcome.
func (s *service) advance(c *consumer) histories.Type {
	q := c.open
	if c.step < len(q.mops) && s.r.IntN(30) > 0 {
		if m := &q.mops[c.step]; m.send {
			s.send(c, &m.records[0])
		} else {
			if s.via == "subscribe" && s.r.IntN(6) == 0 {
				q.keys = append(q.keys, s.rebalance(c))
			}
			m.records = s.poll(c)
		}
		c.step++
		return histories.Invoke
	}
	c.open = nil
	aborts := c.step < len(q.mops) || s.r.IntN(8) == 0
	c.txn.aborted = aborts
	switch {
	case q.f == "crash" || s.r.IntN(10) == 0:
		s.zombies = append(s.zombies, c.txn)
		if s.r.IntN(2) == 0 {
			q.forget()
		}
		return s.end(q, histories.Info)
	case aborts:
		c.txn.done, c.position = true, c.saved
		return s.end(q, histories.Fail)
	case q.mops == nil:
		s.assign(c, q)
	}
	c.txn.done = true
	for k, offset := range c.position {
		s.committed[k] = max(s.committed[k], offset)
	}
	return s.end(q, histories.OK)
}

// forget removes the results from a call.
func (q *request) forget() {
	for i := range q.mops {
		if m := &q.mops[i]; m.send {
			m.records[0].offset = none
		} else {
			m.records = nil
		}
	}
}

func (s *service) assign(c *consumer, q *request) {
	position := map[int]int{}
	for _, k := range q.keys {
		offset, kept := c.position[k]
		if !kept {
			offset = s.committed[k]
		}
		if q.seeks {
			offset = 0
		}
		position[k] = offset
	}
	c.position = position
}

func (s *service) send(c *consumer, m *record) {
	log := s.logs[m.key]
	s.next[m.key] += 2 + s.r.IntN(2) // markers of transactions take offsets
	m.offset = s.next[m.key]
	if n := len(log) - 1; n >= 0 {
		switch own := log[n].by == c.txn; {
		case s.strikes("reuses-offsets"):
			m.offset = log[n].offset
		case (own && s.defect == "overtakes-own" || !own && s.strikes("overtakes")) && (n == 0 || log[n-1].offset < log[n].offset-1):
			m.offset = log[n].offset - 1
			s.logs[m.key] = slices.Insert(log, n, stored{*m, c.txn})
			return
		}
	}
	if !s.strikes("drops") {
		log = append(log, stored{*m, c.txn})
	}
	if s.strikes("retries") {
		s.next[m.key]++
		log = append(log, stored{record{m.key, s.next[m.key], m.value}, c.txn})
	}
	s.logs[m.key] = log
}

func (s *service) poll(c *consumer) (polled []record) {
	for k, log := range s.logs {
		position, assigned := c.position[k]
		if !assigned {
			continue
		}
		at, _ := slices.BinarySearchFunc(log, position, func(m stored, offset int) int { return m.offset - offset })
		if s.strikes("jumps") {
			at++
		} else if s.strikes("rewinds") {
			at = max(at-1, 0)
		}
		first := len(polled)
		for limit := s.r.IntN(5); at < len(log) && (len(polled)-first < limit || s.defect == "shows-open"); at++ {
			m := log[at]
			visible := m.by.done || s.defect == "shows-open" && m.by != c.txn || s.defect == "shows-own" && m.by == c.txn
			if !visible || s.defect == "hangs" && at > 3 {
				break
			}
			c.position[k] = m.offset + 1
			if s.strikes("corrupts") {
				m.value = -m.value
			}
			if (!m.by.aborted || s.defect == "shows-aborted") && !(len(polled) > first && s.strikes("omits")) {
				polled = append(polled, m.record)
			}
		}
		if s.strikes("shuffles") {
			slices.Reverse(polled[first:])
		}
	}
	return polled
}

// drain reads all logs from their beginning, as Jepsen's final polls do.
func (s *service) drain() {
	for _, z := range s.zombies {
		z.done = true
	}
	c := s.connect()
	q := s.begin(c, &request{f: "assign", keys: s.r.Perm(len(s.logs)), seeks: true})
	s.assign(c, q)
	s.end(q, histories.OK)
	for first, tries := true, 0; first || tries < 20+s.values && s.behind(c); first, tries = false, tries+1 {
		s.end(s.begin(c, &request{f: "poll", mops: []micro{{records: s.poll(c)}}}), histories.OK)
	}
}

func (s *service) behind(c *consumer) bool {
	for k, log := range s.logs {
		if len(log) > 0 && c.position[k] <= log[len(log)-1].offset {
			return true
		}
	}
	return false
}

// render returns the ops of the calls. An op's time is ten times its index.
func render(requests []*request) []histories.Op {
	ops := make([]histories.Op, 2*len(requests))
	n := 0
	for _, q := range requests {
		for _, i := range []int{q.begin, q.end} {
			if i == none {
				continue
			}
			op := histories.Op{Time: histories.Time(10 * i), Process: histories.Process(q.process), Type: histories.Invoke, F: q.f, Final: q.final}
			if i == q.end {
				op.Type = q.outcome
			}
			if q.mops == nil {
				op.Value = histories.Encode(q.keys)
			} else if op.Value = q.value(i == q.begin || q.blank); q.keys != nil && i == q.end {
				events := []any{map[string]any{"keys": q.keys[:len(q.keys)/2]}, map[string]any{"keys": q.keys[len(q.keys)/2:]}, map[string]any{}}
				op.Ext = map[string]json.RawMessage{rebalanceField: histories.Encode(events)}
			}
			if q.seeks {
				op.Ext = map[string]json.RawMessage{seekField: json.RawMessage("true")}
			}
			ops[i], n = op, n+1
		}
	}
	return ops[:n]
}

func (q *request) value(invocation bool) []byte {
	var mops []string
	for _, m := range q.mops {
		switch {
		case m.send && (invocation || m.records[0].offset == none):
			mops = append(mops, fmt.Sprintf(`["send",%d,%d]`, m.records[0].key, m.records[0].value))
		case m.send:
			mops = append(mops, fmt.Sprintf(`["send",%d,[%d,%d]]`, m.records[0].key, m.records[0].offset, m.records[0].value))
		case invocation:
			mops = append(mops, `["poll"]`)
		default:
			result := map[int][][2]int{}
			for _, r := range m.records {
				result[r.key] = append(result[r.key], [2]int{r.offset, r.value})
			}
			mops = append(mops, fmt.Sprintf(`["poll",%s]`, histories.Encode(result)))
		}
	}
	return []byte("[" + strings.Join(mops, ",") + "]")
}
