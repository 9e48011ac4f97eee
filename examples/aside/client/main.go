// Command client performs the workloads register, set, list-append and idempotency at the servers of this module.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"example.org/aside/front"
)

type request struct {
	F, Key, Address, Workload string
	Value                     json.RawMessage
	Timeout                   float64
}

// A refusal is the error of a request that had no effect.
type refusal struct{ error }

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var perform func(request) (any, error)
	for {
		var r request
		if err := in.Decode(&r); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		var response map[string]any
		switch r.F {
		case "hello":
			perform = workloads[r.Workload]
			if perform == nil {
				log.Fatalf("workload %s: want register, set, list-append or idempotency", r.Workload)
			}
			response = map[string]any{"setup": true, "supports": []string{"deletes", "large-values", "many-keys", "several-sets", "write-once"}}
			if r.Workload == "idempotency" {
				response = map[string]any{"supports": []string{"downstream", "stateless"}}
			}
		case "setup":
			response = outcome(r.post("/setup", nil))
		default:
			response = outcome(perform(r))
		}
		if err := out.Encode(response); err != nil {
			log.Fatal(err)
		}
	}
}

func outcome(value any, err error) map[string]any {
	switch {
	case err == nil:
		return map[string]any{"type": "ok", "value": value}
	case errors.As(err, new(refusal)):
		return map[string]any{"type": "fail", "error": err.Error()}
	}
	return map[string]any{"type": "info", "error": err.Error()}
}

// transact returns the values that each step has read.
func (r request) transact(steps ...front.Step) (results [][]string, err error) {
	body, err := json.Marshal(steps)
	if err == nil {
		body, err = r.post("/txn", body)
	}
	if err == nil {
		err = json.Unmarshal(body, &results)
	}
	if err != nil && !slices.ContainsFunc(steps, front.Step.Writes) {
		return nil, refusal{err}
	}
	return results, err
}

// transport uses no proxy. It never repeats a POST that it has begun to send.
var transport = new(http.Transport)

func (r request) post(path string, body []byte) ([]byte, error) {
	client := http.Client{Transport: transport, Timeout: time.Duration(r.Timeout * float64(time.Second))}
	response, err := client.Post("http://"+r.Address+path, "application/json", bytes.NewReader(body))
	if failed, ok := errors.AsType[*net.OpError](err); ok && failed.Op == "dial" {
		return nil, refusal{err}
	}
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode == http.StatusOK {
		return answer, err
	}
	err = errors.New(strings.TrimSpace(string(answer)))
	if response.StatusCode == http.StatusConflict || response.StatusCode == http.StatusMisdirectedRequest {
		return nil, refusal{err}
	}
	return nil, err
}
