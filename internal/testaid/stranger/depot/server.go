package main

import (
	"encoding/json"
	"net"
	"os"
	"sync"
	"time"
)

// A store has the machines of one node, and the log that restores them.
type store struct {
	mu       sync.Mutex
	log      *os.File
	machines map[string]machine // by workload
	replica  *replica           // nil: the registers are not replicated
}

// openStore replays the log at path, and cuts off an incomplete last entry.
func openStore(path string) *store {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	check(err)
	s := &store{log: f, machines: map[string]machine{}}
	for workload, service := range services {
		s.machines[workload] = service.start()
	}
	var end int64
	for d := json.NewDecoder(f); *defect != noDisk; end = d.InputOffset() {
		var r request
		if d.Decode(&r) != nil {
			break
		}
		s.machines[r.Workload](r)
	}
	check(f.Truncate(end))
	check(f.Sync()) // a killed process may have written an entry without syncing it
	return s
}

// apply logs r, and returns the answer of its machine.
func (s *store) apply(r request) answer {
	m := s.machines[r.Workload]
	if m == nil {
		return fail("unknown workload")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	r.Now, r.Address, r.Timeout = time.Now().Round(0), "", 0
	check(json.NewEncoder(s.log).Encode(r))
	if *defect != noSync {
		check(s.log.Sync())
	}
	return m(r)
}

func serve(l net.Listener, s *store) {
	for {
		conn, err := l.Accept()
		check(err)
		go func() {
			var primary connection
			defer conn.Close()
			defer primary.close()
			for in, out := json.NewDecoder(conn), json.NewEncoder(conn); ; {
				var r request
				if in.Decode(&r) != nil || out.Encode(s.answer(r, &primary)) != nil {
					return
				}
			}
		}()
	}
}

// answer applies r, or forwards it over the connection to n1.
func (s *store) answer(r request, primary *connection) answer {
	switch name := os.Getenv("TORTURE_NODE"); {
	case r.F == "ping":
		return ok("pong")
	case r.Workload == "register" && s.replica != nil:
		return s.replica.answer(r, primary)
	case name == "n1" || name == "":
		return s.apply(r)
	}
	r.Timeout /= 2 // so that the client still waits for the outcome
	a, reached := primary.call("n1.:"+port, r)
	if !reached && *defect == splitBrain {
		return s.apply(r)
	}
	return a
}
