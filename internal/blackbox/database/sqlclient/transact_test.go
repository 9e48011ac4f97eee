package sqlclient

import (
	"context"
	"errors"
	"net"
	"testing"

	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/system"
)

// A fragile session is that of a privileged user at a primary. A real server cannot end a session at a chosen statement.
type fragile struct {
	Session
	broken bool
}

func (s *fragile) Begin(context.Context, dburl.Level) error    { return s.err() }
func (s *fragile) Exec(context.Context, string) (int64, error) { return 0, s.err() }
func (s *fragile) Leads(context.Context) (bool, error)         { return !s.broken, s.err() }
func (s *fragile) Privileged() bool                            { return true }
func (s *fragile) Broken() bool                                { return s.broken }
func (s *fragile) Close()                                      { s.broken = true }

func (s *fragile) err() error {
	if s.broken {
		return net.ErrClosed
	}
	return nil
}

func TestTransactionFailsIfItsSessionEndsAfterTheLastStatement(t *testing.T) {
	c := client{link: link{session: &fragile{}, login: func(context.Context) (Session, error) { return &fragile{}, nil }}}
	err := c.transact(t.Context(), "", func() error {
		c.session.Close()
		return nil
	})
	if !errors.As(outcome(err), new(system.NoEffect)) {
		t.Errorf("got %v, want an error that says that nothing took effect", err)
	}
}
