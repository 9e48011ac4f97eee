package redis

import (
	"fmt"
	"net"
	"testing"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/system/clienttest"
)

func TestClient(t *testing.T) {
	clienttest.Run(t, clienttest.Subject{
		Connect: connect, Workload: "register", Flags: Target.Defaults(),
		Write: histories.Op{F: "write", Key: []byte(`"k0"`), Value: []byte("7")},
		Serve: func(l net.Listener, script func() string) {
			for c, err := l.Accept(); err == nil; c, err = l.Accept() {
				go serve(c, script)
			}
		},
		Errors: map[string]histories.Type{
			"READONLY You can't write against a read only replica.":           histories.Fail,
			"READONLY Can not run script with write flag on readonly replica": histories.Fail,
			"LOADING Redis is loading the dataset in memory":                  histories.Fail,
			"MISCONF Errors writing to the AOF file: No space left on device": histories.Info,
		},
	})
}

func TestACorruptValueReachesTheChecker(t *testing.T) {
	register, set := histories.Op{F: "read", Key: []byte(`"k0"`)}, histories.Op{F: "read"}
	for _, c := range []struct {
		op    histories.Op
		reply any
		want  string
	}{
		{register, []byte("7"), `7`},
		{register, nil, `null`},
		{register, []byte("7\x00"), `"7\u0000"`},
		{register, []byte("07"), `"07"`},
		{set, []any{[]byte("1"), []byte("x")}, `[1,"x"]`},
		{set, []any{}, `[]`},
	} {
		value, err := result(c.op, c.reply)
		if done, _ := system.Complete(c.op, value, err); done.Type != histories.OK || string(done.Value) != c.want {
			t.Errorf("%q: %s %s %s, want ok %s", c.reply, done.Type, done.Value, done.Error, c.want)
		}
	}
}

// serve answers each command as script says.
func serve(c net.Conn, script func() string) {
	defer c.Close()
	commands := redigo.NewConn(c, 0, 0) // a command has the form of a reply
	for {
		if _, err := commands.Receive(); err != nil {
			return
		}
		if message := script(); message != "" {
			fmt.Fprintf(c, "-%s\r\n", message)
		} else {
			fmt.Fprint(c, "+OK\r\n")
		}
	}
}
