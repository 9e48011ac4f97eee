package redis

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"slices"
	"time"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/torture-harness/torture/internal/blackbox/database"
)

// A link is a connection to a server or a Sentinel. Its library never retries.
type link struct {
	redigo.Conn
	address string
	name    string // the one that a certificate must have
	opened  time.Time
	identity
	// askRole is the command to which the server has told its identity. It is nil for a proxy that knows none.
	askRole command
	// admitted means that the server was the primary when the client last heard from it.
	admitted bool
}

// A command has a name and arguments.
type command []any

// An identity is what a server says about itself. Each field may be "".
type identity struct{ product, version, mode, role string }

func (i identity) isReplica() bool { return i.role == "replica" || i.role == "slave" }

// identityIn returns the identity in a reply to HELLO or ROLE.
func identityIn(reply any) identity {
	if fields := fieldsOf(reply); fields["server"] != "" {
		return identity{fields["server"], fields["version"], fields["mode"], fields["role"]}
	}
	if list, _ := reply.([]any); len(list) > 0 {
		return identity{role: text(list[0])}
	}
	return identity{}
}

// fieldsOf returns the texts in a reply that lists names and values in turn.
func fieldsOf(reply any) map[string]string {
	list, _ := reply.([]any)
	fields := map[string]string{}
	for i := 1; i < len(list); i += 2 {
		fields[text(list[i-1])] = text(list[i])
	}
	return fields
}

// text returns a reply that is a string, and otherwise "".
func text(reply any) string {
	s, _ := redigo.String(reply, nil)
	return s
}

// dial returns a link that has sent no command. name is the one that a certificate must have.
func (d *driver) dial(ctx context.Context, address, name string) (*link, error) {
	conn, err := d.Guard.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	if d.tls != nil {
		config := d.tls.Clone()
		config.ServerName = cmp.Or(d.params["sni"], name)
		secure := tls.Client(conn, config)
		if err := secure.HandshakeContext(ctx); err != nil {
			conn.Close()
			return nil, err
		}
		conn = secure
	}
	return &link{Conn: redigo.NewConn(conn, 0, 0), address: address, name: name, opened: time.Now()}, nil
}

// exchange sends the commands together, and returns their replies, among which may be errors. If ctx
// ends first, it closes the link.
func (l *link) exchange(ctx context.Context, commands ...command) ([]any, error) {
	stop := context.AfterFunc(ctx, func() { l.Close() })
	for _, c := range commands {
		_ = l.Send(c[0].(string), c[1:]...) // Do repeats the error
	}
	replies, err := redigo.Values(l.Do(""))
	if !stop() {
		l.Close() // at once, so that the next operation does not begin on this link
	}
	if err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	return replies, nil
}

// call returns the reply to one command, or the server's error.
func (l *link) call(ctx context.Context, c ...any) (any, error) {
	replies, err := l.exchange(ctx, c)
	if err != nil {
		return nil, err
	}
	return replies[0], firstError(replies)
}

// errLogin shows how to name a user alone, since a lone word before the @ is the password, as in redis-cli.
var errLogin = database.Misconfiguredf("the server refuses the user or the password. Write redis://USER:PASSWORD@HOST or redis://PASSWORD@HOST, or set REDISCLI_AUTH and write redis://USER:@HOST. Users need Redis 6")

// logIn sends AUTH unless the login is empty. Like redis-cli, it goes on if the server needs no password.
func (l *link) logIn(ctx context.Context, as login) (err error) {
	switch {
	case as.user != "" && as.user != "default":
		_, err = l.call(ctx, "AUTH", as.user, as.password)
	case as.password != "":
		_, err = l.call(ctx, "AUTH", as.password)
	}
	switch {
	case says(err, needsNoPassword), says(err, unknownCommand): // the second error would quote the password
		return nil
	case says(err, wrongLogin):
		return errLogin
	}
	return err
}

// identify asks the server who it is. Each user may send HELLO. Redis 5 knows only ROLE, and has no users.
func (l *link) identify(ctx context.Context) error {
	for _, ask := range []command{{"HELLO", 2}, {"ROLE"}} {
		reply, err := l.call(ctx, ask...)
		switch {
		case says(err, unknownCommand):
			continue
		case err != nil:
			return err
		}
		if l.identity, l.askRole = identityIn(reply), ask; l.mode != "" {
			return nil
		}
		switch _, err = l.call(ctx, "CLUSTER", "KEYSLOT", "k"); {
		case l.role == "sentinel":
			l.mode = "sentinel"
		case err == nil:
			l.mode = "cluster"
		case !slices.Contains([]string{"ERR", "NOPERM"}, code(err)):
			return err
		}
		return nil
	}
	return nil
}

// refresh asks the server for its role again.
func (l *link) refresh(ctx context.Context) error {
	if l.askRole == nil {
		_, err := l.call(ctx, "PING")
		return err
	}
	reply, err := l.call(ctx, l.askRole...)
	l.role = identityIn(reply).role
	return err
}

// run sends r once, and returns a reply for each of its commands. asking precedes them with ASKING.
//
// If guarded is set, a transaction also asks for the server's role, and so updates l.role atomically with r.
// A cluster needs no such guard, since its replicas redirect.
func (l *link) run(ctx context.Context, r request, asking, guarded bool) ([]any, error) {
	var before, after []command
	if r.wait != nil {
		before = append(before, r.wait)
	}
	if asking {
		before = append(before, command{"ASKING"})
	}
	guarded = guarded && l.askRole != nil && l.mode != "cluster"
	if guarded {
		after = append(after, l.askRole)
	}
	atomic := guarded || len(r.commands) > 1
	if atomic {
		before, after = append(before, command{"MULTI"}), append(after, command{"EXEC"})
	}
	all, err := l.exchange(ctx, slices.Concat(before, r.commands, after)...)
	if err != nil {
		return nil, err
	}
	replies, last := all[len(before):][:len(r.commands)], all[len(all)-1]
	if !slices.ContainsFunc(replies, func(reply any) bool { return !isRefusal(reply) }) {
		return nil, refused(replies[0].(error))
	}
	if !atomic {
		return replies, firstError(replies)
	}
	if err := firstError(all[len(before)-1:]); err != nil {
		if all[len(before)-1] == "OK" && isRefusal(last) { // without MULTI, each command has run by itself
			return nil, refused(err)
		}
		return nil, err
	}
	if replies, _ = last.([]any); len(replies) != len(r.commands)+len(after)-1 {
		return nil, errors.New("EXEC has answered another number of commands")
	}
	if guarded {
		l.role = identityIn(replies[len(r.commands)]).role
	}
	if len(r.commands) == 1 && isRefusal(replies[0]) {
		return nil, refused(replies[0].(error))
	}
	return replies[:len(r.commands)], firstError(replies)
}
