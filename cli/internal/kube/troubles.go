package kube

import (
	"errors"
	"fmt"
	"time"
)

// Times without a running pod after which an obstacle ends a hunt.
const (
	// patienceShort applies to a lasting obstacle before any pod has run.
	patienceShort = 20 * time.Second
	// patienceLong applies to others. An autoscaler may add nodes, or other work may free a quota.
	patienceLong = 10 * time.Minute
)

// eventsInterval is the time between two looks at the events, while pods are missing.
const eventsInterval = 5 * time.Second

// troubles watches for the reasons why pods do not start or fail, and decides when a hunt is hopeless.
type troubles struct {
	say   func(string)
	begun bool  // some pod has run
	fatal error // the reason why the hunt cannot finish

	said      map[string]bool
	failures  map[int]int // by shard: pods that have failed by their own fault
	events    []obstacle
	nextLook  time.Time // at the events
	stuckFrom time.Time // since then no pod runs, and there is an obstacle; zero: not so
}

// once prints the line, unless it has printed one of that kind. It reports whether it has printed.
func (t *troubles) once(kind, line string) bool {
	if t.said[kind] {
		return false
	}
	if t.said == nil {
		t.said, t.failures = map[string]bool{}, map[int]int{}
	}
	t.said[kind] = true
	t.say(line)
	return true
}

// review looks at a snapshot. missing is set if some shard has neither a result nor a running pod. events returns
// the obstacles that the cluster's events show.
func (t *troubles) review(s snapshot, now time.Time, missing bool, events func() []obstacle) {
	switch {
	case s.job == nil:
		t.fatal = errors.New("the Job was deleted")
	case s.job.condition("Failed", "True") != nil:
		t.fatal = errors.New("the Job has failed: " + s.job.condition("Failed", "True").Message)
	case s.job.condition("Complete", "True") != nil:
		t.fatal = errors.New("the Job is complete, but this store lacks shards. They were collected into another store, or not within a week")
	}
	if missing && !now.Before(t.nextLook) {
		t.events, t.nextLook = events(), now.Add(eventsInterval)
	}
	var obstacles []obstacle
	running, starting := false, false
	for _, p := range s.pods {
		t.reviewFailure(p)
		if o := p.obstacle(); o != nil {
			obstacles = append(obstacles, *o)
		} else if p.Status.Phase == "Pending" && !p.deleted() {
			starting = true
		}
		running = running || p.running()
	}
	for _, o := range t.events {
		// A quota may have let some pods through, which still pull their images.
		if o.lasting = o.lasting && !starting; missing {
			obstacles = append(obstacles, o)
		}
	}
	t.begun = t.begun || running
	t.reviewObstacles(obstacles, running, now)
}

// reviewFailure reports a pod that has failed. A shard's second failure by its own fault is fatal.
func (t *troubles) reviewFailure(p object) {
	cause, own := p.failure()
	if cause == "" {
		return
	}
	if t.once(p.Metadata.Name, fmt.Sprintf("the pod %s has failed: %s", p.Metadata.Name, cause)) && own {
		if t.failures[p.shard()]++; t.failures[p.shard()] > 1 {
			t.fatal = fmt.Errorf("two pods of shard %d have failed: %s", p.shard(), cause)
		}
	}
}

func (t *troubles) reviewObstacles(obstacles []obstacle, running bool, now time.Time) {
	for _, o := range obstacles {
		t.once(o.kind, "waiting: "+o.text)
	}
	if running || len(obstacles) == 0 {
		t.stuckFrom = time.Time{}
		return
	}
	if t.stuckFrom.IsZero() {
		t.stuckFrom = now
	}
	for _, o := range obstacles {
		patience := patienceLong
		if o.lasting && !t.begun {
			patience = patienceShort
		}
		if now.Sub(t.stuckFrom) >= patience {
			t.fatal = errors.New("no pod can start: " + o.text)
		}
	}
}
