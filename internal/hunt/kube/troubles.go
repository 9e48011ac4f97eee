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
	// patienceStarting applies while some pod has no obstacle, and may still pull its images.
	patienceStarting = 30 * time.Minute
)

// eventsInterval is the time between two looks at the events, while pods are missing.
const eventsInterval = 5 * time.Second

// troubles watches for the reasons why pods do not start or fail, and decides when a hunt is hopeless.
type troubles struct {
	say   func(string)
	begun bool  // some pod has run
	fatal error // the reason why the hunt cannot finish

	said      map[string]bool
	attempts  map[int]string // by shard: its latest pod that has run
	events    []obstacle
	nextLook  time.Time // at the events
	stuckFrom time.Time // start of the period with an obstacle and no running pod; zero outside of one
}

// once prints the line, unless it has printed one of that kind.
func (t *troubles) once(kind, line string) {
	if t.said == nil {
		t.said = map[string]bool{}
	}
	if !t.said[kind] {
		t.said[kind] = true
		t.say(line)
	}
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
	case s.job.condition("Suspended", "True") != nil:
		t.once("suspended", "waiting: the Job is suspended, perhaps by a queue of the cluster")
	}
	if missing && !now.Before(t.nextLook) {
		t.events, t.nextLook = events(), now.Add(eventsInterval)
	}
	t.reviewAttempts(s.pods)
	var obstacles []obstacle
	running, pending, starting := false, false, false
	for _, p := range s.pods {
		o := p.obstacle()
		if o != nil {
			obstacles = append(obstacles, *o)
		}
		running, pending, starting = running || p.running(), pending || p.pending(), starting || p.pending() && o == nil
	}
	for _, o := range t.events {
		// A quota may have let some pods through.
		if o.lasting = o.lasting && !pending; missing {
			obstacles = append(obstacles, o)
		}
	}
	t.begun = t.begun || running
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
		if now.Sub(t.stuckFrom) >= t.patience(o, starting) {
			t.fatal = errors.New("no pod can start: " + o.text)
		}
	}
}

// patience returns the time after which o ends a hunt. starting is set if some pod is on its way.
func (t *troubles) patience(o obstacle, starting bool) time.Duration {
	switch {
	case starting:
		return patienceStarting
	case o.lasting && !t.begun:
		return patienceShort
	}
	return patienceLong
}

// reviewAttempts reports pods that have failed, and those that replace others. Two failures of a shard by its
// own fault are fatal, unless it has a further pod.
func (t *troubles) reviewAttempts(pods []object) {
	if t.attempts == nil {
		t.attempts = map[int]string{}
	}
	crashes, alive := map[int][]string{}, map[int]bool{}
	for _, p := range pods {
		name, shard := p.Metadata.Name, p.shard()
		cause, own := p.failure()
		if cause != "" {
			t.once(name, fmt.Sprintf("the pod %s has failed: %s", name, cause))
		}
		if own {
			crashes[shard] = append(crashes[shard], cause)
		}
		alive[shard] = alive[shard] || p.Status.Phase != "Failed" && !p.deleted()
		if before := t.attempts[shard]; p.running() && before != name {
			if t.attempts[shard] = name; before != "" {
				t.once("after "+before, fmt.Sprintf("the pod %s is gone, and %s begins its shard again", before, name))
			}
		}
	}
	for shard, causes := range crashes {
		if len(causes) > 1 && !alive[shard] {
			t.fatal = fmt.Errorf("%d pods of shard %d have failed: %s", len(causes), shard, causes[0])
		}
	}
}
