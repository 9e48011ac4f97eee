package conduct

import (
	"bytes"
	"fmt"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
)

// Identity compares the history of a repeated run with the original, op by op.
type Identity struct {
	Of     string // directory of the original run
	Build  string // the Build that recorded it
	Want   histories.History
	Whole  bool   // Want is complete; false if the original was cut short
	cause  string // why the histories may differ although the build is the same; "": they must not
	next   int
	differ string // the first difference; "": none so far
}

// Impure explains why a run with the same seed may differ.
const Impure = "a node, a generator or a checker depends on more than the seed: a clock, global randomness, the order of a map, or a goroutine"

// note compares the next op of the repetition.
func (d *Identity) note(op histories.Op) {
	i := d.next
	d.next++
	switch {
	case d.differ != "":
	case i < d.Want.Len():
		was, is := encoded(d.Want.At(i)), encoded(op)
		if !bytes.Equal(was, is) {
			d.differ = fmt.Sprintf("op %d was\n  %s\nand is now\n  %s", i, clipped(was), clipped(is))
		}
	case d.Whole:
		d.differ = fmt.Sprintf("the history had %s; now op %d follows:\n  %s", plural.Count(i, "event"), i, clipped(encoded(op)))
	}
}

// end finds a difference if the repetition ended before the original.
func (d *Identity) end() {
	if d.differ == "" && d.next < d.Want.Len() {
		d.differ = fmt.Sprintf("the history had %s; now it ends after %d, where op %d was\n  %s", plural.Count(d.Want.Len(), "event"), d.next, d.next, clipped(encoded(d.Want.At(d.next))))
	}
}

// encoded returns op as a line of history.jsonl.
func encoded(op histories.Op) []byte { return histories.AppendJSON(nil, op) }

func clipped(line []byte) string {
	const most = 400
	if len(line) <= most {
		return string(line)
	}
	return fmt.Sprintf("%s… (%d bytes)", bytes.ToValidUTF8(line[:most], nil), len(line))
}

// verify is called at the end of the repetition. It returns an error if the history
// differs although the same build recorded both: then something besides the seed decides.
// Another build may well produce another history, since its nodes may have changed.
func (d *Identity) verify() error {
	d.end()
	if d.differ == "" || d.cause != "" || d.Build == "" || d.Build != Build() {
		return nil
	}
	return fmt.Errorf("the replay differs from the run %s: %s\n%s", d.Of, d.differ, Impure)
}

// Repetition is the result of repeating a run.
type Repetition struct {
	Of        string `json:"of"`
	Identical bool   `json:"identical"`
	Differs   string `json:"differs,omitempty"` // the first difference

	cause string // see Identity
}

func (d *Identity) result() *Repetition {
	return &Repetition{Of: d.Of, Identical: d.differ == "", Differs: d.differ, cause: d.cause}
}

// Note returns a line about r for the terminal.
func (r *Repetition) Note() string {
	if r.Identical {
		return "the history is identical to that of " + r.Of + ", event by event"
	}
	if r.cause != "" {
		return "the history differs from that of " + r.Of + ", since " + r.cause
	}
	return "the history differs from that of " + r.Of + ", which another build of torture recorded: " + r.Differs
}

// Compare describes the first difference between two histories, or returns "".
func Compare(was, is histories.History) string {
	d := Identity{Want: was, Whole: true}
	for _, op := range is.All() {
		d.note(op)
	}
	d.end()
	return d.differ
}
