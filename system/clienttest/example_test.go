package clienttest_test

import (
	"bufio"
	"cmp"
	"fmt"
	"net"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/system/clienttest"
)

// The server answers each line with the message of the test's script.
func ExampleRun() {
	var t *testing.T           // that of your test
	var connect system.Connect // your client, which sends a line for each write
	clienttest.Run(t, clienttest.Subject{
		Connect: connect, Workload: "register",
		Write:  histories.Op{Type: histories.Invoke, F: "write", Key: histories.Encode("k0"), Value: histories.Encode(7)},
		Errors: map[string]histories.Type{"READONLY": histories.Fail, "TIMEOUT": histories.Info},
		Serve: func(l net.Listener, script func() string) {
			for {
				conn, err := l.Accept()
				if err != nil {
					return
				}
				go func() {
					defer conn.Close()
					for lines := bufio.NewScanner(conn); lines.Scan(); {
						fmt.Fprintln(conn, cmp.Or(script(), "OK"))
					}
				}()
			}
		},
	})
}
