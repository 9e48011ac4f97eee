package postgres

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/system/clienttest"
)

// The tests with real servers are in package sqlclient.

func connect(ctx context.Context, e system.Endpoint) (system.Client, error) {
	d, err := New(database.Config{URL: dburl.New(dburl.Postgres, false).With("sslmode", "disable"), Getenv: func(string) string { return "" }})
	if err != nil {
		return nil, err
	}
	return d.Connect(ctx, e)
}

var write = histories.Op{F: "write", Key: []byte(`"k0"`), Value: []byte("7")}

func TestOutcomes(t *testing.T) {
	for workload, op := range map[string]histories.Op{
		"register":    write,
		"list-append": {F: "txn", Value: []byte(`[["append",1,7],["append",2,8]]`)},
		"bank":        {F: "transfer", Value: []byte(`{"amount":5,"from":0,"to":1}`)},
	} {
		t.Run(workload, func(t *testing.T) {
			t.Parallel()
			clienttest.Run(t, clienttest.Subject{
				Connect: connect, Workload: workload, Write: op,
				Serve: func(l net.Listener, script func() string) {
					for c, err := l.Accept(); err == nil; c, err = l.Accept() {
						go serve(c, script)
					}
				},
				Errors: map[string]histories.Type{
					"ERROR 25006 cannot execute INSERT in a read-only transaction":          histories.Fail,
					"ERROR 40001 could not serialize access due to read/write dependencies": histories.Fail,
					"FATAL 08P01 query_wait_timeout":                                        histories.Fail,
					"FATAL 08P01 query_timeout":                                             histories.Info,
					"FATAL 08P01 server conn crashed?":                                      histories.Info,
					"ERROR 40003 statement completion unknown":                              histories.Info,
					"ERROR 57014 canceling statement due to user request":                   histories.Info,
					"FATAL 57P01 terminating connection due to administrator command":       histories.Info,
				},
				Unknown: "ERROR XX999 an error of a later version",
			})
		})
	}
}

func TestSlowLoginOutlastsAnOperation(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	c, err := connect(t.Context(), system.Endpoint{Address: l.Addr().String(), Workload: "register"})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := c.Do(ended, write); !errors.As(err, new(system.NoEffect)) {
		t.Fatalf("an operation without a session returned %v: want no effect", err)
	}
	first, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	l.Close() // a second login would be refused
	go serve(first, func() string { return "" })
	if _, err := c.Do(t.Context(), write); err != nil {
		t.Errorf("the next operation did not use the first login: %v", err)
	}
}

// serve answers one session. script decides each commit; its message has a severity, a code and a text.
func serve(c net.Conn, script func() string) {
	defer c.Close()
	b, status := pgproto3.NewBackend(c, c), byte('I')
	for m, err := b.ReceiveStartupMessage(); err == nil; m, err = b.Receive() {
		var answer pgproto3.BackendMessage = &pgproto3.AuthenticationOk{}
		if query, ok := m.(*pgproto3.Query); ok {
			answer = &pgproto3.CommandComplete{}
			switch verb := strings.Fields(query.String)[0]; {
			case verb == "SHOW" && !strings.HasPrefix(query.String, atPrimary+"SHOW"):
			case verb == "SHOW":
				b.Send(&pgproto3.RowDescription{Fields: make([]pgproto3.FieldDescription, 1)})
				b.Send(answer) // of atPrimary
				b.Send(&pgproto3.RowDescription{Fields: make([]pgproto3.FieldDescription, 1)})
				b.Send(&pgproto3.DataRow{Values: [][]byte{[]byte("off")}})
			case verb == "BEGIN":
				status = 'T'
			case verb == "COMMIT" || status == 'I':
				if e := strings.SplitN(script(), " ", 3); len(e) == 3 {
					answer = &pgproto3.ErrorResponse{Severity: e[0], Code: e[1], Message: e[2]}
				}
				status = 'I'
			}
		}
		b.Send(answer)
		b.Send(&pgproto3.ReadyForQuery{TxStatus: status})
		b.Flush()
	}
}
