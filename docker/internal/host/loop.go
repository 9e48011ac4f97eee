package host

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/node"
)

// loop runs the node: first Start, then timers and events, one at a time, each with all
// its effects. It returns the reason for the node's end, and leaves the files as that
// reason requires.
func (h *host) loop() error {
	err := h.step(func() { h.node.Start(h.env) })
	h.ready.Store(err == nil)
	for err == nil {
		if order := h.order.Load(); order != 0 {
			return h.end(order)
		}
		if err = h.fire(); err != nil {
			break
		}
		ev, ok := h.inbox.take()
		switch {
		case ok:
			err = h.event(ev)
		default:
			h.inbox.wait(h.idle())
		}
	}
	if errors.Is(err, errHalted) {
		return h.end(h.order.Load())
	}
	return err
}

// errHalted is the error of a step that ended between two effects.
var errHalted = errors.New("halted")

// end does the order to stop, after the node's last step.
func (h *host) end(order uint32) error {
	if err := h.flush(); err != nil {
		return err
	}
	switch order {
	case orderPower:
		l, err := losePower(h.disk.path, !h.cfg.NoFsync, h.lamport.Stamp())
		if err != nil {
			return fmt.Errorf("power loss: %w", err)
		}
		h.lost = &l
		return ErrPowerLost
	case orderFail:
		h.failing.Lock()
		defer h.failing.Unlock()
		return h.failure
	}
	return nil
}

// idle returns the time until the next timer.
func (h *host) idle() time.Duration {
	at, ok := h.timers.next()
	if !ok {
		return time.Hour
	}
	return min(h.clock.until(at), time.Hour)
}

// fire fires the timers that are due. Timers that are set meanwhile wait until the next
// event has been handled.
func (h *host) fire() error {
	at, ok := h.timers.next()
	if !ok {
		return nil
	}
	now := h.clock.now()
	for n := len(h.timers.due); n > 0 && ok && at <= now; n-- {
		name := h.timers.pop()
		h.counters.timers.Add(1)
		if err := h.charge(name); err != nil {
			return err
		}
		if err := h.step(func() { h.node.Timer(h.env, name) }); err != nil {
			return err
		}
		if h.order.Load() != 0 {
			return nil
		}
		at, ok = h.timers.next()
	}
	return nil
}

// timersMax is the limit for timers that fire in one second. A node exceeds it if it sets
// timers for the current time again and again, which is a livelock.
const timersMax = 20_000

// charge counts a fired timer, and records the first livelock.
func (h *host) charge(name string) error {
	if since := time.Since(h.second); since >= time.Second {
		h.second, h.rings = h.second.Add(since), 0
	}
	if h.rings++; h.rings != timersMax+1 || h.livelocked {
		return nil
	}
	h.livelocked = true
	return h.breach(histories.LivelockRecord, histories.Livelock{Handler: "Timer " + name, Times: h.rings})
}

func (h *host) event(ev event) error {
	switch ev.kind {
	case receive:
		return h.step(func() { h.node.Receive(h.env, ev.from, ev.msg) })
	case request:
		h.calls[ev.call.request.ID] = ev.call
		h.counters.requests.Add(1)
		return h.step(func() { h.node.Request(h.env, ev.call.request) })
	case forget:
		if id := ev.call.request.ID; h.calls[id] != nil {
			h.calls[id] = nil // whoever answers it does so for the first time
		}
		return nil
	default:
		return h.crash(ev.panic)
	}
}

// step calls handle, which runs one handler of the node, and performs the effects.
func (h *host) step(handle func()) error {
	r := h.clock.read()
	h.env.Begin(r.Now, r.Wall)
	if p := node.Protect(handle); p != nil {
		return h.crash(p)
	}
	effects := h.env.End()
	h.counters.steps.Add(1)
	for i := range effects {
		if h.order.Load() == orderPower {
			return errHalted
		}
		if err := h.perform(&effects[i]); err != nil {
			return err
		}
	}
	h.kick()
	if err := h.flush(); err != nil {
		return err
	}
	return h.compact()
}

// compact compacts the disk if it is due.
func (h *host) compact() error {
	if !h.disk.bloated() {
		return nil
	}
	// Notes leave the log: they must be on record.
	if err := h.sync(); err != nil {
		return err
	}
	if err := h.records.flush(); err != nil {
		return err
	}
	return h.disk.compact()
}

