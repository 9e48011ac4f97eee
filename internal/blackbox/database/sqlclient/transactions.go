package sqlclient

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/system"
)

// This file has the operations whose isolation a run tests.

// transactional names their workloads.
var transactional = []string{"list-append", "rw-register", "long-fork", "append", "bank"}

// level returns the isolation level of the workloads of transactions.
func (c *client) level() dburl.Level { return cmp.Or(c.Config.URL.Isolation(), dburl.DefaultLevel) }

// steps performs each micro-operation of op by one statement, and returns them with the results of the reads.
func (c *client) steps(ctx context.Context, op histories.Op) (any, error) {
	steps, err := argument[[][3]json.RawMessage](op)
	if err != nil {
		return nil, err
	}
	read := c.read
	if strings.HasSuffix(c.workload, "append") {
		read = c.readList
	}
	return steps, c.transact(ctx, c.level(), func() error {
		for i, step := range steps {
			k, err := number(step[1])
			switch kind, value := string(step[0]), step[2]; {
			case err != nil:
			case kind == `"r"`:
				steps[i][2], err = read(ctx, k)
			case kind == `"w"`:
				err = c.put(ctx, k, 0, value)
			case kind == `"append"`:
				err = c.exec(ctx, c.upsert(k, 0, value, fmt.Sprintf("CONCAT(%s.v, ',%s')", c.Table, value)))
			default:
				err = fmt.Errorf("%w: the built-in client of SQL has no micro-operation %s: want r, w or append", system.ErrBroken, kind)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// transfer reads the two balances of op, and writes the new ones. It relies on isolation alone,
// and takes no lock before it writes.
func (c *client) transfer(ctx context.Context, op histories.Op) error {
	t, err := argument[struct{ From, To, Amount int64 }](op)
	if err != nil {
		return err
	}
	return c.transact(ctx, c.level(), func() error {
		for _, change := range []struct{ account, amount int64 }{{t.From, -t.Amount}, {t.To, t.Amount}} {
			value, err := c.read(ctx, change.account)
			var balance int64
			if value != nil {
				balance, err = strconv.ParseInt(string(value), 10, 64)
			}
			if err == nil {
				err = c.put(ctx, change.account, 0, histories.Encode(balance+change.amount))
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// balances reads each account of op by a statement of its own. An account without a row has 0.
func (c *client) balances(ctx context.Context, op histories.Op) (any, error) {
	accounts, err := argument[[]int64](op)
	if err != nil {
		return nil, err
	}
	balances := map[int64]json.RawMessage{}
	return balances, c.transact(ctx, c.level(), func() (err error) {
		for _, account := range accounts {
			if balances[account], err = c.read(ctx, account); err != nil {
				return err
			}
			if balances[account] == nil {
				balances[account] = json.RawMessage("0")
			}
		}
		return nil
	})
}
