package lawtest

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/histories"
)

// Entries returns at least one entry for each checker of clients' operations, and for each model of
// the checkers linearizable and key-value.
func Entries() []Entry {
	return slices.Concat(linearizable(), transactional(), replicated(), classic())
}

// entry returns the Entry of a text such as "set-full settles=true, final reads". The words after the
// comma only tell entries apart.
func entry(name string, w workload) Entry {
	choice, _, _ := strings.Cut(name, ", ")
	words := strings.Fields(choice)
	e := Entry{Name: name, Checker: words[0], Options: map[string]json.RawMessage{}, Exempt: map[Defect]string{}, workload: w}
	for _, option := range words[1:] {
		name, value, _ := strings.Cut(option, "=")
		e.Options[name] = json.RawMessage(value)
		if !json.Valid(e.Options[name]) {
			e.Options[name] = histories.Encode(value)
		}
	}
	if w.read == nil {
		e = e.but(AnswersNoRead, "the workload has no reads")
		e = e.but(InventsValues, "clients write no values: an invented write looks like a refusal or a skipped number")
	}
	return e
}

// but returns e with an exemption.
func (e Entry) but(d Defect, reason string) Entry {
	e.Exempt = maps.Clone(e.Exempt)
	e.Exempt[d] = reason
	return e
}

// trustingEnd returns e with a reason for Entry.TrustsEnd.
func (e Entry) trustingEnd(reason string) Entry {
	e.TrustsEnd = reason
	return e
}

// telling returns e with Entry.WritesTell.
func (e Entry) telling() Entry {
	e.WritesTell = true
	return e
}

// filled returns e with Entry.ReadsTell.
func (e Entry) filled() Entry {
	e.ReadsTell = true
	return e
}

func amount(int) any { return 1 }

func linearizable() []Entry {
	return []Entry{
		entry("linearizable model=register", registers(valueAlone)),
		entry("linearizable model=register, deletes", deletedRegisters()),
		entry("linearizable model=cas-register mismatch=true", casRegisters()).telling(),
		entry("linearizable model=multi-register", transactions("w", state.last)),
		entry("linearizable model=counter", counter("add", amount)),
		entry("linearizable model=fetch-and-add", counter("fetch-and-add", func(before int) any { return []int{1, before} })).telling(),
		entry("linearizable model=log", offsetLog()).telling(),
		entry("linearizable model=set", set("add")),
		entry("linearizable model=queue", container("enqueue", "dequeue", oldest)),
		entry("linearizable model=unordered-queue", container("enqueue", "dequeue", arbitrary)),
		entry("linearizable model=priority-queue", container("enqueue", "dequeue", least)),
		entry("linearizable model=stack", container("push", "pop", newest)),
		entry("linearizable model=mutex", lock(1, false)),
		entry("linearizable model=owner-mutex", lock(1, false)),
		entry("linearizable model=reentrant-mutex", lock(1, false)),
		entry("linearizable model=semaphore permits=2", lock(2, false)),
		entry("versioned-register", registers(versionInValue)).telling(),
		entry("lock", lock(1, false)),
		entry("lock fenced=true lease=true", lock(1, true)),
		entry("lock-holders", fencedWrites()),
		entry("leader-election", elections()),
	}
}

func transactional() []Entry {
	const anyStep = "numbers may grow by any step, and the history need not have their updates"
	lists := transactions("append", func(s state, key int) any { return s.list(key) })
	values := transactions("w", state.last)
	all := []Entry{
		entry("append", lists),
		entry("list-append", lists),
		entry("rw-register", values),
		entry("monotonic-keys", growingKeys().lagging()).telling().but(InventsValues, anyStep),
		entry("monotonic-keys order=realtime", growingKeys()).telling().but(InventsValues, anyStep),
		entry("bank", bank()).filled().but(StopsReplicating, "balances do not tell their transfers, so only final reads show that two moving banks differ"),
		entry("bank, final reads", bank().readInTheEnd()).filled(),
	}
	for _, model := range []string{"read-uncommitted", "read-committed", "read-atomic", "snapshot-isolation", "serializable"} {
		all = append(all, entry("list-append model="+model, lists.lagging()), entry("rw-register model="+model, values.lagging()))
	}
	for _, level := range []string{"RC", "RA", "CC"} {
		all = append(all, entry("weak-isolation level="+level, values.lagging()))
	}
	return all
}

func replicated() []Entry {
	const asJepsen = "Jepsen's files mark no read as final, so without such marks the last reads count"
	eventualSet := set("add").lagging()
	all := []Entry{
		entry("set", set("add")),
		entry("set, final reads", eventualSet.readInTheEnd()).trustingEnd(asJepsen),
		entry("set-full", eventualSet.readInTheEnd()).trustingEnd(asJepsen),
		entry("set-full linearizable=true", set("add")),
		entry("set-full settles=true, final reads", eventualSet.readInTheEnd()),
		entry("jobs", set("submit").lagging().readInTheEnd()),
		entry("jobs exactly-once=true", set("submit").lagging().readInTheEnd()),
		entry("counter", counter("add", amount)),
		entry("counter, final reads", counter("add", amount).lagging().readInTheEnd()).trustingEnd(asJepsen),
		entry("session", registers(versionInField).lagging()),
		entry(`session guarantees=["monotonic-reads"]`, registers(versionInField).lagging()),
		entry("staleness", registers(valueAlone).lagging()),
		entry("staleness k=6", registers(versionInField).lagging()),
		entry("watch", watches().readInTheEnd()),
		entry("watch, deletes and prefixes", prefixWatches().readInTheEnd()),
		entry("kafka", offsetPolls(false)),
		entry("kafka, final polls", offsetPolls(false).readInTheEnd()),
		entry("kafka, named offsets", offsetPolls(true)),
		entry("kafka, repeated polls", repeatedPolls()),
		entry("kafka drained=true", offsetPolls(false).readInTheEnd()).trustingEnd("the option declares that the logs were read to their ends"),
		entry("broadcast", set("broadcast").lagging()),
		entry("broadcast, final reads", set("broadcast").lagging().readInTheEnd()),
	}
	for _, order := range []string{"fifo", "causal", "total"} {
		all = append(all, entry("broadcast acks=true order="+order, sequence("broadcast").lagging()))
	}
	for _, model := range object.KeyValueModels() {
		all = append(all, entry("key-value model="+model, registers(valueAlone).lagging()))
	}
	return all
}

func classic() []Entry {
	return []Entry{
		entry("queue", container("enqueue", "dequeue", arbitrary)),
		entry("total-queue", drainedQueue()),
		entry("total-queue exactly-once=true destructive=true", drainedQueue()),
		entry("unique-ids", uniqueIDs()),
		entry("g2", inserts()),
		entry("long-fork", forks()),
		entry("causal-reverse", set("write").lagging()),
		entry("causal-register", linkedSessions()).but(StopsReplicating, "each session reads only its own writes"),
		entry("monotonic", timestampedRows().readInTheEnd()),
		entry("sequential-subkeys", subkeys()),
		entry("dirty-reads", set("write").lagging()),
		entry("dirty-reads, strong reads", stronglyRead()),
	}
}
