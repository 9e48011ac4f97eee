package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"
)

const (
	stream    = "orders"
	group     = "shipping"
	consumer  = "worker"
	batchSize = 200
	// redeliverAfter is how many milliseconds a message may go unacknowledged.
	redeliverAfter = 2000
)

// message is one delivery of an order.
type message struct {
	id    string
	order order
}

// broker is a Redis stream with one consumer group.
type broker struct{ *pool[redis.Conn] }

// newBroker returns a broker that connects on demand.
func newBroker() broker {
	return broker{&pool[redis.Conn]{
		slots: make(chan struct{}, 1),
		open:  openBroker,
		close: func(c redis.Conn) { c.Close() },
	}}
}

// openBroker connects and makes sure that the stream and its group exist.
func openBroker(ctx context.Context) (redis.Conn, error) {
	c, err := redis.DialContext(ctx, "tcp", env("BROKER", "broker:6379"), redis.DialContextFunc(dial),
		redis.DialReadTimeout(1500*time.Millisecond), redis.DialWriteTimeout(time.Second))
	if err != nil {
		return nil, err
	}
	_, err = c.Do("XGROUP", "CREATE", stream, group, "0", "MKSTREAM")
	if err != nil && !strings.HasPrefix(err.Error(), "BUSYGROUP") {
		c.Close()
		return nil, err
	}
	return c, nil
}

// pipeline sends commands together and fails unless all of them succeed.
func (b broker) pipeline(ctx context.Context, commands ...[]any) error {
	return b.use(ctx, func(c redis.Conn) error {
		for _, cmd := range commands {
			if err := c.Send(cmd[0].(string), cmd[1:]...); err != nil {
				return err
			}
		}
		err := c.Flush()
		for i := 0; i < len(commands) && err == nil; i++ {
			_, err = c.Receive()
		}
		return err
	})
}

// publish adds one message for each order.
func (b broker) publish(ctx context.Context, orders []order) error {
	var commands [][]any
	for _, o := range orders {
		commands = append(commands, []any{"XADD", stream, "*", "id", o.ID, "customer", o.Customer, "key", o.Key})
	}
	return b.pipeline(ctx, commands...)
}

// ack acknowledges messages and removes them from the stream.
func (b broker) ack(ctx context.Context, messages []message) error {
	ack, del := []any{"XACK", stream, group}, []any{"XDEL", stream}
	for _, m := range messages {
		ack, del = append(ack, m.id), append(del, m.id)
	}
	return b.pipeline(ctx, ack, del)
}

// receive returns overdue messages, or else waits briefly for new ones.
func (b broker) receive(ctx context.Context) (messages []message, err error) {
	err = b.use(ctx, func(c redis.Conn) error {
		reply, err := c.Do("XAUTOCLAIM", stream, group, consumer, redeliverAfter, "0", "COUNT", batchSize)
		if messages, err = parseMessages(reply, err); err != nil || len(messages) > 0 {
			return err
		}
		streams, err := redis.Values(c.Do("XREADGROUP", "GROUP", group, consumer,
			"COUNT", batchSize, "BLOCK", 250, "STREAMS", stream, ">"))
		if err == nil {
			messages, err = parseMessages(streams[0], nil)
		} else if err == redis.ErrNil {
			return nil
		}
		return err
	})
	return messages, err
}

// parseMessages decodes a reply whose second element lists stream entries.
func parseMessages(reply any, err error) ([]message, error) {
	parts, err := redis.Values(reply, err)
	if err != nil {
		return nil, err
	}
	var entries []any
	if _, err := redis.Scan(parts, nil, &entries); err != nil {
		return nil, err
	}
	messages := make([]message, len(entries))
	for i, entry := range entries {
		var fields []string
		pair, _ := entry.([]any)
		if _, err := redis.Scan(pair, &messages[i].id, &fields); err != nil || len(fields) != 6 {
			return nil, fmt.Errorf("malformed stream entry %s", entry)
		}
		messages[i].order = order{ID: fields[1], Customer: fields[3], Key: fields[5]}
	}
	return messages, nil
}
