package main

import (
	"encoding/json"
	"net"
	"time"
)

// request is a line of the client's input, a message to a node, and an entry of the log.
type request struct {
	Workload string          `json:"workload,omitempty"`
	F        string          `json:"f"`
	Key      json.RawMessage `json:"key,omitempty"`
	Value    json.RawMessage `json:"value,omitempty"`
	Process  int             `json:"process"`
	Final    bool            `json:"final,omitempty"`
	Address  string          `json:"address,omitempty"`
	Timeout  float64         `json:"timeout,omitempty"` // seconds
	Now      time.Time       `json:"now,omitzero"`      // at the node that applies the request
}

// answer is a message from a node, and a line of the client's output.
type answer struct {
	Type  string          `json:"type"`
	Value json.RawMessage `json:"value,omitempty"`
	Error string          `json:"error,omitempty"`
}

// ok returns the answer to a request that has taken effect.
func ok(result any) answer {
	value, err := json.Marshal(result)
	check(err)
	return answer{Type: "ok", Value: value}
}

// fail returns the answer to a request that has had no effect.
func fail(reason string) answer { return answer{Type: "fail", Error: reason} }

// A connection carries one request after the other to a node.
type connection struct {
	conn    net.Conn // nil: not open
	answers *json.Decoder
}

// call sends r at most once. It opens the connection if necessary, and closes it after an error.
func (c *connection) call(address string, r request) (a answer, reached bool) {
	deadline := time.Now().Add(time.Duration(r.Timeout * float64(time.Second)))
	if c.conn == nil {
		conn, err := (&net.Dialer{Deadline: deadline}).Dial("tcp4", address)
		if err != nil {
			return fail(err.Error()), false
		}
		c.conn, c.answers = conn, json.NewDecoder(conn)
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
		return answer{Type: "info", Error: err.Error()}, false
	}
	return a, true
}

func (c *connection) close() {
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}
