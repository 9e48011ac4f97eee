package targets

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/checker/txn"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/probe"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/targets/registers"
	"github.com/torture-harness/torture/system"
)

// The workloads of the objects in kit.Objects. Their checkers expect the guarantees of a
// single copy. A target with other guarantees replaces the checker.

const (
	objects = 5 // number of registers or lists that clients use at the same time
	few     = 5 // number of different values that clients write, in workloads whose values repeat
)

// Registers returns the workload register: reads and writes, each write with a new value. After
// perKey operations, a fresh register replaces the old one, since a long history of one register
// can be costly to judge. 0 means never.
//
// The registers must be linearizable, unless Params.Model names a model of object.KeyValue. Each
// session then works on several registers, and perKey does not apply. A run refuses a model if the
// target has replaced the checker by one that ignores it.
func Registers(perKey int) Workload {
	w := linearizableRegisters("register", "reads and writes a few registers; each value is written once", registerMenu, func(p Params) gen.Generator { return registerOps(p, gen.Register, perKey) })
	w.Variants[variant.WriteOnce] = []system.Request{createRegisterRequest}
	w.Variants[variant.ManyKeys] = []system.Request{createRegisterRequest}
	ops, linearizable, overwrite := w.Ops, w.Checker, w.LastWrites
	w.LastWrites = func(p Params) gen.Generator {
		if !p.has(variant.WriteOnce) {
			return overwrite(p)
		}
		create := func(key, n int) gen.Op { return gen.Op{F: "write", Key: keyFromZero(key), Value: testValue(n)} }
		return lastWrites{objects: onNewKeys(create), newKeys: true}.generator(p)
	}
	w.Model, w.Models = func(Params) string { return "" }, registers.Models()
	w.Ops = func(p Params) gen.Generator {
		if registers.OfSessions(p.Model) {
			return registers.Sessions(p.KeyDist(gen.Uniform(p.objects())))
		}
		return ops(p)
	}
	w.Checker = func(p Params) checker.Checker {
		if registers.OfSessions(p.Model) {
			return registers.Checker(p.Model)
		}
		return linearizable(p)
	}
	w.Clients = w.Checker
	return w.judgingProbe()
}

// CAS returns the workload cas: reads, writes and compare-and-set, with few values that
// repeat. After perKey operations, a fresh register replaces the old one. 0 means never.
func CAS(perKey int) Workload {
	return linearizableRegisters("cas", "reads, writes and compare-and-set of a few registers; values repeat", casMenu, func(p Params) gen.Generator { return repeating(few, registerOps(p, gen.CAS, perKey)) }, casRequest)
}

// linearizableRegisters returns a workload of linearizable registers, with the given name and operations.
// more are its requests besides read and write.
func linearizableRegisters(name, doc string, menu Menu, ops func(Params) gen.Generator, more ...system.Request) Workload {
	var reads []gen.Op
	for k := range objects {
		reads = append(reads, gen.Op{F: "read", Key: json.RawMessage(fmt.Sprintf(`"k%d"`, k))})
	}
	return Workload{
		Name: name, Doc: doc, Requests: append([]system.Request{readRequest, writeRequest}, more...),
		Variants:   map[string][]system.Request{variant.ManyKeys: nil, variant.Deletes: {deleteRegisterRequest}, variant.LargeValues: largeValues(writeRequest, largeValue)},
		Ops:        ops,
		Menu:       menu,
		Final:      Asked(reads...),
		LastWrites: lastRegisterWrites.generator,
	}.judged(func() checker.Checker {
		return linear.Linearizable(linear.Register(linear.RegisterOptions{Mismatch: "mismatch"}), linear.Options{})
	})
}

