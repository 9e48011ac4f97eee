package histories

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"sync"
)

// Process identifies the actor of an op:
//
//   - Clients are numbers from 0. A client runs one operation at a time.
//   - Nemeses inject and cure faults. They have names such as "nemesis/kill".
//   - Nodes only report events, such as a change of their role. The name of a node is its id.
//   - World stands for the harness, which reports events of the whole run.
//
// After an operation of unknown outcome (Info), the number of its client is not used
// again, because the operation may still take effect.
//
// In files of other tools, clients may have names as well. Such clients are stored as
// numbers from namedClients on, and all other processes with a name as negative numbers.
//
// The number that stands for a name differs between executions of the program. So compare
// processes only for equality, and sort them by String.
type Process int32

// World is the process of records that the harness writes about the whole run, such as
// HealRecord and StallRecord.
var World = Named("world")

// namesMax bounds the number of names, so that a malformed file cannot fill the memory.
const namesMax = 1 << 20

var names struct {
	sync.RWMutex
	byName map[string]Process
	list   []string
}

// Named returns the process called name. It is safe for concurrent use. It panics if name
// is empty, or after a million different names.
func Named(name string) Process {
	p, err := intern(name)
	if err != nil {
		panic(err)
	}
	return p
}

// intern returns the process called name. A new name gets a new number.
func intern(name string) (Process, error) {
	names.RLock()
	p, ok := names.byName[name]
	names.RUnlock()
	if ok {
		return p, nil
	}
	return addName(name)
}

// knownProcess returns the process that a file gives as a string. A string of digits is the
// number of a client. ok is false if name is neither a number nor known.
func knownProcess(name []byte) (p Process, ok bool) {
	if p, ok = clientNumber(name); ok {
		return p, true
	}
	names.RLock()
	defer names.RUnlock()
	p, ok = names.byName[string(name)]
	return p, ok
}

func addName(name string) (Process, error) {
	names.Lock()
	defer names.Unlock()
	if p, ok := names.byName[name]; ok {
		return p, nil
	}
	if name == "" {
		return 0, fmt.Errorf("process \"\": a name must not be empty")
	}
	if len(names.list) >= namesMax {
		return 0, fmt.Errorf("process %q: there are too many processes with names: want at most %d", name, namesMax)
	}
	if names.byName == nil {
		names.byName = map[string]Process{}
	}
	name = strings.Clone(name)
	names.list = append(names.list, name)
	p := Process(-len(names.list))
	names.byName[name] = p
	return p, nil
}

// Client reports whether p is a client.
func (p Process) Client() bool { return p >= 0 }

// Nemesis reports whether p injects faults: its name is "nemesis", or begins with
// "nemesis/".
func (p Process) Nemesis() bool {
	if p >= 0 {
		return false
	}
	s := p.String()
	return s == "nemesis" || strings.HasPrefix(s, "nemesis/")
}

// HasName reports whether p has a name. Else it is written as a number.
func (p Process) HasName() bool { return p < 0 || p >= namedClients }

// String returns the name of p, or its number if it has no name.
func (p Process) String() string {
	if !p.HasName() {
		return strconv.Itoa(int(p))
	}
	if p >= 0 {
		p = p.nonClient()
	}
	names.RLock()
	defer names.RUnlock()
	if int(-p) > len(names.list) {
		return "process(" + strconv.Itoa(int(p)) + ")"
	}
	return names.list[-p-1]
}

// MarshalJSON returns the name of p as a string, or its number if it has no name.
func (p Process) MarshalJSON() ([]byte, error) {
	if !p.HasName() {
		return strconv.AppendInt(nil, int64(p), 10), nil
	}
	return json.Marshal(p.String())
}

// UnmarshalJSON reads the number of a client, or a name. The result for a name is never a
// client, even if a client had this name in a file. Only a Reader recognises such
// clients, by the operations that they run.
func (p *Process) UnmarshalJSON(b []byte) (err error) {
	if len(b) > 0 && b[0] == '"' {
		var name string
		if err := json.Unmarshal(b, &name); err != nil {
			return err
		}
		var known bool
		if *p, known = knownProcess([]byte(name)); !known {
			*p, err = addName(name)
		}
		return err
	}
	n, err := strconv.ParseInt(string(b), 10, 64)
	if err != nil || n < 0 || n >= namedClients {
		return fmt.Errorf("process %s: want a number from 0 to %d, or a name", b, namedClients-1)
	}
	*p = Process(n)
	return nil
}
