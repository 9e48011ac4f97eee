package main

import (
	"encoding/json"
	"os"
	"time"
)

// request is a line of the client's input.
type request struct {
	F, Key, Address string
	Value           int64
	Timeout         float64
}

// versionStep makes a register of a set: an element is version × versionStep + value, and the
// greatest one counts.
const versionStep = 1 << 32

// runClient serves the workloads register and set.
func runClient() {
	for in := json.NewDecoder(os.Stdin); ; {
		var r request
		if in.Decode(&r) != nil {
			return
		}
		value, err := r.perform()
		answer := map[string]any{"type": "ok", "value": value}
		if err != nil {
			answer = map[string]any{"type": "info", "error": err.Error()}
			if r.F == "read" {
				answer["type"] = "fail"
			}
		}
		check(json.NewEncoder(os.Stdout).Encode(answer))
	}
}

func (r request) perform() (any, error) {
	deadline := time.Now().Add(time.Duration(r.Timeout * float64(time.Second)))
	do := func(f string, elements ...int64) ([]int64, error) {
		return call(r.Address, message{Do: f, Key: r.Key, Elements: elements}, time.Until(deadline))
	}
	switch r.F {
	case "hello":
		return nil, nil
	case "add", "exit":
		return do(r.F, r.Value)
	}
	set, err := do("read")
	var newest int64
	if len(set) > 0 {
		newest = set[len(set)-1]
	}
	switch {
	case err != nil || r.Key == "":
		return append([]int64{}, set...), err
	case r.F == "write":
		return do("add", (newest/versionStep+1)*versionStep+r.Value)
	case newest == 0:
		return nil, nil
	}
	return newest % versionStep, nil
}