var (
	lastRegisterWrites = lastWrites{objects: onFirstKeys(storing("write")), overwrites: true, revisions: []revision{
		{f: casRequest.F, refused: true, value: func(_ json.RawMessage, n int) json.RawMessage {
			return histories.Encode([]json.RawMessage{testValue(n), testValue(n)})
		}},
		{f: casRequest.F, value: func(written json.RawMessage, n int) json.RawMessage {
			return histories.Encode([]json.RawMessage{written, testValue(n)})
		}},
		{f: deleteRegisterRequest.F},
	}}
	// lastAppends continues the first lists and the latest ones. If a list has lost its end, it then has two versions.
	lastAppends = lastWrites{objects: func(p Params, reads []gen.Op) []func(int) gen.Op {
		appends := onFirstKeys(func(key string, n int) gen.Op {
			return gen.Op{F: "txn", Value: encodeSteps([]step{{"append", numberOf(key), firstTestValue + n}})}
		})
		latestFirst := slices.Clone(reads)
		slices.Reverse(latestFirst)
		return append(appends(p, reads), appends(p, latestFirst)...)
	}}
)

// Set returns the workload set: numbers are added to one set. reads is the share of reads, from 0
// to 1.
func Set(reads float64) Workload {
	return Workload{
		Name: "set", Doc: "adds numbers to one set, and sometimes reads all of it", Requests: setRequests,
		Ops:   func(Params) gen.Generator { return gen.Sets(reads) },
		Menu:  WriteOrRead("add"),
		Final: Asked(gen.Op{F: "read"}),
		Grows: true, LastWrites: lastWrites{objects: onFirstKeys(storing("add")), rereads: true}.generator,
	}.withSeveralSets().judged(func() checker.Checker { return object.SetFull(object.SetFullOptions{Linearizable: true}) })
}

// Appends returns the workload append: transactions that append to lists and read them. own is the
// distribution of keys, unless the run names another. After perKey operations, a fresh list
// replaces the old one. Each list by itself must be strictly serializable.
func Appends(own gen.KeyDist, perKey int) Workload {
	return Workload{
		Name: "append", Doc: "transactions that append to lists and read them", Requests: []system.Request{txnRequest},
		Ops:        func(p Params) gen.Generator { return gen.Appends(p.KeyDist(own), perKey) },
		Menu:       appendMenu,
		Final:      Asked(gen.Op{F: "txn", Value: json.RawMessage(`[["r",0,null],["r",1,null],["r",2,null],["r",3,null],["r",4,null]]`)}),
		LastWrites: lastAppends.generator,
	}.judged(func() checker.Checker { return txn.Appends(txn.AppendsOptions{EachList: true}) })
}

// Transactions returns the workload of Appends for a target that promises more: transactions must
// be strictly serializable over all lists together.
func Transactions(own gen.KeyDist, perKey int) Workload {
	return Appends(own, perKey).judged(func() checker.Checker { return txn.ListAppend(txn.Options{}) })
}

// keysEnd is greater than all keys of workloads with whole numbers as keys.
const keysEnd = 3_000_000

// Numbered returns w with whole numbers from 0 to 2,999,999 as keys, for targets whose
// nodes own ranges of keys. The keys that clients use at the same time are far apart, so
// that they belong to different ranges. A fresh key lies close to the one that it
// replaces.
func (w Workload) Numbered() Workload {
	number := func(op gen.Op) gen.Op {
		var name string
		n := 0
		if json.Unmarshal(op.Key, &name) == nil && name != "" {
			n, _ = strconv.Atoi(name[1:])
		}
		op.Key = histories.Encode(n%objects*keysEnd/objects + n/objects*7919%(keysEnd/objects))
		return op
	}
	ops, final := w.Ops, w.Final
	w.Menu = w.Menu.Map(func(_ Params, op gen.Op) gen.Op { return number(op) })
	w.Ops = func(p Params) gen.Generator { return gen.Map(number, ops(p)) }
	w.Final = func(p Params, node string) []FinalOp {
		all := final(p, node)
		for i := range all {
			all[i].Op = number(all[i].Op)
		}
		return all
	}
	return w
}

