// Package replica compares the replicas of a real system by their answers to the probe system.Replica.
//
// A world records each answer as a [Sample]. After the clients' last request, the run's loop asks for
// final samples until an [Account] shows that the replicas have caught up. The checker replicas builds
// the same account from the history.
//
// A built-in client needs no probe. Its world records a [Survey] of all servers instead.
package replica

import "github.com/torture-harness/torture/histories"

// Record is the name of a sample's record. The record has the node, and the error if the probe failed.
const Record = "replica"

// A Sample is one node's answer to the probe.
type Sample struct {
	Began   histories.Time `json:"began"`
	Final   bool           `json:"final,omitempty"`   // the probe began after the clients' last request
	Group   string         `json:"group,omitempty"`   // see system.Replica
	Rewinds bool           `json:"rewinds,omitempty"` // see system.Replica
	States  []State        `json:"states,omitempty"`
}

// A State describes a node's copy of one stream or shard at one position.
type State struct {
	Stream   string `json:"stream,omitempty"`
	Position uint64 `json:"position"`
	Digest   string `json:"digest,omitempty"`
}

// A Sampler is a world that takes samples throughout a run.
type Sampler interface {
	// BeginFinalSamples makes the world record final samples of every probed node until it is closed,
	// including those that fail. Its surveys become final too. It reports whether the world can do so.
	BeginFinalSamples() bool
}

// Op returns the record of s at a node. err is the error of the probe, or nil.
func (s Sample) Op(node string, err error) histories.Op {
	op := histories.Op{Process: histories.World, Type: histories.Info, F: Record, Node: node}
	if err != nil {
		op.Error, s.States = err.Error(), nil
	}
	op.Value = histories.Encode(s)
	return op
}

// Of returns the sample that op records, and whether it records one.
func Of(op histories.Op) (Sample, bool) {
	if op.Process != histories.World || op.F != Record || op.Node == "" {
		return Sample{}, false
	}
	s, err := histories.Decode[Sample](op)
	return s, err == nil
}

// IsPeriodic reports whether op records a sample or a survey that is not final.
func IsPeriodic(op histories.Op) bool {
	sample, isSample := Of(op)
	survey, isSurvey := SurveyOf(op)
	return isSample && !sample.Final || isSurvey && !survey.Final
}
