package targets

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/pattern/idempotency"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
)

// applicationOffers returns the workloads of services that are built on stores.
func applicationOffers() []offer {
	return []offer{
		{idempotentRequests().withoutLag(), "a request takes effect once, however often it is sent with its key"},
		{backgroundJobs(), "every acknowledged job finishes, and no refused one"},
	}
}

var (
	submitRequest = system.Request{
		F: idempotent.Submit,
		Doc: "sends your service a request with the idempotency key, such as a payment or an order of the account that \"key\" names; " +
			"returns the id of its effect, alone or with more of the response",
		Key: keyFromZero(0), Value: idempotent.Argument("k0-17"),
		Results:  examples(`7`, `"pay_7"`, `{"amount":1,"id":7}`, `{"amount":1,"id":"pay_7"}`),
		Refusals: []system.NoEffect{idempotent.KeyInUse},
		Validate: func(_, result json.RawMessage) error {
			_, err := idempotent.IDOf(result)
			return err
		},
	}
	effectsRequest = system.Request{
		F: idempotent.Effects, Doc: "returns all effects of the account in any order, each with the idempotency key of its request; an unknown account has none",
		Key:     keyFromZero(0),
		Results: examples(`[{"id":7,"idempotency-key":"k0-17"}]`, `[{"id":"pay_7","idempotency-key":"k0-17"}]`, `[]`),
		Validate: func(_, result json.RawMessage) error {
			_, err := idempotent.ParseEffects(result)
			return err
		},
	}
	downstreamRequest = system.Request{
		F: idempotent.Downstream, Doc: "returns the ids of the account's effects that have arrived downstream, in any order; an id occurs as often as it took effect there",
		Key: keyFromZero(0), Results: examples(`[7,9]`, `["pay_7"]`, `[]`),
		Validate: func(_, result json.RawMessage) error {
			_, err := idempotent.ParseDeliveries(result)
			return err
		},
	}
)

// idempotentRequests returns the workload idempotency. Clients only submit until the recovery, since
// each effect stays in its account for the final reads.
func idempotentRequests() Workload {
	return Workload{
		Name: "idempotency", Doc: "repeats requests with idempotency keys, and reads their effects in the end",
		Requests: []system.Request{submitRequest, effectsRequest},
		Variants: map[string][]system.Request{variant.Downstream: {downstreamRequest}},
		Ops:      func(p Params) gen.Generator { return &submissions{p: &p} },
		Final: func(p Params, _ string) []FinalOp {
			return []FinalOp{{Op: gen.Op{F: idempotent.Effects, Key: p.nthKey(0)}}}
		},
		CatchUp: auditOf,
		// A correct service may refuse the key of an interrupted request for a long time.
		Canaries: func(p Params) gen.Generator {
			return gen.Map(func(op gen.Op) gen.Op {
				n, _ := strconv.Atoi(string(op.Value))
				op.Key, op.Value = p.accountOf(n), idempotent.Argument(fmt.Sprintf("k%d-canary%d", p.FirstKey+n/requestsPerAccount, n))
				return op
			}, gen.Count(idempotent.Submit, 0))
		},
	}.judged(func() checker.Checker { return idempotency.Check(idempotency.Options{}) }).steady(renewed)
}

// requestsPerAccount limits the requests of an account, so that reads stay small in a long run. An account
// may get the same number of canaries in addition.
const requestsPerAccount = 100

// accountOf returns the account of the request with the number n.
func (p Params) accountOf(n int) json.RawMessage { return p.nthKey(n / requestsPerAccount) }

// attemptOf returns an attempt of the request with the number n. Its idempotency key includes the
// account, so a run with new accounts has new keys.
func (p Params) attemptOf(n int) gen.Op {
	key := fmt.Sprintf("k%d-%d", p.FirstKey+n/requestsPerAccount, n)
	return gen.Op{F: idempotent.Submit, Key: p.accountOf(n), Value: idempotent.Argument(key)}
}

// requestNumber returns the number of the request with this idempotency key. ok is false for a canary.
func requestNumber(key string) (n int, ok bool) {
	_, number, _ := strings.Cut(key, "-")
	n, err := strconv.Atoi(number)
	return n, err == nil
}
