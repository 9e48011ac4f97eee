package synth

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
)

// A scene is a few transactions that show an anomaly, on keys that no other transaction uses.
//
// Semicolons separate the transactions. wx1 writes 1 to x, rx reads the initial state of x,
// and rx12 reads the list [1, 2] or the value 2. A transaction that begins with ! fails.
// The versions of a key are in ascending order.
//
// The transactions are concurrent, unless the name ends in -process or -realtime. Then the
// second begins after the first has completed, in the same process or in another.
type scene struct {
	name string
	txns string
	// registers replaces txns for registers, where only a read before a write reveals
	// the order of versions. It is "-" if registers cannot show the anomaly.
	registers string
}

var scenes = slices.Concat(
	cycles("G0", scene{txns: "wx1 wy2; wy1 wx2", registers: "wx1 ry1 wy2; wy1 rx1 wx2"}, scene{txns: "wx2; wx1", registers: "rx1 wx2; wx1"}),
	[]scene{
		{name: "G1a", txns: "! wx1; rx1"},
		{name: "G1b", txns: "wx1 wx2; rx1"},
	},
	cycles("G1c", scene{txns: "wx1 ry1; wy1 rx1"}, scene{txns: "rx1; wx1"}),
	cycles("G-single", scene{txns: "rx wy2; wx1 wy1", registers: "rx ry1; wx1 wy1"}, scene{txns: "wx1; rx"}),
	cycles("G-nonadjacent", scene{txns: "wx1; rx1 ry; wy1; ry1 rx"}, scene{txns: "wx1; ry; wy1; ry1 rx"}),
	cycles("G2-item", scene{txns: "rx wy1; ry wx1"}, scene{txns: "wx1; ry; wy1 rx"}),
	[]scene{
		{name: "lost-update", txns: "rx wx1; rx wx2"},
		{name: "fractured-read", txns: "wx1 wy1; ry rx1"},
		{name: "non-monotonic-read", txns: "wx1 wy1; rx1 ry"},
		{name: "causality-violation", txns: "wx1; rx1 wy1; ry1 rx"},
		{name: "long-fork", txns: "wx1; rx1 ry; wy1; ry1 rx"},
		{name: "internal", txns: "wx1 rx"},
		{name: "non-repeatable-read", txns: "wx1; rx rx1"},
		{name: "future-read", txns: "rx1 wx1"},
		{name: "garbage-read", txns: "rx1"},
		{name: "duplicate-elements", txns: "wx1; rx11", registers: "-"},
		{name: "incompatible-order", txns: "wx1; wx2; rx21", registers: "-"},
	},
)

// cycles returns the three variants of a cycle. The cycle of ordered needs an edge from its
// first transaction to its second.
func cycles(name string, plain, ordered scene) []scene {
	return []scene{
		{name, plain.txns, plain.registers},
		{name + "-process", ordered.txns, ordered.registers},
		{name + "-realtime", ordered.txns, ordered.registers},
	}
}

func sceneNames(lists bool) (names []string) {
	for _, s := range scenes {
		if lists || s.registers != "-" {
			names = append(names, s.name)
		}
	}
	return names
}

func (db *database) plant(anomaly string) {
	s := scenes[slices.IndexFunc(scenes, func(s scene) bool { return s.name == anomaly })]
	if !db.lists && s.registers != "" {
		s.txns = s.registers
	}
	x := db.newRecord().id
	db.newRecord() // y
	var calls []*call
	var processes []histories.Process
	for txn := range strings.SplitSeq(s.txns, ";") {
		calls, processes = append(calls, db.scripted(txn, x)), append(processes, db.newProcess())
	}
	invoke := func(i int) { db.record(processes[i], histories.Invoke, calls[i]) }
	complete := func(i int) {
		if calls[i].refusal != "" {
			db.record(processes[i], histories.Fail, calls[i])
		} else {
			db.record(processes[i], histories.OK, calls[i])
		}
	}
	ordered := 0 // number of transactions that run one after the other, while the rest are open
	switch {
	case strings.HasSuffix(anomaly, "-process"):
		ordered, processes[1] = 2, processes[0]
	case strings.HasSuffix(anomaly, "-realtime"):
		ordered = 2
	}
	for i := ordered; i < len(calls); i++ {
		invoke(i)
	}
	for i := range calls {
		if i < ordered {
			invoke(i)
		}
		complete(i)
	}
	// A last read reveals the order of the lists with two elements.
	last := ""
	for _, key := range []string{"x", "y"} {
		if db.lists && strings.Contains(s.txns, "w"+key+"2") {
			last += " r" + key + "12"
		}
	}
	if last != "" {
		db.alone(db.scripted(last, x))
	}
}

// scripted returns a transaction of a scene as a call with its result. x is the first key.
func (db *database) scripted(txn string, x int) *call {
	c := &call{f: "txn"}
	for _, m := range strings.Fields(txn) {
		if m == "!" {
			c.refusal = "conflict"
			continue
		}
		key, digits := x+int(m[1]-'x'), m[2:]
		if m[0] == 'w' {
			value := int(digits[0] - '0')
			c.arg, c.result = db.appendWrite(c.arg, key, value), db.appendWrite(c.result, key, value)
			continue
		}
		value := "null"
		if digits != "" {
			if value = digits[len(digits)-1:]; db.lists {
				value = "[" + strings.Join(strings.Split(digits, ""), ",") + "]"
			}
		}
		c.arg, c.result = append(openMop(c.arg, "r", key), "null]"...), append(openMop(c.result, "r", key), value+"]"...)
	}
	c.arg, c.result = append(c.arg, ']'), append(c.result, ']')
	return c
}
