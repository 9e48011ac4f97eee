package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// resultFormat is part of the cache's keys. Increase it if execute records anything differently.
const resultFormat = 1

// A result is the outcome of a case with one build, as the cache keeps it.
type result struct {
	Exit    int    // the exit code, or -1 after a signal
	Output  string // stdout
	Stderr  string // only without a verdict
	History string // hash of a simulated run's history
	RunID   string // name of a simulated run's folder, which includes the time of day
}

// verdicts are the meanings of torture's exit codes.
var verdicts = []string{"valid", "invalid", "unknown", "vacuous"}

// judged reports whether torture has given a verdict. A panic also exits with 2, but prints no result.
func (r result) judged() bool { return r.Exit >= 0 && r.Exit < len(verdicts) && r.Output != "" }

func (r result) verdict() string {
	if r.judged() {
		return verdicts[r.Exit]
	}
	return fmt.Sprintf("without a verdict (exit %d)", r.Exit)
}

// fields has the values of a result by their paths, such as anomalies.why. Lists add nothing to a
// path, so a path can have many values.
type fields map[string][]string

// fields returns the fields of r. A run's checker result has the same paths as that of a file.
func (r result) fields() fields {
	f := fields{"exit": {strconv.Itoa(r.Exit)}}
	if r.History != "" {
		f["history"] = []string{r.History}
		r.Output = strings.ReplaceAll(r.Output, r.RunID, "ID")
	}
	if r.Stderr != "" {
		f["stderr"] = []string{strings.TrimSpace(r.Stderr)}
	}
	var value any
	d := json.NewDecoder(strings.NewReader(r.Output))
	d.UseNumber() // facts have up to 64 bits
	if d.Decode(&value) == nil {
		f.add("", "", value)
	} else if r.Output != "" {
		f["stdout"] = []string{r.Output}
	}
	delete(f, "manifest.started")
	delete(f, "manifest.build")
	return f
}

// add adds the value at path. Its owner names the anomaly or the part of a result that has it.
func (f fields) add(path, owner string, value any) {
	switch value := value.(type) {
	case []any:
		if slices.ContainsFunc(value, isNumber) { // the order of ops matters
			f.add(path, owner, fmt.Sprint(value))
			return
		}
		for _, element := range value {
			f.add(path, owner, element)
		}
	case map[string]any:
		switch {
		case path == "anomalies" || path == "permitted":
			owner = fmt.Sprint(value["kind"])
			if path == "permitted" && !slices.Contains(f["permitted kinds"], owner) {
				f["permitted kinds"] = append(f["permitted kinds"], owner)
			}
			for _, name := range []string{"key", "ops"} {
				if value[name] != nil {
					owner += fmt.Sprintf(", %s %v", name, value[name])
				}
				delete(value, name)
			}
			delete(value, "kind")
			f[path] = append(f[path], owner)
		case strings.HasSuffix(path, "parts"):
			owner = fmt.Sprint(value["checker"])
		}
		for _, name := range slices.Sorted(maps.Keys(value)) {
			if path == "" && name == "result" {
				f.add("", owner, value[name])
			} else {
				f.add(strings.TrimPrefix(path+"."+name, "."), owner, value[name])
			}
		}
	default:
		if owner != "" {
			owner += ": "
		}
		f[path] = append(f[path], owner+fmt.Sprint(value))
	}
}

func isNumber(value any) bool {
	_, ok := value.(json.Number)
	return ok
}
