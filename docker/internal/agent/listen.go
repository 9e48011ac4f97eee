//go:build linux

package agent

import (
	"fmt"
	"io"
	"net"
	"sync"
	"time"
)

// A listener answers connections to the node's port before the node runs. The zero
// listener is closed.
type listener struct {
	mu   sync.Mutex
	port net.Listener
}

// set closes l, and opens it again with the port and the answer in r. If r.Word is "", l
// stays closed.
func (l *listener) set(r Listen) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.port != nil {
		_ = l.port.Close()
		l.port = nil
	}
	if r.Word == "" {
		return nil
	}
	port, err := net.Listen("tcp", fmt.Sprintf(":%d", r.Port))
	if err != nil {
		return err
	}
	l.port = port
	go func() {
		for {
			caller, err := port.Accept()
			if err != nil {
				return
			}
			_ = caller.SetDeadline(time.Now().Add(time.Second))
			_, _ = io.WriteString(caller, r.Word) // if this fails, the caller tries again
			_ = caller.Close()
		}
	}()
	return nil
}
