package redis

import (
	"context"
	"errors"
	"io"
	"net"
	"regexp"
	"strings"
	"syscall"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/torture-harness/torture/system"
)

// refusals has the codes of the errors that a server gives in place of executing a command, with their names in
// the history. They come from processCommand in server.c, except that EXECABORT also comes from execCommand in
// multi.c. A script gets such a code only before its first write (scriptVerifyWriteCommandAllow and
// scriptVerifyOOM in script.c). Before Redis 7, each error of a script has the code ERR.
var refusals = map[string]system.NoEffect{
	"READONLY":    system.NotLeader,
	"MASTERDOWN":  "replica-disconnected",
	"LOADING":     "loading",
	"BUSY":        "busy",
	"OOM":         "out-of-memory",
	"MISCONF":     "cannot-persist",
	"NOREPLICAS":  "too-few-replicas",
	"NOAUTH":      "not-logged-in",
	"NOPERM":      "no-permission",
	"EXECABORT":   "aborted-by-server",
	"CLUSTERDOWN": "cluster-down",
	"TRYAGAIN":    "slot-migrating",
	"MOVED":       "redirected",
	"ASK":         "redirected",
}

// These patterns match errors of servers and proxies that have no code of their own.
var (
	needsNoPassword = regexp.MustCompile(`without any password configured|no password is set`)
	wrongLogin      = regexp.MustCompile(`^WRONGPASS|invalid password|wrong number of arguments`)
	unknownCommand  = regexp.MustCompile(`(?i)(unknown|unsupported) (redis )?command|command is not supported`)
	lacksRight      = regexp.MustCompile(`^NOPERM|user executing the script|ACL failure`)
	tooManyClients  = regexp.MustCompile(`^ERR max number of clients`)
	unknownDatabase = regexp.MustCompile(`DB index|SELECT is not allowed`)
)

// says reports whether err wraps an error of a server that matches the pattern.
func says(err error, pattern *regexp.Regexp) bool {
	reply, ok := errors.AsType[redigo.Error](err)
	return ok && pattern.MatchString(string(reply))
}

// code returns the first word of the server's error that err wraps, or "".
func code(err error) string {
	reply, _ := errors.AsType[redigo.Error](err)
	word, _, _ := strings.Cut(string(reply), " ")
	return word
}

// isRefusal reports whether a reply says that its command was not executed.
func isRefusal(reply any) bool {
	err, ok := reply.(redigo.Error)
	return ok && refusals[code(err)] != ""
}

// firstError returns the first reply that is an error, or nil.
func firstError(replies []any) error {
	for _, reply := range replies {
		if err, ok := reply.(redigo.Error); ok {
			return err
		}
	}
	return nil
}

// named is an error with a short name for the history.
type named struct {
	error
	name error
}

func (e named) Unwrap() []error { return []error{e.name, e.error} }

// refused returns err as the error of an operation that had no effect.
func refused(err error) error {
	if hadNoEffect(err) {
		return err
	}
	if name := refusals[code(err)]; name != "" {
		return named{err, name}
	}
	return named{err, system.NoEffect(brief(err).Error())}
}

func hadNoEffect(err error) bool {
	_, ok := errors.AsType[system.NoEffect](err)
	return ok
}

var errClosed = errors.New("connection closed")

// brief returns an error of the network without its addresses, since results group operations by their errors.
func brief(err error) error {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return errors.New("timeout")
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errClosed
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Err
	}
	return err
}
