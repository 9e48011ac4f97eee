package dburl

import (
	"fmt"
	"net"
	"strconv"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
)

// passwords have the signs that separate the parts of some form.
var passwords = []string{"pw", "a/b", "a@b", "a:b", "a?b=c", "a,b", "a%41", "a+b", "a#b&c", "(a)", `"a"`, "a;b"}

// partsOf returns the login, the addresses and the database of a connection string.
func partsOf(t *testing.T, text string) string {
	t.Helper()
	u, err := Parse(text)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	addresses, err := u.Addresses(func(string) string { return "" })
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return fmt.Sprintf("%q %q %q %q", u.User, u.Password, addresses, u.Path)
}

func TestAgreesWithPgconn(t *testing.T) {
	for _, variable := range []string{"PGPORT", "PGSERVICE", "PGSSLROOTCERT", "PGSSLNEGOTIATION"} {
		t.Setenv(variable, "")
	}
	texts := []string{
		"postgres://app:p%2F+@a,b:2,[::1]/my%20shop?sslmode=disable",
		"postgres://app:pw@old:6432/shop?host=::1&dbname=new&user=other&sslmode=disable",
		"postgres://app:pw@a:1,b:2/shop?port=3&sslmode=disable",
	}
	for _, hosts := range []string{"host=db", "host = a,b\tport = 1,2", "host='::1' port=7", "host=old host=a,b port=7"} {
		for _, password := range append([]string{`'a b'`, `'a\'b'`, `a\ b\\`, `a'b`, ` dbname=x`}, passwords...) {
			texts = append(texts, fmt.Sprintf("user=app password=%s %s dbname=shop sslmode=disable", password, hosts))
		}
	}
	for _, text := range texts {
		c, err := pgconn.ParseConfig(text)
		if err != nil {
			t.Fatal(err)
		}
		var addresses []string
		for _, at := range append([]*pgconn.FallbackConfig{{Host: c.Host, Port: c.Port}}, c.Fallbacks...) {
			addresses = append(addresses, net.JoinHostPort(at.Host, strconv.Itoa(int(at.Port))))
		}
		if got, want := partsOf(t, text), fmt.Sprintf("%q %q %q %q", c.User, c.Password, addresses, c.Database); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestAgreesWithTheGoDriverOfMySQL(t *testing.T) {
	for _, rest := range []string{"tcp(db)/shop", "tcp(db:3307)/my%20shop?loc=UTC", "tcp6([::1]:7)/"} {
		for _, password := range passwords {
			text := "app@server:" + password + "@" + rest
			c, err := mysql.ParseDSN(text)
			if err != nil {
				t.Fatal(err)
			}
			if got, want := partsOf(t, text), fmt.Sprintf("%q %q %q %q", c.User, c.Passwd, []string{c.Addr}, c.DBName); got != want {
				t.Errorf("%s: got %s, want %s", text, got, want)
			}
		}
	}
}
