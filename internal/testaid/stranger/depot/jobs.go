package main

import "encoding/json"

// The defects of job queues.
const (
	dropsJobs   = "drops-jobs"   // the tenth job of a key never runs
	repeatsJobs = "repeats-jobs" // the tenth job of a key runs twice
	stalls      = "stalls"       // neither the tenth job of a key runs, nor any later one
)

func init() { services["jobs"] = service{startJobs, []string{dropsJobs, repeatsJobs, stalls}} }

func startJobs() machine {
	const unlucky = 10
	finished, submitted := map[string][]json.RawMessage{}, map[string]int{}
	return func(r request) answer {
		key := string(r.Key)
		if r.F == "read" {
			return ok(append([]json.RawMessage{}, finished[key]...))
		}
		submitted[key]++
		switch n := submitted[key]; {
		case *defect == dropsJobs && n == unlucky, *defect == stalls && n >= unlucky:
		case *defect == repeatsJobs && n == unlucky:
			finished[key] = append(finished[key], r.Value, r.Value)
		default:
			finished[key] = append(finished[key], r.Value)
		}
		return ok(nil)
	}
}
