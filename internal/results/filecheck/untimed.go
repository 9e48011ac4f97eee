package filecheck

import "fmt"

// refuseRealTime returns an error if the checker of j would take the order of the lines of a file
// for real time, although its format has none.
func refuseRealTime(path string, j job) error {
	if j.info.Format == "text" && j.choice.Checker == linearizable {
		return fmt.Errorf("%s: the text format of PolySI and Plume has no times, so linearizability is not defined. Pass --model strong-session-serializable", path)
	}
	return nil
}
