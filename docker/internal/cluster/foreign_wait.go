package cluster

import (
	"fmt"
	"strings"
	"time"
)

// The user hears of a slow start after firstNotice, and then after each noticeEvery.
const firstNotice, noticeEvery = 10 * time.Second, time.Minute

// A probeWait is the wait for a probe after a node's first start.
type probeWait struct {
	probe  string
	giveUp time.Time
}

// announceWaits tells the user which probes the start waits for, after the time first and then
// after each time every. Nothing is said after stop has returned.
func (cl *Cluster) announceWaits(first, every time.Duration) (stop func()) {
	stopped, ended := newEvent(), newEvent()
	go func() {
		defer ended.fire()
		for pause := first; ; {
			select {
			case <-stopped.happened:
				return
			case now := <-time.After(pause):
				if text := cl.describeWaits(now); text != "" {
					cl.Config.Say(text)
					pause = every
				}
			}
		}
	}()
	return func() {
		stopped.fire()
		<-ended.happened
	}
}

// describeWaits returns a sentence about the probes that have not succeeded yet, or "".
func (cl *Cluster) describeWaits(now time.Time) string {
	nodes := map[string][]string{} // by probe
	var left time.Duration
	for _, m := range cl.Foreigners() {
		if wait := m.awaited.Load(); wait != nil {
			nodes[wait.probe] = append(nodes[wait.probe], m.Name)
			left = max(left, wait.giveUp.Sub(now))
		}
	}
	var parts []string
	for _, probe := range []string{"alive", "ready"} {
		if len(nodes[probe]) > 0 {
			parts = append(parts, fmt.Sprintf("%s to be %s", strings.Join(nodes[probe], ", "), probe))
		}
	}
	if len(parts) == 0 {
		return ""
	}
	limit := fmt.Sprintf("at most %v more", left.Round(time.Second))
	if cl.Companions.jobsAreBusy() {
		limit += " after the jobs have ended"
	}
	return "waiting for " + strings.Join(parts, " and ") + ", " + limit
}
