package kinds

import (
	"github.com/torture-harness/torture/internal/histories/jobs"
	"github.com/torture-harness/torture/internal/histories/meaning"
)

// backgroundJobs declares the checker jobs.
var backgroundJobs = Checker{
	Kinds: []Kind{
		kind(jobs.Stalled, "once the faults are over, the workers must finish new jobs").note("No job of the final phase has finished.").
			with(Traits{Noun: "stalled worker", Story: NoneFinished, Measure: Backlog, Overload: AtLastOp, Awaited: true, NeverResumes: true, InBackground: true}),
		revived.reword("a job that was refused must not finish"),
		unexpected.reword("only a job that a client has submitted may finish"),
		lost.reword("every acknowledged job must finish").note("An overdue read lacks the job, and the workers are not stalled."),
		appliedTwice.reword("a job must finish only once").note("Permitted unless `exactly-once=true`."),
	},
	Operations: meaning.Set{
		Ops: []meaning.Operation{
			{Name: jobs.Submit, Role: meaning.Writes, Inserts: true, Asks: meaning.Scalar},
			{Name: "read", Role: meaning.ReturnsAll, Reads: true, Answers: meaning.List},
		},
		Traits: sets.Traits | meaning.Deferred,
		Loss:   meaning.Words{Noun: "acknowledged jobs", One: "is not among the finished ones", Several: "are not among the finished ones"},
	},
	Causes: ofElements,
	Guess:  Guess{Phrase: "background jobs", Alternatives: []string{"exactly-once=true"}},
	Models: map[string]string{"at-least-once": "", "exactly-once": "exactly-once=true"},
}
