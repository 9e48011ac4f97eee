// Command goclient is client.py in Go: a client program for the registers of server.py.
package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"time"
)

type request struct {
	F, Key, Address string
	Value           json.RawMessage
	Timeout         float64
}

type answer struct {
	Type  string          `json:"type"`
	Value json.RawMessage `json:"value,omitempty"`
	Error string          `json:"error,omitempty"`
}

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var r request
		if err := in.Decode(&r); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		switch r.F {
		case "hello":
			out.Encode(answer{Type: "ok"})
		case "read":
			out.Encode(perform(http.MethodGet, r))
		case "write":
			out.Encode(perform(http.MethodPut, r))
		default:
			log.Fatalf("the service has no operation %s: use the workload register", r.F)
		}
	}
}

// perform opens the connection itself, so it knows whether the request can have been sent.
func perform(method string, r request) answer {
	timeout := time.Duration(r.Timeout * float64(time.Second))
	deadline := time.Now().Add(timeout)
	conn, err := net.DialTimeout("tcp", r.Address, timeout)
	if err != nil {
		return answer{Type: "fail", Error: err.Error()}
	}
	defer conn.Close()
	conn.SetDeadline(deadline)
	switch status, body, err := send(conn, method, r); {
	case err != nil:
		return answer{Type: "info", Error: err.Error()}
	case status == http.StatusOK:
		return answer{Type: "ok", Value: body}
	case string(body) == `"no quorum"`:
		return answer{Type: "fail", Error: "no quorum"}
	default:
		return answer{Type: "info", Error: string(bytes.Trim(body, `"`))}
	}
}

func send(conn net.Conn, method string, r request) (status int, body json.RawMessage, err error) {
	req, err := http.NewRequest(method, "http://"+r.Address+"/kv/"+r.Key, bytes.NewReader(r.Value))
	if err != nil {
		return 0, nil, err
	}
	if err := req.Write(conn); err != nil {
		return 0, nil, err
	}
	resp, err := http.ReadResponse(bufio.NewReader(conn), req)
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()
	err = json.NewDecoder(resp.Body).Decode(&body)
	return resp.StatusCode, body, err
}
