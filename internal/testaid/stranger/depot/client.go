package main

import (
	"encoding/json"
	"os"
)

// variants are those that the client declares.
var variants = []string{"deletes", "large-values", "several-sets", "compactions", "prefix-watches", "slow-watchers", "future-watches", "changes-only", "downstream"}

// runClient passes each request to its node, together with the name of the workload.
func runClient() {
	var workload string
	var node connection
	for in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout); ; {
		r := request{Workload: workload}
		if in.Decode(&r) != nil {
			return
		}
		if r.F == "hello" {
			workload = r.Workload
			check(out.Encode(map[string][]string{"supports": variants}))
			continue
		}
		a, _ := node.call(r.Address, r)
		check(out.Encode(a))
	}
}
