package histories

import (
	"slices"
	"strconv"
	"strings"
)

// A process in a file is a client in these cases:
//
//   - It is an integer of up to 64 bits, signed or unsigned.
//   - It is a string of digits, below namedClients.
//   - It has another name, and invokes operations, or completes them as ok or fail.
//
// The names nemesis, nemesis/…, world and those in ReadOptions.Recorders are never clients.
// An info op of a named client is a record, and not a completion, if the client has no open
// operation.
//
// A client keeps its name. A number that is negative or too large for a Process is kept as a name.

// A file may give a client by a name, such as "alice". In memory, such a client is a
// number from namedClients on. There are at most namesMax of them.
const namedClients = 2_000_000_000

// asClient returns the number of a client with a name, such as "alice". p is the negative
// number that a process with this name has as long as it is not known to be a client.
func (p Process) asClient() Process { return namedClients - 1 - p }

// nonClient is the inverse of asClient. For a client with a name, such as "alice", it
// returns the negative number for a process that has this name but is no client.
func (p Process) nonClient() Process { return namedClients - 1 - p }

// recogniseClient decides whether a process with a name, such as "alice", is a client.
// The process is that of the op that was read last. If it runs operations, it becomes a
// client. A process that only writes info ops, such as a node, remains as it is.
func (r *Reader) recogniseClient() {
	p := &r.p
	if p.process >= 0 || p.process == World || p.process.Nemesis() {
		return
	}
	client := p.process.asClient()
	if p.typ == Info {
		if !r.b.open.get(client).open {
			return
		}
	}
	if len(r.o.Recorders) > 0 && slices.Contains(r.o.Recorders, p.process.String()) {
		return
	}
	p.process = client
}

// wideNumber reports whether name is an integer of 64 bits, signed or unsigned, as JSON writes it.
func wideNumber(name string) bool {
	digits := strings.TrimPrefix(name, "-")
	if digits == "" || digits[0] < '1' || digits[0] > '9' {
		return false
	}
	_, signed := strconv.ParseInt(name, 10, 64)
	_, unsigned := strconv.ParseUint(name, 10, 64)
	return signed == nil || unsigned == nil
}

// clientNumber returns the client that a file gives as a string of digits, such as "3".
// Some writers of JSON turn all names into strings. The result is false for any other
// name.
func clientNumber(name []byte) (Process, bool) {
	if len(name) == 0 || len(name) > 10 || name[0] == '0' && len(name) > 1 {
		return 0, false
	}
	for _, c := range name {
		if c < '0' || c > '9' {
			return 0, false
		}
	}
	n, err := strconv.ParseInt(string(name), 10, 64)
	return Process(n), err == nil && n < namedClients
}
