package downtime

import (
	"cmp"
	"iter"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/recovery"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/system"
)

// Options say how to read the requests of a history.
type Options struct {
	// Declares reports whether the workload declares an error as a right answer to the operation f.
	Declares func(f, err string) bool
	// Redirects are further errors that act like not-leader: a healthy node may give them, but they are no service.
	Redirects []string
	// Undeclared means that the workload may have further such errors, which only its author knows.
	Undeclared bool
}

// OfFile returns the options for a history without a workload. A failure without an error is an answer there, and so are
// a mismatch and the given errors.
func OfFile(refusals ...string) Options {
	return Options{Declares: func(_, err string) bool {
		return err == "" || err == string(system.Mismatch) || slices.Contains(refusals, err)
	}}
}

// An outcome is what a request says about the system's service.
type outcome uint8

const (
	succeeded  outcome = iota
	refused            // for a reason in the data: with an error that the workload declares, or by a success without an effect
	redirected         // to another node, such as the leader
	failed             // with any other error, or by a timeout
)

// A request is a completed call of a client, or a request of the recovery check.
type request struct {
	begin, end   int // indices of its ops; a request that is only a record has one
	began, ended histories.Time
	starting     histories.Time // the time before began for which torture was starting its client
	f, node, err string
	write        bool
	final        bool // it follows the load
	slow         bool // it succeeded, but may have waited for the system; only judged sets it
	outcome      outcome
	resumed      int // of a redirection that counts as failed: the op that ends the next success; else 0
}

// requests returns the requests of h in the order of their ends.
func (o Options) requests(h histories.History) iter.Seq[request] {
	return func(yield func(request) bool) {
		submitted := map[[2]string]bool{} // the key and the value of each idempotent request that has had its effect
		for i := range h.Len() {
			r, ok := o.requestAt(h, i)
			if ok && r.f == idempotent.Submit && r.outcome == succeeded && r.begin < r.end {
				id := [2]string{string(h.Key(r.begin)), string(h.Value(r.begin))}
				if submitted[id] {
					r.outcome = refused
				}
				submitted[id] = true
			}
			if ok && !yield(r) {
				return
			}
		}
	}
}

// unserved reports whether r did not get a prompt answer from a node that serves it.
func (r request) unserved() bool { return r.slow || r.outcome == failed || r.outcome == redirected }

// firstSuccess returns the op with which the first request of h succeeded. Before it, the system is still starting.
func (o Options) firstSuccess(h histories.History) (op int, ok bool) {
	for r := range o.requests(h) {
		if r.outcome == succeeded {
			return r.end, true
		}
	}
	return 0, false
}

// requestAt returns the request that ends with op i, if there is one.
func (o Options) requestAt(h histories.History, i int) (r request, ok bool) {
	typ := h.Type(i)
	var result []byte
	switch p := h.Process(i); {
	case p.Client() && typ != histories.Invoke && h.Pair(i) >= 0:
		begin := h.Pair(i)
		r = request{begin: begin, began: h.Time(begin), f: h.F(begin), node: h.Node(begin), final: h.Final(begin)}
		r.write = !kinds.ReadOnly(r.f, h.Value(begin))
		if kinds.Takes(r.f) {
			result = h.Value(i)
		}
		if wait, ok := jsontext.Integer(h.Ext(i, outage.StartField)); ok {
			r.starting = min(histories.Time(max(0, wait)), h.Time(i)-r.began)
			r.began += r.starting
		}
	case p == histories.World && i > 0 && catchup.IsCanary(h, i-1): // the record of that operation
		return r, false
	case p == histories.World && (h.F(i) == recovery.CanaryRecord || h.F(i) == recovery.ReadRecord):
		probe, err := histories.Decode[recovery.Request](h.At(i))
		if err != nil {
			return r, false
		}
		r = request{begin: i, began: probe.Began, f: probe.F, node: h.Node(i), write: !probe.ReadOnly, final: true}
		result = probe.Dequeued
		typ = map[string]histories.Type{histories.OK.String(): histories.OK, histories.Fail.String(): histories.Fail, histories.Info.String(): histories.Info}[probe.Outcome]
	default:
		return r, false
	}
	r.end, r.ended = i, h.Time(i)
	if typ == histories.OK {
		if kinds.Takes(r.f) && jsontext.Null(result) {
			r.outcome = refused
		}
		return r, true
	}
	switch r.err = h.Error(i); {
	case !r.write && (r.err == outage.TooManyConnections || r.err == outage.TooManyWaitingConnections):
		return r, false
	case r.err == string(system.NotLeader):
		r.outcome = redirected
	case typ == histories.Fail && o.Declares(r.f, r.err):
		r.outcome = refused
	case typ == histories.Fail && slices.Contains(o.Redirects, r.err):
		r.outcome = redirected
	default:
		r.outcome = failed
	}
	return r, true
}

