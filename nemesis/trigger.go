package nemesis

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/crashpoint"
	"github.com/torture-harness/torture/internal/histories/faultkind"
)

// The values of Trigger.On.
const (
	OnDisk   = "disk"   // a call of the victim's disk
	OnLeader = "leader" // a node becomes a leader
	OnLog    = "log"    // a line of a node's log matches a pattern
	OnSend   = "send"   // the victim has sent data to another node
)

// A Trigger is the event at which a fault falls.
type Trigger struct {
	// On is OnDisk, OnLeader, OnLog or OnSend.
	On string `json:"on"`
	// Call, File and Side name a crash point on the disk. Call is write, sync, rename or unlink.
	// File is a pattern of paths, and Side is before or after. If all are empty, the points that
	// the system has reached so far take turns.
	Call string `json:"call,omitempty"`
	File string `json:"file,omitempty"`
	Side string `json:"side,omitempty"`
	// During restricts the crash points to those of one activity of the victim. It is "start", or
	// "command:" and the name of an administrative command. Another fault must cause that activity.
	// Only the sequence crash-in-first-start may use "first-start", with which the fault erases and starts its victims.
	During string `json:"during,omitempty"`
	// Pattern is the regular expression that the line of the log must match.
	Pattern string `json:"pattern,omitempty"`
	// To is the service or the node that must receive the victim's data. "": any other node.
	To string `json:"to,omitempty"`
	// Within is the longest wait for the event. The fault then falls without it.
	Within histories.Duration `json:"within,omitempty"`

	// Node is the node that became the leader, or wrote the line. If the event of a replay occurs
	// at another node, the two exchange their parts in the fault.
	Node string `json:"node,omitempty"`
	// Waited is the time for which the fault awaited that event, and Late the time from the event
	// to the injection. A replay accepts an event that is up to Waited earlier.
	Waited histories.Duration `json:"waited,omitempty"`
	Late   histories.Duration `json:"late,omitempty"`
}

// String returns the event as the flag --trigger spells it, such as "log:snapshot".
func (t Trigger) String() string {
	switch {
	case t.On == OnLog:
		return OnLog + ":" + t.Pattern
	case t.To != "":
		return t.On + ":" + t.To
	}
	return t.On
}

// AtVictim reports whether the event is a step of the fault's own victim, as for OnDisk and OnSend. The world
// awaits such an event after the injection has begun. Any other event is a record of the history, and
// precedes the injection.
func (t Trigger) AtVictim() bool { return t.On == OnDisk || t.On == OnSend }

// Erases reports whether f erases its victims' data and starts them, in order to fall in their first start.
func (f Fault) Erases() bool {
	return f.Params.Trigger != nil && f.Params.Trigger.During == crashpoint.FirstStart
}

// suits reports whether a fault of kind k can fall at t. Only crashes can fall between two steps
// of their victim.
func (t Trigger) suits(k Kind) bool { return !k.hasSteps() && (!t.AtVictim() || faultkind.Crashes(k)) }

// moment returns a phrase for the event of t, which must be AtVictim.
func (t Trigger) moment() string {
	if t.On == OnSend {
		return "just after a message"
	}
	return "at a call of the disk"
}

// validate returns an error unless t names an event at which a fault of kind k can fall.
func (t Trigger) validate(k Kind) error {
	switch {
	case t.On != OnDisk && t.On != OnLeader && t.On != OnLog && t.On != OnSend:
		return fmt.Errorf("the event %q is unknown: want disk, leader, log or send", t.On)
	case k.hasSteps():
		return fmt.Errorf("the steps of %s follow each other, so they have no trigger", k.withArticle())
	case !t.suits(k):
		return fmt.Errorf("only kill and power can fall %s, and %s cannot", t.moment(), k)
	case t.On != OnSend && t.To != "":
		return fmt.Errorf("to belongs to the event send, not to %s", t.On)
	case t.On != OnDisk && t.Call+t.File+t.Side != "":
		return fmt.Errorf("call, file and side belong to the event disk, not to %s", t.On)
	case t.On != OnDisk && t.During != "":
		return fmt.Errorf("during belongs to the event disk, not to %s", t.On)
	case t.During != "" && t.During != crashpoint.Start && t.During != crashpoint.FirstStart && !crashpoint.IsCommand(t.During):
		return fmt.Errorf("during is %q: want start, first-start or command:NAME", t.During)
	case t.AtVictim() && (t.Node != "" || t.Waited != 0 || t.Late != 0):
		return fmt.Errorf("node, waited and late belong to the events leader and log, not to %s", t.On)
	case t.On != OnLog && t.Pattern != "":
		return fmt.Errorf("a pattern belongs to the event log, not to %s", t.On)
	case t.On == OnLog && t.Pattern == "":
		return errors.New("the event log needs a pattern: a regular expression for the line, such as 'saved snapshot'")
	case !slices.Contains([]string{"", "write", "sync", "rename", "unlink"}, t.Call):
		return fmt.Errorf("the call %q is unknown: want write, sync, rename or unlink", t.Call)
	case !slices.Contains([]string{"", "before", "after"}, t.Side):
		return fmt.Errorf("the side %q is unknown: want before or after", t.Side)
	case malformed(t.File):
		return fmt.Errorf("the file %q is no pattern of paths: want one such as wal/*.log, relative to the data directory", t.File)
	case min(t.Within, t.Waited, t.Late) < 0:
		return errors.New("within, waited and late must not be negative")
	}
	_, err := regexp.Compile(t.Pattern)
	return err
}

