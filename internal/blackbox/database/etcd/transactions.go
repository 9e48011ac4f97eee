package etcd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

const (
	// listPrefix begins each key of a transaction. The value of a list has the elements, with commas between them.
	listPrefix    = "list/"
	accountPrefix = "account/"

	errNotNumber system.NoEffect = "not-a-number"
)

// values has the values of keys. A missing key has no entry.
type values map[string]string

// A step is a micro-operation of a transaction: its kind, its key, and its argument or result.
type step [3]json.RawMessage

// transact performs a transaction on lists or registers, and returns its steps with their results.
func (c *Client) transact(ctx context.Context, op histories.Op) (any, error) {
	steps, err := argument[[]step](op)
	if err != nil {
		return nil, err
	}
	keys := make([]string, len(steps))
	for i, s := range steps {
		keys[i] = listPrefix + string(s[1])
	}
	hasLists := c.workload == "list-append" || c.workload == "append"
	return steps, c.update(ctx, keys, func(state values) (values, error) {
		written := values{}
		for i, s := range steps {
			switch kind, key := string(s[0]), keys[i]; {
			case kind == `"r"` && hasLists:
				steps[i][2] = histories.Encode(stored([]byte("[" + state[key] + "]")))
			case kind == `"r"`:
				steps[i][2] = histories.Encode(stored([]byte(cmp.Or(state[key], "null"))))
			case kind == `"append"` && state[key] != "":
				state[key] += "," + string(s[2])
				written[key] = state[key]
			default:
				state[key], written[key] = string(s[2]), string(s[2])
			}
		}
		return written, nil
	})
}

func (c *Client) addToCounter(ctx context.Context, key string, op histories.Op) error {
	amount, err := argument[int64](op)
	if err != nil {
		return err
	}
	return c.increase(ctx, map[string]int64{key: amount})
}

func (c *Client) transfer(ctx context.Context, op histories.Op) error {
	t, err := argument[struct {
		Amount   int64
		From, To json.Number
	}](op)
	if err != nil {
		return err
	}
	amounts := map[string]int64{accountPrefix + string(t.From): -t.Amount}
	amounts[accountPrefix+string(t.To)] += t.Amount
	return c.increase(ctx, amounts)
}

// increase atomically adds an amount to each key. A missing key counts as 0.
func (c *Client) increase(ctx context.Context, amounts map[string]int64) error {
	return c.update(ctx, slices.Sorted(maps.Keys(amounts)), func(state values) (values, error) {
		for key, amount := range amounts {
			n, err := strconv.ParseInt(cmp.Or(state[key], "0"), 10, 64)
			if err != nil {
				return nil, errNotNumber
			}
			state[key] = strconv.FormatInt(n+amount, 10)
		}
		return state, nil
	})
}

// balances returns those accounts of op that exist. It reads a range, since a transaction has at most 128 reads by default.
func (c *Client) balances(ctx context.Context, op histories.Op) (any, error) {
	accounts, err := argument[[]json.Number](op)
	if err != nil {
		return nil, err
	}
	r, err := c.Etcd.Get(ctx, accountPrefix, c.reading(clientv3.WithPrefix())...)
	if err != nil {
		return nil, err
	}
	balances := map[json.Number]any{}
	for _, kv := range r.Kvs {
		if account := json.Number(kv.Key[len(accountPrefix):]); slices.Contains(accounts, account) {
			balances[account] = stored(kv.Value)
		}
	}
	return balances, nil
}

// update performs an optimistic transaction, since etcd cannot compute a value. It reads the keys at one revision, and
// passes them to change. It writes the result on the condition that none of the keys has changed since, and
// otherwise returns system.Mismatch.
//
// An attempt that has lost this race has had no effect. With c.retries, update begins again during the first
// third of its time. The remainder lets the last attempt end with a known outcome.
func (c *Client) update(ctx context.Context, keys []string, change func(state values) (written values, err error)) error {
	deadline, _ := ctx.Deadline()
	giveUp := time.Now().Add(time.Until(deadline) / 3)
	for {
		state, unchanged, err := c.snapshot(ctx, keys)
		if err != nil {
			return withoutEffect(err)
		}
		written, err := change(state)
		if err != nil || len(written) == 0 {
			return err
		}
		var puts []clientv3.Op
		for _, key := range slices.Sorted(maps.Keys(written)) {
			puts = append(puts, clientv3.OpPut(key, written[key]))
		}
		_, err = c.commit(ctx, system.Mismatch, unchanged, puts...)
		if !errors.Is(err, system.Mismatch) || !c.retries || time.Now().After(giveUp) {
			return err
		}
	}
}

// snapshot returns the values of the keys at one revision, and the conditions that they are still the same.
func (c *Client) snapshot(ctx context.Context, keys []string) (state values, unchanged []clientv3.Cmp, err error) {
	var gets []clientv3.Op
	for _, key := range keys {
		gets = append(gets, clientv3.OpGet(key, c.reading()...))
	}
	r, err := c.Etcd.Txn(ctx).Then(gets...).Commit()
	if err != nil {
		return nil, nil, err
	}
	state = values{}
	for i, response := range r.Responses {
		key, revision := keys[i], int64(0) // that of a missing key
		for _, kv := range response.GetResponseRange().GetKvs() {
			state[key], revision = string(kv.Value), kv.ModRevision
		}
		unchanged = append(unchanged, clientv3.Compare(clientv3.ModRevision(key), "=", revision))
	}
	return state, unchanged, nil
}

// withoutEffect returns the error of an operation that has ended before its change was sent.
func withoutEffect(err error) error { return system.NoEffect(err.Error()) }
