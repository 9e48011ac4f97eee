package store

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/edn"
	"github.com/torture-harness/torture/histories/internal/scan"
	"github.com/torture-harness/torture/histories/jsonl"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Schedule lists the faults of a run with their times. A schedule that replays a whole
// run also lists the operations of clients.
//
// A schedule file may have any format of a history; WriteSchedule writes JSON Lines. Its
// first record may be {"schedule":1,"run":{…}}, with the manifest of the run. Each
// other record is an invocation as in a history. To ease writing by hand, index and type
// may be missing, and the time may be a duration:
//
//	{"time":"2s","process":"nemesis/kill","f":"inject","value":{"id":"kill-1","kind":"kill","targets":["n1"]}}
//	{"time":"5s","process":"nemesis/kill","f":"cure","value":{"id":"kill-1","kind":"kill"}}
type Schedule struct {
	Run *Manifest      // manifest of the run, or nil if the file has none
	Ops []histories.Op // invocations, sorted by time; Index is the position in Ops
}

// scheduleVersion is the version of the format of schedule files.
const scheduleVersion = 1

// scheduleHead is the first record of a schedule file.
type scheduleHead struct {
	Schedule int       `json:"schedule"`
	Run      *Manifest `json:"run,omitempty"`
}

// ReadSchedule reads the schedule in the file path. Errors in its content are of type
// *InputError. An incomplete last record is an error too, unlike in a history.
func ReadSchedule(path string) (Schedule, error) { return Limits{}.ReadSchedule(path) }

// ReadSchedule is like the function ReadSchedule, but applies the limits l.
func (l Limits) ReadSchedule(path string) (Schedule, error) {
	s, _, err := l.ReadScheduleLines(path)
	return s, err
}

// ReadScheduleLines is like ReadSchedule, and also returns the number of each operation's line.
func (l Limits) ReadScheduleLines(path string) (_ Schedule, lines []int, _ error) {
	f, err := os.Open(path)
	if err != nil {
		return Schedule{}, nil, fmt.Errorf("read schedule: %w", err)
	}
	defer f.Close()
	var s scheduleReader
	if err := s.read(f, path, l); err != nil {
		return Schedule{}, nil, fmt.Errorf("read schedule: %w", err)
	}
	return s.Schedule, s.lines, nil
}

// ReadSchedule reads the schedule that the run in d replayed. It is like the function
// ReadSchedule, but applies the limits l.
func (d Dir) ReadSchedule(l Limits) (Schedule, error) {
	f, err := d.Open(ScheduleName)
	if err != nil {
		return Schedule{}, fmt.Errorf("read schedule: %w", err)
	}
	defer f.Close()
	s, err := readSchedule(f, d.Path(ScheduleName), l)
	if err != nil {
		return Schedule{}, fmt.Errorf("read schedule: %w", err)
	}
	return s, nil
}

func readSchedule(r io.Reader, file string, l Limits) (Schedule, error) {
	var s scheduleReader
	if err := s.read(r, file, l); err != nil {
		return Schedule{}, err
	}
	return s.Schedule, nil
}

func (s *scheduleReader) read(r io.Reader, file string, l Limits) error {
	in, _, done, err := unpack(r, file, l)
	if err != nil {
		return err
	}
	defer done()
	s.p = histories.OpParser{Durations: true}
	if s.edn = formatOf(file, in) == "edn"; s.edn {
		err = edn.ReadWhole(in, file, l.record(), s.line)
	} else {
		err = jsonl.ReadWhole(in, file, l.record(), s.line)
	}
	if err == nil && !s.begun {
		return fmt.Errorf("%s: the schedule is empty. Add a line for each fault, such as %s", file, exampleLine)
	}
	return err
}

// exampleLine is a line of a schedule file, for error messages.
const exampleLine = `{"time":"2s","process":"nemesis/kill","f":"inject","value":{"id":"kill-1","kind":"kill","targets":["n1"]}}`

type scheduleReader struct {
	Schedule
	p     histories.OpParser
	lines []int // of Ops
	edn   bool
	begun bool // a record was read before
}

