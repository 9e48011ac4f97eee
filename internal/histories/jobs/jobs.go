// Package jobs has the names that the workload jobs shares with its checker, its hunts and its explanations.
package jobs

const (
	// Name is the name of the workload and of its checker.
	Name = "jobs"
	// Submit is the operation that hands a job to the system. The operation read lists the finished jobs.
	Submit = "submit"
	// Stalled is the kind of anomaly of a system that accepts jobs after the faults, but finishes none of them.
	Stalled = "stalled-worker"
)
