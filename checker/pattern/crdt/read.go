package crdt

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/causal"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// An object is one replicated object, with all operations on it.
type object struct {
	key         string
	end         checker.Ending
	updatedLate bool // an update completed after the final phase had begun
	incomplete  int  // number of reads that include updates with unknown fields
	replicas    causal.Replicas
	updates     []*update    // all that did not fail, in the order of their invocations
	reads       []*read      // all that succeeded, in the order of their invocations
	requested   []call       // updates that clients requested, also those that failed, each once
	requests    map[call]int // by update: how often clients requested it
	datatype
}

// A datatype implements one kind of object. It parses and judges operations. It also
// replays updates, to compute what a read should have returned: include adds an update to
// the state, and exclude takes it back.
type datatype interface {
	// supports reports whether objects of this kind have the operation f. All have read.
	supports(f string) bool
	// update and read parse the value of an operation into their first argument. The error
	// names the expected value.
	update(u *update, value json.RawMessage) error
	read(r *read) error
	// prepare is called once, before the first include. The argument logs has the updates
	// that can be replayed, by replica.
	prepare(logs []log)
	// include adds u to the state. It must be the next update of its replica. exclude removes
	// the last update of a replica.
	include(u *update)
	exclude(u *update)
	// compare reports the anomaly wrong-value if the read r did not return the state. If
	// incomplete is set, r may also reflect updates that could not be included.
	compare(f *checker.Findings, r *read, incomplete bool)
	// judge reports anomalies that the operations show without further fields such as dot and
	// vv.
	judge(f *checker.Findings, x *object)
	// judgeUpdates reports updates whose effect or fields are wrong. It is called last, with the
	// logs that prepare got.
	judgeUpdates(f *checker.Findings, logs []log)
}

// An update is an operation that changed an object, or may have.
type update struct {
	begin, end int  // indices of invocation and acknowledgement; without one, end is that of the replica's record
	ok         bool // the update was acknowledged
	f, node    string
	life       int // number of crashes of the node before the update, or -1 if it crashed during the update
	dot        causal.Dot
	replayable bool // all fields that its kind needs are known, such as the dot: reads can be recomputed

	amount   int64        // the number that is added to a counter
	element  int32        // number of the element of a set or sequence, or of the value of a register
	observed []causal.Dot // the adds that a remove cancels
	ts       causal.Stamp
	ctx      []int64 // by replica: how many of its updates the writer had seen; nil if unknown
	shown    []int64 // for a remove, by replica: how many of its updates the node had shown to know before
}

// doneAt returns the index of u's acknowledgement, or histories.Never if there is none.
func (u *update) doneAt() int {
	if u.ok {
		return u.end
	}
	return histories.Never
}

// saw reports whether the writer of u had seen v.
func (u *update) saw(v *update) bool {
	return causal.Entry(u.ctx, int(v.dot.Replica)) >= v.dot.N
}

// A read is a successful read operation, with its result.
type read struct {
	begin, end int
	node       string
	life       int             // number of crashes of the node before the read, or -1 if it crashed during the read
	final      bool            // it belongs to the final phase
	vv         []int64         // by replica: how many of its updates the read includes; nil without the field vv
	raw        json.RawMessage // the value as JSON, or null

	total    int64   // value of a counter
	ids      []int32 // numbers of the returned elements or values; sorted, except those of a sequence
	repeated []int32 // those that a set or an mv-register returned again
}

// shows returns how many updates of the replica the read includes.
func (r *read) shows(replica int) int64 { return causal.Entry(r.vv, replica) }

// includes reports whether the read includes the update u.
func (r *read) includes(u *update) bool { return r.shows(int(u.dot.Replica)) >= u.dot.N }

// list parses the list that the read returned into r.ids. The function number gets an
// element as JSON text, and returns the number that stands for it.
func (r *read) list(number func(element []byte) int32) error {
	if !jsontext.Null(r.raw) && !jsontext.Elements(r.raw, func(e []byte) { r.ids = append(r.ids, number(e)) }) {
		return errors.New("want a list")
	}
	return nil
}

// sortedList is like list, but sorts the numbers and moves repetitions to r.repeated.
func (r *read) sortedList(number func(element []byte) int32) error {
	err := r.list(number)
	slices.Sort(r.ids)
	for i := 1; i < len(r.ids); i++ {
		if r.ids[i] == r.ids[i-1] {
			r.repeated = append(r.repeated, r.ids[i])
		}
	}
	r.ids = slices.Compact(r.ids)
	return err
}

