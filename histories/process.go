package histories

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"

	"github.com/torture-harness/torture/internal/base/jsontext"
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

var errNewName = errors.New("the name is new")

// processOf returns the process that a file gives as the JSON value raw. A number is a client.
// If raw is a new name and onlyKnown is set, the error is errNewName.
func processOf(raw []byte, onlyKnown bool) (p Process, err error) {
	name := raw
	if raw[0] == '"' {
		name = jsontext.Unquote(raw)
	} else if whole, zeros, _ := bytes.Cut(raw, []byte(".")); len(bytes.Trim(zeros, "0")) == 0 {
		name = whole // some tools write all numbers of a column as floating point
	}
	if p, ok := clientNumber(name); ok {
		return p, nil
	}
	wide := raw[0] != '"'
	if wide && !wideNumber(string(name)) {
		return 0, fmt.Errorf("got %.40s, want an integer of up to 64 bits, or a name", raw)
	}
	names.RLock()
	p, known := names.byName[string(name)]
	names.RUnlock()
	if !known && onlyKnown {
		return 0, errNewName
	}
	if !known {
		p, err = addName(string(name))
	}
	if wide && err == nil {
		p = p.asClient()
	}
	return p, err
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

// HasName reports whether p has a name. Else p is the client's number. A number that is negative or
// above 1,999,999,999 counts as a name.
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

// MarshalJSON returns the number of a client, even one of 64 bits, or else the name of p as a string.
func (p Process) MarshalJSON() ([]byte, error) { return appendProcess(nil, p), nil }

// UnmarshalJSON reads the number of a client, or a name. The result for a name is never a
// client, even if a client had this name in a file. Only a Reader recognises such
// clients, by the operations that they run.
func (p *Process) UnmarshalJSON(b []byte) (err error) {
	if !jsontext.Valid(b) {
		return fmt.Errorf("process %.40q is not JSON", b)
	}
	if *p, err = processOf(b, false); err != nil {
		return fmt.Errorf("process: %w", err)
	}
	return nil
}
