package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"os"
	"runtime"
	"sync"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
)

const (
	// stretchMax is the largest factor by which a slow engine extends a time limit.
	stretchMax = 10
	// slowFactor relates the time that an answer took to the time that the engine gets for its next one.
	slowFactor = 5
)

// A pace is the transport of a client. It tells a slow engine from one that hangs, and limits the wait
// for each answer. Only answers extend a limit: those that were slow, and those on an overloaded machine.
// So a request that a fast engine has lost still fails after Timeout, and can be repeated.
type pace struct {
	next  http.RoundTripper
	query func(context.Context)         // asks the engine for any answer
	load  func() (histories.Load, bool) // see machineLoad

	querying sync.Mutex // held during query

	mu       sync.Mutex
	answered time.Time     // of the latest answer
	credit   time.Time     // slow answers extend limits until then
	slowest  time.Duration // of all answers
}

// addPace makes a pace the transport of cli. It is no option of a new client, which needs to find
// an http.Transport for its TLS settings.
func addPace(cli *client.Client) error {
	h := cli.HTTPClient()
	h.Transport = &pace{next: h.Transport, load: machineLoad, query: func(ctx context.Context) {
		_, _ = cli.ContainerList(ctx, container.ListOptions{Limit: 1}) // RoundTrip notes the answer
	}}
	return client.WithHTTPClient(h)(cli)
}

// WithTimeout is like context.WithTimeout, for work that waits for the engine of cli. While a slow
// engine makes progress, the limit grows up to stretchMax times d. After a timeout, context.Cause
// matches context.DeadlineExceeded, and names the machine's load.
func WithTimeout(ctx context.Context, cli *client.Client, d time.Duration) (context.Context, context.CancelFunc) {
	p, ok := cli.HTTPClient().Transport.(*pace)
	if !ok {
		return context.WithTimeout(ctx, d)
	}
	// The deadline is for work that ignores cancellation. It follows the last limit, whose error says more.
	ctx, release := context.WithTimeout(ctx, (stretchMax+1)*d)
	ctx, cancel := context.WithCancelCause(ctx)
	go func() { cancel(p.await(ctx, d)) }()
	return ctx, release
}

// RoundTrip fails if the answer does not begin in time. The time counts from the end of the request.
func (p *pace) RoundTrip(r *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(r.Context())
	waiting, stopWaiting := context.WithCancel(ctx)
	defer stopWaiting()
	limit := func() {
		if err := p.await(waiting, Timeout); err != nil {
			cancel(err)
		}
	}
	trace := &httptrace.ClientTrace{WroteRequest: func(httptrace.WroteRequestInfo) { go limit() }}
	begun := time.Now()
	answer, err := p.next.RoundTrip(r.WithContext(httptrace.WithClientTrace(ctx, trace)))
	if err != nil {
		if cause := context.Cause(ctx); errors.Is(cause, context.DeadlineExceeded) {
			err = cause
		}
		cancel(nil)
		return nil, err
	}
	p.noteAnswer(time.Since(begun))
	answer.Body = cancellingBody{answer.Body, cancel}
	return answer, nil
}

// A cancellingBody releases the context of its request when it is closed.
type cancellingBody struct {
	io.ReadCloser
	cancel context.CancelCauseFunc
}

func (b cancellingBody) Close() error {
	defer b.cancel(nil)
	return b.ReadCloser.Close()
}

func (p *pace) noteAnswer(took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.answered, p.slowest = time.Now(), max(p.slowest, took)
	if credit := p.answered.Add(slowFactor * took); credit.After(p.credit) {
		p.credit = credit
	}
}

// await returns a timeoutError when the limit d and its extensions have passed, or nil when ctx ends.
func (p *pace) await(ctx context.Context, d time.Duration) error {
	begun := time.Now()
	queries := time.NewTicker(Timeout / 3)
	defer queries.Stop()
	limit := time.NewTimer(d)
	defer limit.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-queries.C:
			go p.queryOnce(ctx)
		case <-limit.C:
			more := min(p.extension(), stretchMax*d-time.Since(begun))
			if more <= 0 {
				return timeoutError{time.Since(begun), p.describeLoad()}
			}
			limit.Reset(more)
		}
	}
}

// queryOnce lets the engine show progress, unless another query is open.
func (p *pace) queryOnce(ctx context.Context) {
	if p.querying.TryLock() {
		defer p.querying.Unlock()
		p.query(ctx)
	}
}

// extension returns the time that the engine's answers have earned from now on. It may be negative.
// An answer earns slowFactor times its own duration. At a load average of four for each processor, any answer
// earns Timeout.
func (p *pace) extension() time.Duration {
	load, known := p.load()
	p.mu.Lock()
	defer p.mu.Unlock()
	if known && load.Overloaded() {
		return max(time.Until(p.credit), time.Until(p.answered.Add(Timeout)))
	}
	return time.Until(p.credit)
}

func (p *pace) describeLoad() string {
	text := "this machine's load is unknown"
	if load, known := p.load(); known {
		text = fmt.Sprintf("this machine's load average is %.1f on %s", load.Ready, plural.Count(load.Processors, "processor"))
		if load.Overloaded() {
			text += ": end other work, or use fewer --nodes or --workers"
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.answered.IsZero() {
		return text
	}
	return fmt.Sprintf("the engine's slowest answer took %v, and %s", p.slowest.Round(time.Millisecond), text)
}

// machineLoad returns this machine's load average of the last minute. It is known only on Linux.
func machineLoad() (load histories.Load, known bool) {
	text, err := os.ReadFile("/proc/loadavg")
	if err == nil {
		_, err = fmt.Sscan(string(text), &load.Ready)
	}
	load.Processors, load.For = runtime.NumCPU(), time.Minute
	return load, err == nil
}

type timeoutError struct {
	after time.Duration
	load  string
}

func (e timeoutError) Error() string {
	return fmt.Sprintf("timed out after %v (%s)", e.after.Round(100*time.Millisecond), e.load)
}

func (timeoutError) Unwrap() error { return context.DeadlineExceeded }