// numberOf returns the number by which the checker refers to a value. The argument list has
// an element for each number. A new value gets the next number, and the element fresh.
func numberOf[T any](values *number.Dictionary, list *[]T, value []byte, fresh T) int32 {
	id := values.Of([]byte(jsontext.Text(value)))
	if int(id) == len(*list) {
		*list = append(*list, fresh)
	}
	return id
}

// newDatatype returns an empty object of the given kind.
func newDatatype(kind string) datatype {
	switch kind {
	case "g-set", "or-set":
		return &set{removes: kind == "or-set"}
	case "lww-register":
		return &lwwRegister{}
	case "mv-register":
		return &mvRegister{overwritten: map[*update][]int64{}}
	case "rga":
		return &sequence{}
	case "lww-counter":
		return &lwwCounter{counter: counter{overwrites: true}}
	default:
		return &counter{grows: kind == "g-counter"}
	}
}

// readObjects returns the objects of a history, in the order of their first operations. It
// returns an error if a value or a field is malformed.
func readObjects(f *checker.Findings, h histories.History, o Options, end checker.Ending) ([]*object, error) {
	var lives timeline.Lives // durable nodes keep their state in a crash
	if !o.Durable {
		lives = timeline.Of(h).Lives
	}
	byKey := map[int]*object{}
	var all []*object
	others := map[string]bool{}
	for c := range h.Spans() {
		x := byKey[h.KeyID(c.Begin)]
		if x == nil {
			x = &object{key: display.Name(string(h.Key(c.Begin))), end: end, datatype: newDatatype(o.Kind), requests: map[call]int{}}
			byKey[h.KeyID(c.Begin)] = x
			all = append(all, x)
		}
		var err error
		if name := h.F(c.Begin); name != "read" && x.supports(name) {
			x.countRequest(h, c.Begin)
		}
		switch name := h.F(c.Begin); {
		case name == "read":
			if c.Outcome == histories.OK {
				err = x.addRead(h, c, lives)
			}
		case !x.supports(name):
			others[name] = true
		case c.Outcome != histories.Fail:
			err = x.addUpdate(h, c, lives)
		}
		if err != nil {
			return nil, err
		}
	}
	in := recordreader.New(h, record.CRDTUpdate{})
	recorded := recordedUpdates(f, h, in)
	for _, x := range all {
		f.Key = x.key
		x.checkRepeated(f, h, in, recorded)
		if err := x.matchRecords(h, in, recorded); err != nil {
			return nil, err
		}
	}
	if len(others) > 0 {
		f.Skipped("operations that no " + o.Kind + " has: " + strings.Join(slices.Sorted(maps.Keys(others)), ", "))
	}
	return all, nil
}

// addUpdate adds the update whose invocation and completion are given by c. Its outcome
// may be unknown. The argument lives has the crashes of each node.
func (x *object) addUpdate(h histories.History, c histories.Span, lives timeline.Lives) error {
	u := &update{begin: c.Begin, end: c.End, ok: c.Outcome == histories.OK, f: h.F(c.Begin), node: records.NodeOf(h, c.Begin)}
	u.life = lives.Of(u.node, c.Begin, c.End)
	if u.ok {
		if err := x.fields(u, c.End, func(name string) json.RawMessage { return h.Ext(c.End, name) }); err != nil {
			return err
		}
	}
	if err := x.update(u, h.Value(c.Begin)); err != nil {
		return fmt.Errorf("op %d (%s): value %.80s: %w", c.Begin, u.f, h.Value(c.Begin), err)
	}
	x.updates = append(x.updates, u)
	x.updatedLate = x.updatedLate || c.End >= x.end.From
	return nil
}

// addRead adds the successful read whose invocation and completion are given by c. The
// argument lives has the crashes of each node, since a node may forget updates in a
// crash.
func (x *object) addRead(h histories.History, c histories.Span, lives timeline.Lives) error {
	r := &read{begin: c.Begin, end: c.End, node: records.NodeOf(h, c.Begin), final: x.end.Judged && h.Final(c.Begin), raw: h.Value(c.End)}
	r.life = lives.Of(r.node, c.Begin, c.End)
	var ok bool
	if r.vv, ok = x.replicas.Vector(h.Ext(c.End, "vv")); !ok {
		return fmt.Errorf("op %d (read): vv %.80s: want {replica: n}, n from 0 on", c.End, h.Ext(c.End, "vv"))
	}
	if len(r.raw) == 0 {
		r.raw = json.RawMessage("null")
	}
	if err := x.read(r); err != nil {
		return fmt.Errorf("op %d (read): value %.80s: %w", c.End, r.raw, err)
	}
	x.reads = append(x.reads, r)
	return nil
}