func (s *scheduleReader) line(number int, line []byte) error {
	op, given, err := s.p.Parse(line)
	if err != nil {
		return err
	}
	first := !s.begun
	s.begun = true
	if first && op.Ext["schedule"] != nil {
		return s.head(line)
	}
	switch {
	case !given.Process:
		return scan.BadField("process", "it is missing: want nemesis/<kind>, or the number of a client")
	case !given.Time:
		return scan.BadField("time", `it is missing: want a duration such as "1.5s", or a number of nanoseconds`)
	case !given.Type:
		op.Type = histories.Invoke
	}
	if s.edn && op.Process.Nemesis() {
		op.Value = edn.Words(op.Value) // a fault has no keywords
	}
	op.Index = len(s.Ops)
	if err := schedulable(s.Ops, op); err != nil {
		return err
	}
	s.Ops, s.lines = append(s.Ops, op), append(s.lines, number)
	return nil
}

// schedulable returns an error if a schedule that begins with ops cannot continue with
// op. For example, its time must not be earlier than theirs.
func schedulable(ops []histories.Op, op histories.Op) error {
	n := len(ops)
	nemesis := op.Process.Nemesis()
	// The faults of a sequence have a field with the state that their replay awaits.
	unknown := slices.DeleteFunc(slices.Sorted(maps.Keys(op.Ext)), func(field string) bool { return field == "sequence" })
	switch {
	case !nemesis && op.Process.HasName():
		return scan.BadField("process", "got %s, want nemesis/<kind>, or the number of a client", op.Process)
	case op.Type != histories.Invoke:
		return scan.BadField("type", "got %s: a schedule contains only invocations", op.Type)
	case op.F == "":
		return scan.BadField("f", "it is missing: want inject, cure, or the name of a client's operation")
	case nemesis && len(unknown) > 0:
		return scan.BadField(unknown[0], "a fault has no such field: want time, process, f and value")
	case op.Time < 0:
		return scan.BadField("time", "got %s: a run begins at 0", op.Time)
	case op.Time.Duration() > DurationMax:
		return scan.BadField("time", "got %s: a run lasts at most %v", op.Time, DurationMax)
	case n > 0 && op.Time < ops[n-1].Time:
		return scan.BadField("time", "got %s after %s: sort the operations by time", op.Time, ops[n-1].Time)
	}
	return nil
}

func (s *scheduleReader) head(line []byte) error {
	var fields map[string]json.RawMessage
	if json.Unmarshal(line, &fields) == nil && fields["run"] != nil {
		fields["run"] = migrated(fields["run"])
		line = histories.Encode(fields)
	}
	var head scheduleHead
	d := json.NewDecoder(bytes.NewReader(line))
	d.DisallowUnknownFields()
	if err := d.Decode(&head); err != nil {
		var bad *json.UnmarshalTypeError
		if errors.As(err, &bad) {
			return scan.BadField(bad.Field, "%s", jsontext.Mismatch(bad))
		}
		return fmt.Errorf("first line of the schedule: %w", err)
	}
	if head.Schedule != scheduleVersion {
		return scan.BadField("schedule", "version %d is not supported: this torture reads version %d", head.Schedule, scheduleVersion)
	}
	s.Run = head.Run
	if s.Run != nil {
		if err := s.Run.Validate(); err != nil {
			return fmt.Errorf("first line of the schedule: field run: %w", err)
		}
	}
	return nil
}

// WriteSchedule writes s to the file path, in the short form for editing by hand. After an
// error, the file is unchanged.
func WriteSchedule(path string, s Schedule) error {
	b, err := s.encode()
	if err != nil {
		return fmt.Errorf("write schedule %s: %w", path, err)
	}
	folder, name := filepath.Split(path)
	return Dir(cmp.Or(folder, ".")).writeAtomically(name, func(f *os.File) error {
		_, err := f.Write(b)
		return err
	})
}

func (s Schedule) encode() ([]byte, error) {
	b, err := json.Marshal(scheduleHead{scheduleVersion, s.Run})
	if err != nil {
		return nil, err
	}
	b = append(b, '\n')
	for i, op := range s.Ops {
		if op.Type == 0 {
			op.Type = histories.Invoke
		}
		if err := cmp.Or(schedulable(s.Ops[:i], op), op.Validate()); err != nil {
			return nil, fmt.Errorf("op %d: %w", i, err)
		}
		b = append(histories.AppendInvocation(b, op), '\n')
	}
	return b, nil
}