// ParseTriggers returns the trigger of each kind of fault that has one. Each of flags is a value of
// --trigger, with the form [KINDS=]EVENT. kinds are the kinds of faults in the run.
//
// An event without KINDS applies to all kinds that can fall at it, and have no trigger of their own.
// For kill and power, disk and send prevail over the other events.
func ParseTriggers(flags []string, kinds []Kind) (map[Kind]Trigger, error) {
	var parsed []triggerFlag
	var errs []error
	for _, text := range flags {
		f, err := parseTriggerFlag(text)
		if err != nil {
			errs = append(errs, fmt.Errorf("--trigger %q: %w", text, err))
			continue
		}
		parsed = append(parsed, f)
	}
	slices.SortStableFunc(parsed, func(a, b triggerFlag) int { return a.rank() - b.rank() })
	triggers, owners := map[Kind]Trigger{}, map[Kind]triggerFlag{}
	for _, f := range parsed {
		own, err := f.claim(kinds, owners)
		if err != nil {
			errs = append(errs, fmt.Errorf("--trigger %q: %w", f.text, err))
		}
		for _, k := range own {
			triggers[k], owners[k] = f.trigger, f
		}
	}
	return triggers, errors.Join(errs...)
}

// A triggerFlag is one value of --trigger.
type triggerFlag struct {
	text    string
	kinds   []Kind // nil: the flag names none
	trigger Trigger
}

func parseTriggerFlag(text string) (triggerFlag, error) {
	f, event := triggerFlag{text: text}, text
	if names, rest, ok := strings.Cut(text, "="); ok && !strings.Contains(names, ":") { // else "=" is part of a pattern
		for name := range strings.SplitSeq(names, ",") {
			k, err := ParseKind(strings.TrimSpace(name))
			if err != nil {
				return f, err
			}
			f.kinds = append(f.kinds, k)
		}
		event = rest
	}
	on, pattern, _ := strings.Cut(event, ":")
	f.trigger = Trigger{On: strings.TrimSpace(on), Pattern: pattern}
	if f.trigger.On == OnSend {
		f.trigger = Trigger{On: OnSend, To: strings.TrimSpace(pattern)}
	}
	if err := f.trigger.validate(Kill); err != nil {
		return f, fmt.Errorf("%w. The flag takes disk, leader, log:REGEXP, send or send:SERVICE, optionally after KINDS=", err)
	}
	for _, k := range f.kinds {
		if err := f.trigger.validate(k); err != nil {
			return f, err
		}
	}
	return f, nil
}

// rank returns the precedence of f. A lower rank prevails.
func (f triggerFlag) rank() int {
	switch {
	case f.kinds != nil:
		return 0
	case f.trigger.AtVictim():
		return 1
	}
	return 2
}

// claim returns those of the run's kinds to which f applies. owners has the flags that have claimed
// a kind before.
func (f triggerFlag) claim(kinds []Kind, owners map[Kind]triggerFlag) (own []Kind, err error) {
	if missing := slices.DeleteFunc(slices.Clone(f.kinds), func(k Kind) bool { return slices.Contains(kinds, k) }); len(missing) > 0 {
		return nil, fmt.Errorf("the run has no fault %s: add it to --nemesis", join(missing))
	}
	for _, k := range kinds {
		switch owner, taken := owners[k]; {
		case !f.trigger.suits(k), f.kinds != nil && !slices.Contains(f.kinds, k):
		case !taken:
			own = append(own, k)
		case owner.rank() == f.rank():
			return nil, fmt.Errorf("%s already falls at --trigger %q. A kind has one trigger: name other kinds before the event, as in pause=leader", k, owner.text)
		}
	}
	switch {
	case own != nil:
		return own, nil
	case f.trigger.AtVictim() && !slices.ContainsFunc(kinds, f.trigger.suits):
		return nil, fmt.Errorf("only kill and power can fall %s: add one of them to --nemesis", f.trigger.moment())
	}
	return nil, errors.New("no fault of the run is left for this event: add a kind to --nemesis, or leave the flag out")
}
