package sqlclient

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// The values of k that no key of a workload has.
const noKey, trialKey = -1, -2

// perform sends the statements of op. Values are part of their texts, so that each takes one round trip with any proxy.
func (c *client) perform(ctx context.Context, op histories.Op) (result any, err error) {
	k := int64(noKey)
	if len(op.Key) > 0 && string(op.Key) != "null" {
		k, err = number(op.Key)
	}
	if err != nil || bytes.ContainsAny(op.Value, `'\`) {
		return nil, fmt.Errorf("%w: %s has the key %s and the value %.50s: want a key such as k7, and a value that needs no escapes", system.ErrBroken, op.F, op.Key, op.Value)
	}
	isSet := strings.HasSuffix(c.workload, "set")
	result = op.Value
	var body func() error
	switch {
	case op.F == "txn":
		return c.steps(ctx, op)
	case op.F == "transfer":
		return result, c.transfer(ctx, op)
	case op.F == "read" && c.workload == "bank":
		return c.balances(ctx, op)
	case op.F == "dequeue":
		return c.dequeue(ctx, k)
	case op.F == "generate":
		return c.generate(ctx, k)
	case op.F == "read" && isSet:
		body = func() error {
			r, err := c.query(ctx, "e", k)
			result = json.RawMessage("[" + r.String() + "]")
			return err
		}
	case op.F == "read":
		body = func() (err error) { result, err = c.read(ctx, k); return err }
	case op.F == "write":
		body = func() error { return c.put(ctx, k, 0, op.Value) }
	case op.F == "delete":
		body = func() error { _, err := c.delete(ctx, k, 0); return err }
	case op.F == "cas":
		body = func() error { return c.swap(ctx, k, op) }
	case op.F == "add" && !isSet:
		body = func() error { return c.exec(ctx, c.addition(k, op.Value)) }
	case op.F == "add" || op.F == "enqueue":
		e, err := number(op.Value)
		if err != nil {
			return nil, err
		}
		body = func() error { return c.put(ctx, k, e, op.Value) }
	default:
		return nil, fmt.Errorf("%w: the built-in client of SQL has no operation %q", system.ErrBroken, op.F)
	}
	err = c.single(ctx, body)
	return result, err
}

// number returns the number of a key such as "k7" or 7, or of a value such as 7 or "7:4096:kq3v".
func number(text []byte) (int64, error) {
	digits, _, _ := bytes.Cut(bytes.Trim(text, `"k`), []byte(":"))
	n, err := strconv.ParseInt(string(digits), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%w: %.50s is no key or element: want an integer", system.ErrBroken, text)
	}
	return n, nil
}

// argument returns the value of op.
func argument[T any](op histories.Op) (T, error) {
	value, err := histories.Decode[T](op)
	if err != nil {
		err = fmt.Errorf("%w: %w", system.ErrBroken, err)
	}
	return value, err
}

// stored returns a text of the column v as JSON. A text that no client can have written becomes a string, for the checker to report.
func stored(text []byte) json.RawMessage {
	if json.Valid(text) && (text[0] == '"' || len(bytes.Trim(text, "-0123456789")) == 0) {
		return text
	}
	return histories.Encode(string(text))
}

// query returns a column of all rows of a key. The guard is part of the statement, so no change of the role can come between them.
func (c *client) query(ctx context.Context, column string, k int64) (r Rows, err error) {
	sql := fmt.Sprintf("SELECT %s FROM %s WHERE k = %d", column, c.Table, k)
	if column == "v" {
		sql += " AND e = 0" // InnoDB would otherwise lock the gap after the row
	}
	if !c.anywhere() {
		if sql = c.AtPrimary + sql; c.reads {
			sql += " UNION ALL " + c.session.Guard()
		}
	}
	if err = c.session.Query(ctx, sql, &r); err == nil && r.null {
		err = system.NotLeader
	}
	return r, err
}

// read returns the value of a register, or nil if it has no row.
func (c *client) read(ctx context.Context, k int64) (json.RawMessage, error) {
	r, err := c.query(ctx, "v", k)
	if err != nil || r.count == 0 {
		return nil, err
	}
	return stored(r.joined), nil
}

// readList returns the elements of a list, or nil if it has no row.
func (c *client) readList(ctx context.Context, k int64) (json.RawMessage, error) {
	r, err := c.query(ctx, "v", k)
	if err != nil || r.count == 0 {
		return nil, err
	}
	list := []byte{'['}
	for element := range bytes.SplitSeq(r.joined, []byte(",")) {
		list = append(append(list, stored(element)...), ',')
	}
	return append(list[:len(list)-1], ']'), nil
}

func (c *client) exec(ctx context.Context, sql string) error {
	_, err := c.session.Exec(ctx, sql)
	return err
}

// upsert returns a statement that inserts a row with value. If the row exists, its v becomes the expression update.
func (c *client) upsert(k, e int64, value []byte, update string) string {
	return fmt.Sprintf("INSERT INTO %s VALUES (%d, %d, '%s') %s %s", c.Table, k, e, value, c.Upsert, update)
}

func (c *client) put(ctx context.Context, k, e int64, value []byte) error {
	return c.exec(ctx, c.upsert(k, e, value, "'"+string(value)+"'"))
}

// addition returns a statement that adds an amount to a counter.
func (c *client) addition(k int64, amount []byte) string {
	return c.upsert(k, 0, amount, fmt.Sprintf("CONCAT((CAST(%s.v AS %s) + %s)%s)", c.Table, c.Integer, amount, c.AsText))
}

func (c *client) delete(ctx context.Context, k, e int64) (matched int64, err error) {
	return c.session.Exec(ctx, fmt.Sprintf("DELETE FROM %s WHERE k = %d AND e = %d", c.Table, k, e))
}

// swap performs a compare-and-set.
func (c *client) swap(ctx context.Context, k int64, op histories.Op) error {
	pair, err := argument[[2]json.RawMessage](op)
	if err != nil {
		return err
	}
	matched, err := c.session.Exec(ctx, fmt.Sprintf("UPDATE %s SET v = '%s' WHERE k = %d AND e = 0 AND v = '%s'", c.Table, pair[1], k, pair[0]))
	if err == nil && matched == 0 {
		return system.Mismatch
	}
	return err
}

// generate increments a counter, and returns its total. A sequence would not do, since a crash may repeat its numbers.
func (c *client) generate(ctx context.Context, k int64) (id json.RawMessage, err error) {
	increment := c.addition(k, []byte("1"))
	if c.Returning {
		var r Rows
		err = c.single(ctx, func() error { return c.session.Query(ctx, increment+" RETURNING v", &r) })
		return stored(r.joined), err
	}
	err = c.transact(ctx, "", func() (err error) {
		if err = c.exec(ctx, increment); err == nil {
			id, err = c.read(ctx, k)
		}
		return err
	})
	return id, err
}

// errOvertaken ends a dequeue's transaction whose element another client has taken.
var errOvertaken = errors.New("another client has taken the element")

// dequeue removes the least element, which is the one whose enqueue began first. It returns the element even if
// the outcome of the commit is unknown. Its query takes no lock: one that waits for a lock may miss later elements, and report an empty queue.
func (c *client) dequeue(ctx context.Context, k int64) (element json.RawMessage, err error) {
	first := fmt.Sprintf("%sSELECT CONCAT(e%s, ' ', v) FROM %s WHERE k = %d ORDER BY e LIMIT 1", c.AtPrimary, c.AsText, c.Table, k)
	for err = errOvertaken; errors.Is(err, errOvertaken); {
		element = nil
		err = c.transact(ctx, "", func() error {
			var r Rows
			if err := c.session.Query(ctx, first, &r); err != nil {
				return err
			}
			if r.count == 0 { // no write will show whether this is a replica
				return c.sessionMustLead(ctx)
			}
			digits, value, _ := bytes.Cut(r.joined, []byte(" "))
			e, _ := number(digits) // of a BIGINT
			element = stored(value)
			if matched, err := c.delete(ctx, k, e); matched == 0 {
				return cmp.Or(err, errOvertaken)
			}
			return nil
		})
	}
	if element != nil && !errors.As(outcome(err), new(system.NoEffect)) {
		return element, nil
	}
	return nil, err
}