// crash records the panic that ends the node. The effects of the panicked step are
// discarded.
func (h *host) crash(p *node.Panic) error {
	p.Error = secret.MaskPositions(p.Error)
	h.cfg.Log.Error("the node panicked", zap.String("error", p.Error), zap.Strings("stack", p.Stack))
	value, err := json.Marshal(p)
	if err == nil {
		h.records.add(h.lamport.Stamp(), histories.PanicRecord, value)
		err = h.flush()
	}
	return errors.Join(fmt.Errorf("%w: %s", ErrPanic, p.Error), err)
}

// perform carries out one effect. Writes and records wait in memory, but never both at
// once. So a SIGKILL at any time leaves a prefix of the effects in the files. Before a
// message or an answer leaves the node, everything earlier is in the files.
func (h *host) perform(f *node.Effect) error {
	switch f.Kind {
	case node.Send:
		if err := h.flush(); err != nil {
			return err
		}
		h.peers.send(messageFrame, f.To, f.Body)
		h.dirty = append(h.dirty, f.To)
		h.sent.Messages++
		if h.sent.Bytes += len(f.Body); h.sent.Messages == sentMax || time.Since(h.sentAt) >= sentEvery {
			sent := histories.Encode(h.sent)
			h.sent, h.sentAt = histories.Sent{}, time.Now()
			return h.record(histories.SentRecord, sent)
		}
	case node.Answer:
		if err := h.flush(); err != nil {
			return err
		}
		return h.answer(f)
	case node.SetTimer:
		if f.After < 0 {
			h.timers.cancel(f.Name)
		} else {
			h.timers.set(f.Name, h.env.Now+f.After)
		}
	case node.Write:
		if err := h.records.flush(); err != nil {
			return err
		}
		h.disk.write(f.Changes)
	case node.Sync:
		h.kick()
		return h.sync()
	case node.Record:
		return h.record(f.Name, f.Value)
	case node.Role:
		r := &histories.Role{Role: f.Name, Term: f.Term}
		value, err := json.Marshal(r)
		if err != nil {
			return err
		}
		h.role.Store(r)
		return h.record(histories.RoleRecord, value)
	default:
		panic(fmt.Sprintf("host: effect of unknown kind %d", f.Kind))
	}
	return nil
}

func (h *host) record(f string, value json.RawMessage) error {
	if err := h.disk.flush(); err != nil {
		return err
	}
	h.records.add(h.lamport.Stamp(), f, value)
	h.counters.records.Add(1)
	return nil
}

// sync makes all writes durable, and records their notes.
func (h *host) sync() error {
	if err := h.records.flush(); err != nil {
		return err
	}
	if err := h.disk.sync(h.lamport.Stamp()); err != nil {
		return err
	}
	for _, d := range h.disk.due {
		h.tell(d)
	}
	h.disk.due = h.disk.due[:0]
	return nil
}

// tell records notes whose batches are durable.
func (h *host) tell(d due) {
	for _, n := range d.notes {
		h.records.add(d.lamport, n.Key, n.Value)
		h.counters.records.Add(1)
	}
}

// The record of sent messages is written after sentMax messages, or after the time below,
// with the next message.
const (
	sentMax   = 100
	sentEvery = time.Second
)

// answer completes a request if its client still waits. It is a breach of the contract to
// answer a request twice, or one that the node never received. An answer to a request
// from before a restart is ignored.
func (h *host) answer(f *node.Effect) error {
	c, open := h.calls[f.Req]
	delete(h.calls, f.Req)
	switch {
	case c != nil:
		h.counters.answers.Add(1)
		c.answer <- answer{ok: f.OK, value: f.Value, err: f.Error, ext: f.Ext, lamport: h.lamport.Stamp()}
		return nil
	case open:
	case f.Req > 0 && f.Req <= h.requests.Load():
		return h.breach(histories.AnsweredTwiceRecord, f.Unclaimed())
	case h.life == 1:
		return h.breach(histories.AnsweredUnaskedRecord, f.Unclaimed())
	}
	h.counters.unclaimed.Add(1)
	return nil
}

// breach records that the node broke its contract.
func (h *host) breach(f string, what any) error {
	value, err := json.Marshal(what)
	if err != nil {
		return err
	}
	h.cfg.Log.Warn("the node broke its contract", zap.String("how", f), zap.ByteString("value", value))
	return h.record(f, value)
}

// flush hands writes and records to the operating system. At most one of the two has any.
func (h *host) flush() error {
	if err := h.disk.flush(); err != nil {
		return err
	}
	return h.records.flush()
}

// kick sends the messages of this step.
func (h *host) kick() {
	for _, to := range h.dirty {
		h.peers.kick(to)
	}
	h.dirty = h.dirty[:0]
}
