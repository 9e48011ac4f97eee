package sqlclient

import (
	"context"
	"fmt"
	"time"
)

// loginPatience limits a login. It may outlast several operations.
const loginPatience = 10 * time.Second

// A link has the session of a client, and opens a new one when that has ended.
type link struct {
	login   Login
	session Session   // nil: not connected
	opened  time.Time // of session
	pending *attempt  // nil: no login is in progress
}

// An attempt is a login in progress. PostgreSQL forks a process for each, which is slow on a busy
// machine. If operations abandoned their logins, the server would do nothing but begin new ones.
type attempt struct {
	cancel  context.CancelFunc
	done    chan struct{} // closed when session and err are set
	session Session
	err     error
}

// open returns when l has a session. If ctx ends first, the next call waits for the same login.
func (l *link) open(ctx context.Context) error {
	if l.session != nil && !l.session.Broken() {
		return nil
	}
	if l.pending == nil {
		l.Close()
		limited, cancel := context.WithTimeout(context.Background(), loginPatience)
		a := &attempt{cancel: cancel, done: make(chan struct{})}
		go func() {
			defer close(a.done)
			defer cancel()
			a.session, a.err = l.login(limited)
		}()
		l.pending = a
	}
	select {
	case <-ctx.Done():
		return fmt.Errorf("login: %w", ctx.Err())
	case <-l.pending.done:
	}
	err := l.pending.err
	l.session, l.opened, l.pending = l.pending.session, time.Now(), nil
	return err
}

// rest waits briefly after a failed login. PostgreSQL forks a process even to refuse one,
// so eager clients would delay its recovery.
func rest(ctx context.Context) {
	select {
	case <-ctx.Done():
	case <-time.After(250 * time.Millisecond):
	}
}

// Close ends the session, or the login.
func (l *link) Close() error {
	if a := l.pending; a != nil {
		a.cancel()
		<-a.done
		l.session, l.pending = a.session, nil
	}
	if l.session != nil {
		l.session.Close()
		l.session = nil
	}
	return nil
}