// Failures counts the requests that did not succeed.
type Failures struct {
	Failed int `json:"failed"` // number of failed requests
	// Errors has the number of these "requests" for each "error", the most frequent first.
	Errors []ErrorCount `json:"errors,omitempty"`
}

// An ErrorCount is the number of requests that ended with one error. Numbers that vary, such as a client's port, are replaced by N.
type ErrorCount struct {
	Error    string `json:"error"`
	Requests int    `json:"requests"`
}

const (
	errorsMax   = 10  // that Failures lists one by one
	errorLength = 160 // in characters
	otherErrors = "other errors"
)

// varying matches the numbers that tell nothing about an error: those with five digits or more, and fractions.
// Status codes and the ports of servers are shorter.
var varying = regexp.MustCompile(`\b\d{5,}\b|\b\d+\.\d+(?:[mµn]?s)\b`)

// failuresOf counts the requests by their errors.
func failuresOf(all []request) (f Failures) {
	exact, alike := map[string]int{}, map[string][]string{}
	for _, r := range all {
		if r.outcome != succeeded {
			f.Failed++
			exact[r.err]++
		}
	}
	for _, err := range slices.Sorted(maps.Keys(exact)) {
		pattern := varying.ReplaceAllString(err, "N")
		alike[pattern] = append(alike[pattern], err)
	}
	for _, pattern := range slices.Sorted(maps.Keys(alike)) {
		c := ErrorCount{Error: pattern}
		for _, err := range alike[pattern] {
			c.Requests += exact[err]
		}
		if len(alike[pattern]) == 1 { // the number did not vary, and may be a code
			c.Error = alike[pattern][0]
		}
		c.Error = shorten(cmp.Or(c.Error, "no error text"), errorLength)
		f.Errors = append(f.Errors, c)
	}
	slices.SortStableFunc(f.Errors, func(a, b ErrorCount) int { return b.Requests - a.Requests })
	if len(f.Errors) > errorsMax {
		f.Errors = append(f.Errors[:errorsMax-1], ErrorCount{otherErrors, f.Failed - requestsOf(f.Errors[:errorsMax-1])})
	}
	return f
}

func requestsOf(errors []ErrorCount) (n int) {
	for _, c := range errors {
		n += c.Requests
	}
	return n
}

// shorten returns s on one line, with at most n characters.
func shorten(s string, n int) string {
	runes := []rune(strings.Join(strings.Fields(s), " "))
	if len(runes) > n {
		return string(runes[:n-1]) + "…"
	}
	return string(runes)
}

// Causes returns the most frequent errors, at most that many, in a phrase such as "HTTP 500 ×48, timeout ×2".
func (f Failures) Causes(most int) string {
	listed := f.Errors
	if len(listed) > most {
		listed = append(slices.Clip(listed[:most]), ErrorCount{otherErrors, requestsOf(listed[most:])})
	}
	var parts []string
	for _, c := range listed {
		parts = append(parts, c.Error+" ×"+plural.Number(c.Requests))
	}
	return strings.Join(parts, ", ")
}
