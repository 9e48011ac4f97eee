package testclient

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// A deafClient ignores its context. Do sends to the channel, and then waits until it is closed.
type deafClient chan struct{}

func (c deafClient) Do(context.Context, histories.Op) (any, error) {
	c <- struct{}{}
	<-c
	return nil, nil
}

func (deafClient) Close() error { return nil }

func TestCloseAbandonsAClientThatIgnoresItsContext(t *testing.T) {
	client := make(deafClient)
	defer close(client)
	s, err := Listen(func(context.Context, system.Endpoint) (system.Client, error) { return client, nil })
	if err != nil {
		t.Fatal(err)
	}
	s.patience = time.Millisecond
	conn, err := net.Dial("unix", s.listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprintln(conn, `{"node":"n1"} {"f":"read","node":"n1","timeout":1}`)
	<-client
	if err := s.Close(); !errors.Is(err, ErrStuck) || !strings.Contains(err.Error(), "read at n1") {
		t.Errorf("Close returns %v", err)
	}
}
