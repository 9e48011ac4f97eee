package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"

	"example.org/aside/front"
)

var workloads = map[string]func(request) (any, error){
	"register": register, "set": set, "list-append": listAppend, "idempotency": idempotency,
}

func register(r request) (any, error) {
	op := map[string]string{"read": "get", "write": "put", "delete": "delete"}[r.F]
	results, err := r.transact(front.Step{Op: op, Key: r.Key, Value: string(r.Value)})
	if err != nil || len(results[0]) == 0 {
		return nil, err
	}
	return decode(results[0][0]), nil
}

// set stores each element under a key of its own.
func set(r request) (any, error) {
	step := front.Step{Op: "scan", Key: "set/" + r.Key + "/"}
	if r.F == "add" {
		step = front.Step{Op: "put", Key: fmt.Sprintf("%s%.12x", step.Key, sha256.Sum256(r.Value)), Value: string(r.Value)}
	}
	results, err := r.transact(step)
	if err != nil {
		return nil, err
	}
	return decodeAll(results[0]), nil
}

// listAppend stores each list as one value, with a space after each element.
func listAppend(r request) (any, error) {
	var ops [][3]json.RawMessage
	if err := json.Unmarshal(r.Value, &ops); err != nil {
		return nil, refusal{err}
	}
	steps := make([]front.Step, len(ops))
	for i, op := range ops {
		steps[i] = front.Step{Op: "get", Key: string(op[1])}
		if string(op[0]) == `"append"` {
			steps[i].Op, steps[i].Value = "append", string(op[2])+" "
		}
	}
	results, err := r.transact(steps...)
	if err != nil {
		return nil, err
	}
	completed := make([][3]any, len(ops))
	for i, op := range ops {
		completed[i] = [3]any{op[0], op[1], op[2]}
		if !steps[i].Writes() {
			completed[i][2] = decodeAll(strings.Fields(strings.Join(results[i], "")))
		}
	}
	return completed, nil
}

// idempotency names a payment by its account and its idempotency key.
func idempotency(r request) (any, error) {
	if r.F == "submit" {
		var value map[string]any
		if err := json.Unmarshal(r.Value, &value); err != nil {
			return nil, refusal{err}
		}
		id := fmt.Sprint(r.Key, "/", value["idempotency-key"])
		_, err := r.post("/pay/"+id, nil)
		return id, err
	}
	ids := []string{}
	body, err := r.post(map[string]string{"effects": "/payments/", "downstream": "/charges/"}[r.F]+r.Key, nil)
	if err == nil {
		err = json.Unmarshal(body, &ids)
	}
	if err != nil {
		return nil, refusal{err}
	}
	if r.F == "downstream" {
		return ids, nil
	}
	effects := make([]map[string]string, len(ids))
	for i, id := range ids {
		effects[i] = map[string]string{"id": id, "idempotency-key": strings.TrimPrefix(id, r.Key+"/")}
	}
	return effects, nil
}

// decode returns a stored value. A damaged one becomes -1, which no workload writes.
func decode(stored string) json.RawMessage {
	if !json.Valid([]byte(stored)) {
		return json.RawMessage("-1")
	}
	return json.RawMessage(stored)
}

func decodeAll(stored []string) []json.RawMessage {
	values := make([]json.RawMessage, len(stored))
	for i, s := range stored {
		values[i] = decode(s)
	}
	return values
}
