package libraries

import (
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/failsafe-go/failsafe-go"
	"github.com/failsafe-go/failsafe-go/circuitbreaker"
	"github.com/sony/gobreaker/v2"

	"github.com/torture-harness/torture/checker/pattern/breaker"
)

// rules are the settings of all breakers. No result leaves the window during a test, because the
// libraries divide it into intervals of their own.
var rules = breaker.Options{Threshold: 0.5, Volume: 3, Window: time.Hour, Cooldown: time.Second, Probes: 2, Slack: time.Millisecond}

var breakerPromises = []promise{
	{"no call passes an open breaker", []string{"leak-when-open", "hit-although-rejected"}},
	{"it opens only if too many calls fail", []string{"opened-without-cause"}},
	{"it opens as soon as too many calls have failed", []string{"did-not-open"}},
	{"it tries again after the cooldown, and not before", []string{"half-open-too-early", "never-half-opens", "illegal-transition"}},
	{"a half-open breaker lets as many calls pass as configured", []string{"too-many-probes", "stuck-half-open"}},
	{"it closes only after successful trial calls", []string{"closed-without-probe", "late-reply-closed"}},
	{"the probes decide at once", []string{"stayed-half-open", "did-not-close"}},
	{"a closed breaker rejects nothing", []string{"refused-when-closed"}},
}

// errDown is the error of a dependency that fails, and errInput one that is the client's fault. A
// breaker that ignores the latter must let another probe pass in its place: see resilience4j#544.
var errDown, errInput = errors.New("down"), errors.New("invalid input")

// guard executes a call unless the breaker rejects it. A breaker reports changes of its state to
// changed.
type guard func(call func() error) error

var breakers = []struct {
	library string
	new     func(changed func(from, to string)) guard
	ignores bool              // the library can ignore errors that are the client's fault
	known   map[string]string // anomalies and their reasons
}{{
	library: "sony/gobreaker", ignores: true,
	known: map[string]string{
		"did-not-open": "the breaker looks at the failures only when a call fails. Here the third result, a success, completes the volume.",
	},
	new: func(changed func(from, to string)) guard {
		b := gobreaker.NewCircuitBreaker[any](gobreaker.Settings{
			MaxRequests: uint32(rules.Probes), Timeout: rules.Cooldown,
			ReadyToTrip: func(c gobreaker.Counts) bool {
				results := c.TotalSuccesses + c.TotalFailures
				return int(results) >= rules.Volume && float64(c.TotalFailures) > rules.Threshold*float64(results)
			},
			IsExcluded:    func(err error) bool { return errors.Is(err, errInput) },
			OnStateChange: func(_ string, from, to gobreaker.State) { changed(from.String(), to.String()) },
		})
		return func(call func() error) error {
			_, err := b.Execute(func() (any, error) { return nil, call() })
			return err
		}
	},
}, {
	library: "failsafe-go",
	known: map[string]string{
		"late-reply-closed":    "a result counts for the state in which it arrives, not for that in which the call passed",
		"opened-without-cause": "a result counts for the state in which it arrives, not for that in which the call passed",
		"too-many-probes":      "the limit counts calls at the same time: each success makes room for another one",
	},
	new: func(changed func(from, to string)) guard {
		b := circuitbreaker.NewBuilder[any]().
			WithFailureRateThreshold(rules.Threshold+0.01, uint(rules.Volume), rules.Window). // it opens at the threshold, not above
			WithSuccessThreshold(uint(rules.Probes)).WithDelay(rules.Cooldown).
			OnStateChanged(func(e circuitbreaker.StateChangedEvent) { changed(e.OldState.String(), e.NewState.String()) }).Build()
		return func(call func() error) error { return failsafe.With(b).Run(call) }
	},
}}

// states are the names that the checker knows.
var states = map[string]string{"closed": "CLOSED", "open": "OPEN", "half-open": "HALF_OPEN"}

func TestBreakers(t *testing.T) {
	for _, b := range breakers {
		found := findings{}
		synctest.Test(t, func(t *testing.T) {
			for seed := range uint64(3000) {
				r := rand.New(rand.NewPCG(seed, 1))
				l := newLog()
				protected := b.new(func(from, to string) {
					l.add(t, "caller", "state", map[string]any{"from": states[from], "to": states[to]})
				})
				callAll(t, r, l, protected, b.ignores)
				found.judge(t, breaker.Check(rules), l.history.History())
			}
		})
		found.report(t, b.library, breakerPromises, b.known)
	}
}

// callAll makes a few calls at random times, some of them at once, and waits for their end.
func callAll(t *testing.T, r *rand.Rand, l *log, protected guard, ignores bool) {
	var calls sync.WaitGroup
	for id := range 4 + r.IntN(8) {
		time.Sleep(time.Duration(r.IntN(600))*time.Millisecond + time.Duration(id+1)) // no two calls end at the same time
		takes := time.Duration(1+r.IntN(100)) * time.Millisecond
		if r.IntN(4) == 0 {
			takes = time.Duration(1+r.IntN(2000)) * time.Millisecond
		}
		result := []error{nil, errDown, errDown}[r.IntN(3)]
		if ignores && r.IntN(5) == 0 {
			result = errInput
		}
		calls.Go(func() {
			passed := false
			_ = protected(func() error {
				passed = true
				l.add(t, "caller", "call", map[string]any{"id": id, "decision": "admit"})
				l.add(t, "dependency", "hit", map[string]any{"id": id})
				time.Sleep(takes)
				l.add(t, "caller", "result", map[string]any{"id": id, "ok": result == nil, "ignored": result == errInput})
				return result
			})
			if !passed {
				l.add(t, "caller", "call", map[string]any{"id": id, "decision": "reject"})
			}
		})
		synctest.Wait()
	}
	calls.Wait()
}
