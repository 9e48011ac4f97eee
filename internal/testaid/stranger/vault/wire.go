package main

import (
	"encoding/json"
	"net"
	"time"
)

// request is a line of the client's input, and a message to a node.
type request struct {
	Workload  string          `json:"workload,omitempty"`
	F         string          `json:"f,omitempty"`
	Key       json.RawMessage `json:"key,omitempty"`
	Value     json.RawMessage `json:"value,omitempty"`
	Address   string          `json:"address,omitempty"`
	Timeout   float64         `json:"timeout,omitempty"` // seconds
	Member    string          `json:"member,omitempty"`
	Forwarded bool            `json:"forwarded,omitempty"`
	Ballot    *ballot         `json:"ballot,omitempty"`
	Update    *update         `json:"update,omitempty"`
}

func (r request) timeout() time.Duration { return time.Duration(r.Timeout * float64(time.Second)) }

// answer is a message from a node, and a line of the client's output.
type answer struct {
	Type  string          `json:"type"`
	Value json.RawMessage `json:"value,omitempty"`
	Error string          `json:"error,omitempty"`
	Term  int             `json:"term,omitempty"`  // only for peers
	Index int             `json:"index,omitempty"` // only for peers
}

// ok returns the answer to a request that has taken effect.
func ok(result any) answer {
	value, err := json.Marshal(result)
	check(err)
	return answer{Type: "ok", Value: value}
}

// fail returns the answer to a request that has had no effect.
func fail(reason string) answer { return answer{Type: "fail", Error: reason} }

// address returns the address of a node. The final dot keeps the resolver from trying search domains.
func address(name string) string { return name + ".:" + port }

// A connection carries one request after the other.
type connection struct {
	address string
	conn    net.Conn // nil: not open
	answers *json.Decoder
}

// call sends r at most once. It opens the connection if necessary, and closes it after an error.
func (c *connection) call(address string, r request) (a answer) {
	deadline := time.Now().Add(r.timeout())
	if c.conn == nil || c.address != address {
		c.close()
		conn, err := (&net.Dialer{Deadline: deadline}).Dial("tcp4", address)
		if err != nil {
			return fail(err.Error())
		}
		*c = connection{address, conn, json.NewDecoder(conn)}
	}
	err := c.conn.SetDeadline(deadline)
	if err == nil {
		err = json.NewEncoder(c.conn).Encode(r)
	}
	if err == nil {
		err = c.answers.Decode(&a)
	}
	if err != nil {
		c.close()
		return answer{Type: "info", Error: err.Error()}
	}
	return a
}

func (c *connection) close() {
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}