// A call identifies an update by its content. Nothing else links the record of a replica to the
// operation of a client. Without a node, it stands for equal updates at all nodes.
type call struct{ node, f, value, key string }

// recordedUpdates returns the indices of all records in which a replica describes an
// update. They are grouped by the content of the update, with and without the node.
// A record that gives a field two values leaves the history undecided.
func recordedUpdates(f *checker.Findings, h histories.History, in *recordreader.Reader) map[call][]int {
	recorded := map[call][]int{}
	for i := range h.Len() {
		v, err := in.Read(i) // matchRecords validates the records that it needs
		if err != nil && in.Ambiguous() {
			f.Undecided(err.Error())
		}
		if u, ok := v.(*record.CRDTUpdate); ok {
			call := call{h.Process(i).String(), u.F, jsontext.Text(u.Value), jsontext.Text(u.Key)}
			recorded[call] = append(recorded[call], i)
			call.node = ""
			recorded[call] = append(recorded[call], i)
		}
	}
	return recorded
}

// countRequest counts the update that op i requests.
func (x *object) countRequest(h histories.History, i int) {
	call := call{"", h.F(i), jsontext.Text(h.Value(i)), jsontext.Text(h.Key(i))}
	if x.requests[call]++; x.requests[call] == 1 {
		x.requested = append(x.requested, call)
	}
}

// checkRepeated reports the anomaly applied-twice if replicas accepted an update more often than
// clients had requested it.
func (x *object) checkRepeated(f *checker.Findings, h histories.History, in *recordreader.Reader, recorded map[call][]int) {
	for _, call := range x.requested {
		n, accepted := x.requests[call], recorded[call]
		if len(accepted) <= n {
			continue
		}
		dots := map[string]bool{}
		accepted = slices.DeleteFunc(slices.Clone(accepted), func(i int) bool {
			_, _ = in.Read(i) // a dot of any form tells updates apart
			dot := jsontext.Text(in.Text("dot"))
			again := dots[dot] || dot == "null"
			dots[dot] = true
			return again
		})
		if len(accepted) > n {
			last := accepted[n]
			f.Addf("applied-twice", []int{accepted[0], last}, "%s accepted %s %.80s in op %d, after op %d had accepted the same. Clients asked for this %d×",
				h.Process(last), call.f, call.value, last, accepted[0], n)
		}
	}
}

// matchRecords looks for a replica's record of each update with unknown outcome, and
// reads the update's fields from that record. If several updates have the same content,
// any assignment gives the same verdict.
func (x *object) matchRecords(h histories.History, in *recordreader.Reader, recorded map[call][]int) error {
	known := map[causal.Dot]bool{}
	for _, u := range x.updates {
		known[u.dot] = true
	}
	for _, u := range x.updates {
		call := call{u.node, u.f, jsontext.Text(h.Value(u.begin)), jsontext.Text(h.Key(u.begin))}
		for !u.ok && !u.replayable && len(recorded[call]) > 0 {
			i := recorded[call][0]
			recorded[call] = recorded[call][1:]
			_, _ = in.Read(i) // x.fields reports malformed fields
			if d, ok := x.replicas.Dot(in.Text("dot")); i < u.begin || ok && known[d] {
				continue // record of an acknowledged or earlier update
			}
			if err := x.fields(u, i, in.Text); err != nil {
				return err
			}
			u.end = i
		}
	}
	return nil
}

// fields adds the details of the update u from op i, such as its timestamp and the
// updates that its writer had seen. That op is the acknowledgement of u, or a replica's
// record of u. The function field returns one of the details by its name.
func (x *object) fields(u *update, i int, field func(name string) json.RawMessage) error {
	wrong := func(name string, raw json.RawMessage, want string) error {
		return fmt.Errorf("op %d (%s): %s %.80s: want %s", i, u.f, name, raw, want)
	}
	var ok bool
	if raw := field("dot"); !jsontext.Null(raw) {
		if u.dot, ok = x.replicas.Dot(raw); !ok {
			return wrong("dot", raw, "[replica, n], n from 1 on")
		}
		u.replayable = true
	}
	if u.observed, ok = x.replicas.Dots(field("observed")); !ok {
		return wrong("observed", field("observed"), "a list of dots, [replica, n]")
	}
	if raw := field("ts"); !jsontext.Null(raw) {
		if u.ts, ok = causal.ReadStamp(raw); !ok {
			return wrong("ts", raw, "[time, node], the time a whole number")
		}
	}
	if raw := field("ctx"); !jsontext.Null(raw) {
		if u.ctx, ok = x.replicas.Vector(raw); !ok {
			return wrong("ctx", raw, "{replica: n}, n from 0 on")
		}
	}
	return nil
}
