package host

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/internal/histories/runclock"
)

// clock is the node's two clocks: a monotonic one, which may drift, and the time of day
// made from it, which may also jump and strobe. It is safe for concurrent use, and no
// reading waits for the file.
//
// Several clock faults may be in force together. They are kept in a file with the drift
// so far, because a machine's clock outlives a process. So the monotonic clock also goes
// on over restarts.
type clock struct {
	path   string
	fsync  bool
	source timeSource

	changing sync.Mutex // held while a change is made and written to the file
	mu       sync.Mutex // guards state, and is held while the machine's clock is read for it
	state    *clockState
}

// A timeSource returns the machine's monotonic time and its time of day, both since the Unix epoch.
type timeSource func() (machine int64, wall time.Duration)

// machineTime returns the source of a node without a harness. Its monotonic time begins at the
// current time of day.
func machineTime() timeSource {
	began := time.Now()
	return func() (int64, time.Duration) {
		t := time.Now()
		return began.UnixNano() + int64(t.Sub(began)), time.Duration(t.UnixNano())
	}
}

// runTime returns a source with the run's time for both clocks. A jump of the real time of day would
// be a clock fault that the history lacks.
func runTime(s runclock.Setting) timeSource {
	physical := s.Physical()
	return func() (int64, time.Duration) {
		t := physical()
		return t, time.Duration(t)
	}
}

// clockState is immutable. The machine's times are the monotonic ones of a timeSource.
type clockState struct {
	Since  int64             `json:"since"` // the machine's time of this state's beginning
	Local  int64             `json:"local"` // the node's monotonic clock at Since
	Leases []wire.ClockFault `json:"leases"`

	rate float64 // product of all drifts; 1: no drift
}

// validate returns an error unless l is a valid clock fault.
func validate(l wire.ClockFault) error {
	switch {
	case l.ID == "":
		return errors.New(`a clock fault needs an id, such as {"id":"clock-1","shape":"jump","offset":"2s"}`)
	case l.Shape == "jump" && l.Offset != 0:
	case l.Shape == "strobe" && l.Offset != 0 && l.Period > 0:
	case l.Shape == "drift" && l.Drift > -0.9 && l.Drift <= 10 && l.Drift != 0:
	default:
		return fmt.Errorf("clock fault %s: want shape jump with offset, strobe with offset and period, or drift with drift in (-0.9, 10]", l.ID)
	}
	return nil
}

// openClock reads the faults that earlier processes of the node left in force.
func openClock(path string, fsync bool, source timeSource) (*clock, error) {
	epoch, _ := source()
	s := &clockState{Since: epoch, Local: epoch}
	b, err := os.ReadFile(path)
	if err == nil {
		if err := json.Unmarshal(b, s); err != nil {
			return nil, fmt.Errorf("clock file %s: %w", path, err)
		}
	} else if !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	s.setRate()
	return &clock{path: path, fsync: fsync, source: source, state: s}, nil
}

func (s *clockState) setRate() {
	s.rate = 1
	for _, l := range s.Leases {
		if l.Shape == "drift" {
			s.rate *= 1 + l.Drift
		}
	}
}

// now returns the node's monotonic clock.
func (c *clock) now() time.Duration { return c.read().Now }

func (s *clockState) now(machine int64) time.Duration {
	elapsed := machine - s.Since
	if s.rate != 1 {
		elapsed = int64(float64(elapsed) * s.rate)
	}
	return time.Duration(s.Local + elapsed)
}

// until returns how long the machine's clock takes until the node's clock shows at.
func (c *clock) until(at time.Duration) time.Duration {
	r := c.read()
	d := at - r.Now
	if r.Rate != 1 {
		d = time.Duration(float64(d)/r.Rate) + 1
	}
	return d
}

// read reads both of the node's clocks and the machine's at one instant.
func (c *clock) read() wire.ClockReading {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state.read(c.source())
}

// read computes the node's clocks from the machine's two clocks: the monotonic one and
// the time of day, which may have been set since the process began.
func (s *clockState) read(machine int64, wall time.Duration) wire.ClockReading {
	r := wire.ClockReading{Now: s.now(machine), TrueWall: wall, Rate: s.rate, Leases: s.Leases}
	r.Drifted = r.Now - time.Duration(machine)
	r.Offset = r.Drifted
	for _, l := range s.Leases {
		switch l.Shape {
		case "jump":
			r.Offset += time.Duration(l.Offset)
		case "strobe":
			if (machine-l.Since)/int64(l.Period)%2 == 1 {
				r.Offset += time.Duration(l.Offset)
			}
		}
	}
	r.Wall = r.TrueWall + r.Offset
	return r
}

// change replaces the faults in force by the result of edit. The monotonic clock
// continues from its current value. The change takes effect before it is in the file,
// since the clock is read while the file is written.
func (c *clock) change(edit func([]wire.ClockFault) []wire.ClockFault) error {
	c.changing.Lock()
	defer c.changing.Unlock()
	c.mu.Lock()
	machine, _ := c.source()
	s := c.state.change(machine, edit)
	c.state = s
	c.mu.Unlock()
	b, err := json.Marshal(s)
	if err == nil {
		err = writeFile(c.path, append(b, '\n'), c.fsync)
	}
	if err != nil {
		return fmt.Errorf("clock file: %w: the change is in force, but in this life only", err)
	}
	return nil
}

func (s *clockState) change(machine int64, edit func([]wire.ClockFault) []wire.ClockFault) *clockState {
	next := &clockState{Since: machine, Local: int64(s.now(machine)), Leases: edit(slices.Clone(s.Leases))}
	for i := range next.Leases {
		if next.Leases[i].Since == 0 {
			next.Leases[i].Since = machine
		}
	}
	next.setRate()
	return next
}
