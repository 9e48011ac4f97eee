package mysql

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/system/clienttest"
)

// The tests with real servers are in package sqlclient.

func driverOf(url string) (database.Driver, error) {
	u, err := dburl.Parse(url)
	if err != nil {
		return nil, err
	}
	return New(database.Config{URL: u, Getenv: func(string) string { return "" }})
}

func TestBadParameters(t *testing.T) {
	for rest, want := range map[string]string{
		"": "names no database", "/app?sslmod=x": "unknown parameter sslmod", "/app?ssl_mode=always": "ssl-mode must be", "/app?tls=custom": "tls must be",
		"/app?ssl-ca=/absent": "/absent", "/app?sslMode=required&parseTime=true": "<nil>", "/app?tls=true": "<nil>",
		"/app?sslMode=verify-ca": "needs an authority", "/app?ssl-mode=VERIFY_IDENTITY": "needs an authority", "/app?ssl-mode=DISABLED&tls=true": "disagree",
		"/app?ssl-ca=a&sslCa=b": "one setting", "/app?allowPublicKeyRetrieval=false": "cannot obey", "/app?allowPublicKeyRetrieval=true": "<nil>",
	} {
		if _, err := driverOf("mysql://app@db" + rest); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", rest, err, want)
		}
	}
}

func TestOptionFileThatDemandsTLS(t *testing.T) {
	home := t.TempDir()
	for options, want := range map[string]string{
		"[client]\nuser = app\n\nssl-mode = VERIFY_IDENTITY\n": "ssl-mode = VERIFY_IDENTITY", "[mysqld]\n[mysql]\nssl_ca=/ca.pem": "ssl_ca",
		"[client]\nssl-verify-server-cert\nuser=app":                                                         "ssl-verify-server-cert",
		"[client]\n#ssl-ca=/ca.pem\nssl-mode=DISABLED\nssl-verify-server-cert=0\n[mysqld]\nssl-ca=/ca.pem\n": "<nil>",
	} {
		err := os.WriteFile(filepath.Join(home, ".my.cnf"), []byte(options), 0o600)
		if err != nil {
			t.Fatal(err)
		}
		config := database.Config{URL: dburl.New(dburl.MySQL, false), Getenv: func(name string) string { return map[string]string{"HOME": home}[name] }}
		config.URL.Path = "app"
		_, silent := New(config)
		config.URL = config.URL.With("ssl-mode", "DISABLED")
		_, stated := New(config)
		if !strings.Contains(fmt.Sprint(silent), want) || stated != nil {
			t.Errorf("%q: got %v, and %v with ssl-mode in the URL; want %s, and no error", options, silent, stated, want)
		}
	}
}

func TestOutcomes(t *testing.T) {
	d, err := driverOf("mysql://app@db/app")
	if err != nil {
		t.Fatal(err)
	}
	write := histories.Op{F: "write", Key: []byte(`"k0"`), Value: []byte("7")}
	for name, c := range map[string]struct {
		op       histories.Op
		wsrep    string
		witness  string // the node that answers a causal read
		deadlock histories.Type
	}{
		"statement":             {write, "OFF", "", histories.Fail},
		"transaction":           {histories.Op{F: "txn", Value: []byte(`[["w",1,7],["w",2,8]]`)}, "OFF", "", histories.Fail},
		"Galera":                {write, "ON", "a", histories.Fail},
		"Galera behind a proxy": {write, "ON", "b", histories.Info},
		"Galera without quorum": {write, "ON", "", histories.Info},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			clienttest.Run(t, clienttest.Subject{
				Connect:  func(ctx context.Context, e system.Endpoint) (system.Client, error) { return d.Connect(ctx, e) },
				Workload: "register", Write: c.op,
				Serve: func(l net.Listener, script func() string) {
					for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
						go serve(conn, c.wsrep, c.witness, script)
					}
				},
				Errors: map[string]histories.Type{
					"1213 Deadlock found when trying to get lock":              c.deadlock,
					"1290 The server is running with the --read-only option":   histories.Fail,
					"1047 WSREP has not yet prepared node for application use": histories.Fail,
					"9007 Write conflict":                                     histories.Fail,
					"3101 Plugin instructed the server to rollback":           histories.Info,
					"1180 Got error 6 during COMMIT":                          histories.Info,
					"1317 Query execution was interrupted":                    histories.Info,
					"1927 Connection was killed":                              histories.Info,
					"9001 Max connect timeout reached while reaching a group": histories.Info,
				},
				Unknown: "4999 an error of a later version",
			})
		})
	}
}

// serve answers one session. script decides each commit; its message has a number and a text.
func serve(c net.Conn, wsrep, witness string, script func() string) {
	defer c.Close()
	var sequence byte
	send := func(body string) {
		c.Write(append([]byte{byte(len(body)), 0, 0, sequence}, body...))
		sequence++
	}
	answer := func(message string) {
		if number, text, isError := strings.Cut(message, " "); isError {
			n, _ := strconv.Atoi(number)
			send(string([]byte{0xff, byte(n), byte(n >> 8)}) + "#HY000" + text)
		} else {
			send("\x00\x01\x00\x02\x00\x00\x00")
		}
	}
	table := func(rows ...[]string) { // with three columns of text
		const column, end = "\x03def\x00\x00\x00\x01c\x00\x0c\x21\x00\x00\x00\x00\x00\xfd\x00\x00\x00\x00\x00", "\xfe\x00\x00\x02\x00"
		for _, packet := range []string{"\x03", column, column, column, end} {
			send(packet)
		}
		for _, row := range rows {
			send(fmt.Sprintf("%c%s%c%s%c%s", len(row[0]), row[0], len(row[1]), row[1], len(row[2]), row[2]))
		}
		send(end)
	}
	send("\x0a8.0.0\x00\x01\x00\x00\x0012345678\x00\x01\x82\x21\x02\x00\x08\x00\x15" + strings.Repeat("\x00", 10) + "123456789012\x00mysql_native_password\x00")
	for open, header := false, make([]byte, 4); ; {
		if _, err := io.ReadFull(c, header); err != nil {
			return
		}
		body := make([]byte, int(header[0])|int(header[1])<<8)
		io.ReadFull(c, body)
		sequence = header[3] + 1
		switch sql := string(body[1:]); {
		case strings.HasPrefix(sql, "SHOW VARIABLES"):
			table([]string{"autocommit", "ON", ""}, []string{"wsrep_on", wsrep, ""})
		case strings.Contains(sql, "SET_VAR") && witness != "":
			table([]string{witness, "", ""})
		case strings.Contains(sql, "SET_VAR"):
			answer("1047 WSREP has not yet prepared node for application use")
		case strings.HasPrefix(sql, "SHOW"), strings.HasPrefix(sql, "SELECT"):
			table([]string{"0", "1", "a"})
		case strings.HasPrefix(sql, "INSERT") && !open: // as ProxySQL may, it repeats the write at a server that refuses it
			script()
			answer("1290 The server is running with the --read-only option")
		case sql == "COMMIT":
			answer(script())
		default:
			open = open || sql == "START TRANSACTION"
			answer("")
		}
	}
}