// Scans returns the workload scan, to which the target must add a checker. Clients insert
// and delete keys, which are whole numbers below three million. They also scan ranges
// [from, to) of keys. If the second bound is null, the range has no end.
func Scans() Workload {
	return Workload{
		Name: "scan", Doc: "inserts and deletes keys, and scans ranges of them",
		Ops: func(p Params) gen.Generator {
			keys := p.KeyDist(gen.Uniform(300))
			some := func(f string, seed uint64) gen.Generator {
				return gen.Map(func(op gen.Op) gen.Op {
					n, _ := strconv.Atoi(string(op.Value))
					op.Value = histories.Encode(keys.Pick(n, rand.New(rand.NewPCG(seed, uint64(n)))) * (keysEnd / keys.N))
					return op
				}, gen.Count(f, 0))
			}
			scan := gen.Func("scan", func(ctx gen.Context) any {
				r := ctx.Rand()
				from := r.IntN(keysEnd)
				return map[string]any{"range": []int{from, from + 1 + r.IntN(keysEnd)}}
			})
			return gen.MixWeighted(
				gen.Weighted{Weight: 3, Generator: some("insert", 1)},
				gen.Weighted{Weight: 1, Generator: some("delete", 2)},
				gen.Weighted{Weight: 1, Generator: scan},
			)
		},
		Final: Asked(gen.Op{F: "scan", Value: json.RawMessage(`{"range":[0,null]}`)}),
	}
}

// BankOptions describes the accounts of the workload Bank.
type BankOptions struct {
	Accounts int // number of accounts, which have the names 0, 1, …
	Opening  int // balance of each account at first
	Most     int // greatest amount of a transfer
}

// Bank returns the workload bank: transfers between the accounts of a bank, and reads of
// all balances. Each transfer is between two different accounts.
func Bank(o BankOptions) Workload {
	var names []json.RawMessage
	for i := range o.Accounts {
		names = append(names, histories.Encode(i))
	}
	total := int64(o.Accounts * o.Opening)
	return Workload{
		Name: "bank", Doc: "transfers between the accounts of a bank, and reads of all balances",
		Ops: func(p Params) gen.Generator {
			keys := p.KeyDist(gen.Uniform(o.Accounts))
			transfer := gen.Func("transfer", func(ctx gen.Context) any {
				r := ctx.Rand()
				from, to := keys.Pick(r.IntN(1e6), r)%o.Accounts, r.IntN(o.Accounts-1)
				if to >= from {
					to++
				}
				return map[string]int{"from": from, "to": to, "amount": 1 + r.IntN(o.Most)}
			})
			return gen.MixWeighted(
				gen.Weighted{Weight: 4, Generator: transfer},
				gen.Weighted{Weight: 1, Generator: gen.Repeat(gen.Of(gen.Op{F: "read"}))},
			)
		},
		Menu:  bankMenu(o.Opening),
		Final: Asked(gen.Op{F: "read"}),
	}.judged(func() checker.Checker {
		return txn.Bank(txn.BankOptions{Accounts: names, Total: &total, AllAccounts: true})
	})
}

// ClientsChecker returns the checker that judges only what clients saw, or nil if there is
// none.
func (w Workload) ClientsChecker(p Params) checker.Checker {
	if w.Clients == nil {
		return nil
	}
	return w.Clients(p)
}

// judged returns w with a checker that needs only the operations of clients.
func (w Workload) judged(c func() checker.Checker) Workload {
	w.Checker = func(Params) checker.Checker { return c() }
	w.Clients = w.Checker
	return w.judgingProbe()
}

// judgingProbe returns w with a checker that also judges the results of a real system's recovery check.
func (w Workload) judgingProbe() Workload {
	plain := w.Checker
	w.Checker = func(p Params) checker.Checker { return probe.Judging(plain(p)) }
	return w
}

// Beside returns w with a second checker besides its own.
func (w Workload) Beside(more func(Params) checker.Checker) Workload {
	own := w.Checker
	w.Checker = func(p Params) checker.Checker { return checker.All(w.Name, own(p), more(p)) }
	return w
}

// repeating returns g with the values of writes and compare-and-sets reduced modulo n, so
// that values repeat. Some bugs need that, such as a node that identifies operations by
// their value, or that overlooks a change from 1 to 2 and back to 1.
func repeating(n int, g gen.Generator) gen.Generator {
	return gen.Map(func(op gen.Op) gen.Op {
		var one int
		var pair [2]int
		switch {
		case op.F == "write" && json.Unmarshal(op.Value, &one) == nil:
			op.Value = json.RawMessage(fmt.Sprint(one % n))
		case op.F == "cas" && json.Unmarshal(op.Value, &pair) == nil:
			op.Value = json.RawMessage(fmt.Sprintf("[%d,%d]", pair[0]%n, pair[1]%n))
		}
		return op
	}, g)
}
