// Command rabbitmq is a client program for RabbitMQ. It serves the workload queue. Its argument is
// the type of the queues: classic, which the cluster's policy mirrors, or quorum.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
)

type request struct {
	F, Key, Address string
	Value           json.RawMessage
	Timeout         float64
	FirstKey        int `json:"first-key"`
}

type answer map[string]any

// A client has one connection with one channel, or none after an error.
type client struct {
	socket   net.Conn
	channel  *amqp.Channel
	returned chan amqp.Return
}

func main() {
	if len(os.Args) != 2 || os.Args[1] != "classic" && os.Args[1] != "quorum" {
		log.Fatal("want one argument: classic or quorum")
	}
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var c client
	for {
		var r request
		if err := in.Decode(&r); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		if r.F == "hello" {
			out.Encode(answer{"setup": true})
		} else {
			out.Encode(c.serve(r))
		}
	}
}

func (c *client) serve(r request) answer {
	timeout := time.Duration(r.Timeout * float64(time.Second))
	deadline := time.Now().Add(timeout)
	fresh := c.socket == nil
	var err error
	if fresh {
		if c.socket, err = net.DialTimeout("tcp", r.Address, timeout); err != nil {
			return answer{"type": "fail", "error": err.Error()}
		}
	}
	// The library's calls have no timeout, but they return when the socket closes.
	socket := c.socket
	defer time.AfterFunc(time.Until(deadline), func() { socket.Close() }).Stop()
	if fresh {
		if err = c.open(); err != nil {
			return c.abandon("fail", err)
		}
	}
	switch r.F {
	case "setup":
		for key := r.FirstKey; key < r.FirstKey+2 && err == nil; key++ {
			_, err = c.channel.QueueDeclare(fmt.Sprint("k", key), true, false, false, false, amqp.Table{"x-queue-type": os.Args[1]})
		}
	case "enqueue":
		err = c.enqueue(r.Key, r.Value)
	case "dequeue":
		message, found, err := c.channel.Get(r.Key, false)
		if err != nil { // nothing was acknowledged, so the broker delivers the element again
			return c.abandon("fail", err)
		}
		if found {
			message.Ack(false) // the client has the element, even if this fails
		}
		return answer{"type": "ok", "value": json.RawMessage(message.Body)}
	default:
		log.Fatalf("no operation %s: use the workload queue", r.F)
	}
	if err != nil {
		return c.abandon("info", err)
	}
	return answer{"type": "ok"}
}

// open logs in, and opens a channel with publisher confirms.
func (c *client) open() error {
	connection, err := amqp.Open(c.socket, amqp.Config{Vhost: "/", SASL: []amqp.Authentication{&amqp.PlainAuth{Username: "guest", Password: "guest"}}})
	if err != nil {
		return err
	}
	if c.channel, err = connection.Channel(); err != nil {
		return err
	}
	c.returned = c.channel.NotifyReturn(make(chan amqp.Return, 1))
	return c.channel.Confirm(false)
}

// enqueue publishes a persistent message, and waits for its confirmation. The broker also confirms
// a message that reached no queue, but returns it first if it is mandatory.
func (c *client) enqueue(queue string, element []byte) error {
	const mandatory, immediate = true, false
	confirmation, err := c.channel.PublishWithDeferredConfirm("", queue, mandatory, immediate, amqp.Publishing{DeliveryMode: amqp.Persistent, Body: element})
	if err == nil && (!confirmation.Wait() || len(c.returned) > 0) {
		return errors.New("not confirmed")
	}
	return err
}

// abandon closes the connection, and returns an answer of the given type.
func (c *client) abandon(outcome string, err error) answer {
	c.socket.Close()
	c.socket = nil
	return answer{"type": outcome, "error": err.Error()}
}
