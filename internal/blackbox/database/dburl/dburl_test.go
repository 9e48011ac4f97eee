package dburl

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// forms has URLs, each with the text that String returns for it.
var forms = []struct{ in, want string }{
	{"postgres://", "postgres://"},
	{" PostgreSQL://app:pw@db:5433/shop/ ", "postgres://app:pw@db:5433/shop"},
	{"postgresql+psycopg2://app@db/shop", "postgres://app@db/shop"},
	{"jdbc:postgresql://db/shop?user=app&password=pw", "postgres://app:pw@db/shop"},
	{"postgres://?host=a,b&port=1,2&dbname=shop", "postgres://a:1,b:2/shop"},
	{"postgres://a,b:2,[::1]?port=7", "postgres://a:7,b:7,[::1]:7"},
	{"postgres://old:6432/shop?host=new", "postgres://new:6432/shop"},
	{"postgres://a,b:2?host=c,d", "postgres://c,d:2"},
	{"postgres://a,b?host=c", "postgres://c"},
	{"postgres://db?sslmode=disable&dbname=a&sslmode=require&dbname=b", "postgres://db/b?sslmode=require"},
	{"redis-sentinel://s1/0#orders", "redis+sentinel://s1/orders/0"},
	{"postgres://app@a/shop, postgres://app@b/shop", "postgres://app@a,b/shop"},
	{"postgres://db?sslrootcert=/my%20ca+1.pem&isolation=serializable", "postgres://db?isolation=serializable&sslrootcert=/my%20ca%2B1.pem"},
	{"postgres://:5433", "postgres://:5433"},
	{"mariadb://a%40b:p%2F%3F%25@db/my%20shop", "mysql://a%40b:p%2F%3F%25@db/my%20shop"},
	{"mysql+pymysql://app:p@s,s#:+@db", "mysql://app:p%40s,s%23%3A+@db"},
	{"valkey://:pw@cache/2", "redis://:pw@cache/2"},
	{"rediss+cluster://a,b?reads=any", "rediss://a,b?reads=any"},
	{"sentinel://s1,s2:26380/main/1", "redis+sentinel://s1,s2:26380/main/1"},
	{"valkeys+sentinel://s1/main", "rediss+sentinel://s1/main"},
	{"etcd3://member_1//team/tests", "etcd://member_1//team/tests"},
	{"etcd+https://[fe80::1%eth0]:2379", "etcds://[fe80::1%eth0]:2379"},
	{"https://a:2379,https://b:22379", "etcds://a:2379,b:22379"},
	{"sentinel://:pw@a:1;sentinel://:pw@b:2", "redis+sentinel://:pw@a:1,b:2"},
	{"cockroachdb+psycopg://root@db:26257", "postgres://root@db:26257"},
	{"jdbc:mysql:loadbalance://a,b/shop", "mysql://a,b/shop"},
	{"r2dbc:pool:postgresql://db?user=app@server", "postgres://app%40server@db"},
	{"postgres://?host=2001:db8::1,::1&port=5544", "postgres://[2001:db8::1]:5544,[::1]:5544"},
	{"mysql://app:p%2F@tcp(db:3307)/shop", "mysql://app:p%2F@db:3307/shop"},
	{"app:p%2F@tcp(db)/shop?parseTime=true", "mysql://app:p%252F@db/shop?parseTime=true"},
	{"host=a,b user=app sslmode=require", "postgres://app@a,b?sslmode=require"},
	{"cache:6380,password=p@/=,ssl=True,abortConnect=False", "rediss://:p%40%2F=@cache:6380?abortconnect=False"},

	// The drivers' words for TLS.
	{"postgres://db?ssl=true", "postgres://db?sslmode=require"},
	{"postgres://db?ssl=false", "postgres://db?sslmode=disable"},
	{"postgres://db?sslMode=VERIFY_FULL&ssl=1", "postgres://db?sslmode=verify-full"},
	{"postgres://db?requiressl=1&sslmode=disable", "postgres://db?sslmode=require"},
	{"jdbc:postgresql://db?ssl=true", "postgres://db?sslmode=verify-full"},
	{"jdbc:postgresql://db?ssl=true&sslmode=require", "postgres://db?sslmode=require"},
	{"mysql://db?useSSL=false&verifyServerCertificate=false", "mysql://db?ssl-mode=DISABLED"},
	{"mysql://db?useSSL=true&verifyServerCertificate=true", "mysql://db?ssl-mode=VERIFY_CA"},
	{"mysql://db?ssl-mode=REQUIRED&sslMode=DISABLED", "mysql://db?ssl-mode=REQUIRED"},
	{"mysql://db?ssl_verify_cert=true&ssl_verify_identity=true", "mysql://db?ssl-mode=VERIFY_IDENTITY"},
	{`mysql://db?ssl={"rejectUnauthorized": true}`, "mysql://db?tls=true"},
	{"redis://cache?tls=true", "rediss://cache"},
	{"rediss://cache?ssl=false", "rediss://cache"},
}

func TestForms(t *testing.T) {
	for _, c := range forms {
		u, err := Parse(c.in)
		if err != nil || u.String() != c.want || !Is(c.in) {
			t.Errorf("%q: got %s, %v, and Is says %v; want %s", c.in, u, err, Is(c.in), c.want)
		}
	}
}

func TestParts(t *testing.T) {
	u, err := Parse("rediss+sentinel://a%3Ab:p%2F+@s1,s2:7/main/1?reads=any&sentinel_password=other&x=1+2")
	want := URL{
		form{Redis, true, true}, "a:b", "p/+", []string{"s1", "s2:7"}, "main/1",
		map[string][]string{"reads": {"any"}, "sentinel_password": {"other"}, "x": {"1+2"}},
	}
	if err != nil || !reflect.DeepEqual(u, want) {
		t.Fatalf("got %#v, %v", u, err)
	}
	if got := u.Passwords(); !slices.Equal(got, []string{"other", "p/+"}) {
		t.Errorf("the passwords are %q", got)
	}
	if got := u.WithoutPasswords().With("x", "3").String(); got != "rediss+sentinel://a%3Ab:@s1,s2:7/main/1?reads=any&x=3" {
		t.Errorf("without passwords, it is %s", got)
	}
	if !u.ReadsAnywhere() {
		t.Error("ReadsAnywhere is false")
	}
	if u.With("y", "1"); !reflect.DeepEqual(u, want) {
		t.Errorf("the methods have changed their receiver to %s", u)
	}
}

func TestErrors(t *testing.T) {
	for in, want := range map[string]string{
		"db:5432":                               "want a URL",
		"mongodb://db":                          "no built-in client for mongodb://",
		"redis+unix://db":                       "no built-in client",
		"postgres://a/x,postgres://b/y":         "differ in more than their hosts",
		"postgres:///app?host=a:1&host=b:2":     "repeats the parameter host",
		"postgres://a,b,c?port=1,2":             "2 ports do not match 3 hosts",
		"postgres://a,,b":                       "host number 2",
		"postgres://db:0":                       "host number 1",
		"postgres://db:65536":                   "host number 1",
		"postgres://%2Frun%2Fpostgresql/app":    "Unix socket",
		"postgres:///app?host=/run/postgresql":  "Unix socket",
		"postgres://app:100%@db":                "% as %25",
		"postgres://db?isolation=snapshot":      "isolation must be",
		"etcd://db?isolation=serializable":      "etcd has no isolation levels",
		"mysql+srv://db":                        "no built-in client for mysql+srv://",
		"jdbc:tc:postgresql:15:///db":           "no built-in client for tc://",
		"https://db":                            "etcds://",
		"postgres://db?sslmode=":                "sslmode must be",
		"postgres://db?sslmode=verify&ssl=true": "sslmode must be",
		"jdbc:mysql://db/app;password=x":        "the path of the URL has parameters",
		"Host=db;Username=app":                  "does not read this form",
		"User ID=app; Server=db; Port=1":        "does not read this form",
		"pgsql:host=db;dbname=app":              "does not read this form",
		"DATABASE_URL=postgres://db":            "does not read this form",
		"redis://db?reads=replica":              "reads must be",
	} {
		if _, err := Parse(in); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", in, err, want)
		}
	}
}

func TestCommandsAndAddressesAreNoURLs(t *testing.T) {
	for _, text := range []string{
		"", "db:5432", "python3 client.py postgres://db", "URL=redis://cache ./client", "a:1,b:2", "host=db port=1 ./client", "host=db;./client", "HOST=db; PORT=1 ./client",
		"./client 'app:pw@tcp(db)/app'", "DSN='host=db user=app' ./client", "./client host=db", "URL=redis://cache;./client",
	} {
		if Is(text) {
			t.Errorf("%q counts as a URL", text)
		}
	}
}

func TestAddresses(t *testing.T) {
	env := map[string]string{"PGHOST": "pg1,pg2", "PGPORT": "6432"}
	for in, want := range map[string]string{
		"postgres://":         "pg1:6432 pg2:6432",
		"postgres://a":        "a:6432",
		"postgres://a:2,b:1":  "a:2 b:1",
		"mysql://":            "localhost:3306",
		"redis://:7000,[::1]": "localhost:7000 [::1]:6379",
		"redis+sentinel://s":  "s:26379",
		"etcds://e":           "e:2379",
	} {
		u, _ := Parse(in)
		if got, err := u.Addresses(func(name string) string { return env[name] }); err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, %v; want %s", in, got, err, want)
		}
	}
}

func TestPortVariableWithSeveralHosts(t *testing.T) {
	u, _ := Parse("postgres://a,b:1")
	got, err := u.Addresses(func(name string) string { return map[string]string{"PGPORT": "6432"}[name] })
	if err == nil || !strings.Contains(err.Error(), "PGPORT") {
		t.Errorf("got %v, %v; want an error, since psql takes the port 5432", got, err)
	}
}

func TestSettings(t *testing.T) {
	for query, want := range map[string]string{
		"connection_limit=1&pgbouncer=true&autoReconnect=true&family=6&protocol=3&client_name=auth&reads=any": "map[]",
		"SSL_CA=a&sslrootcert=a": "map[ssl-ca:a]",
		"sslCa=a&sslrootcert=b":  "one setting, ssl-ca,",
		"isolaton=serializable&Reads=any&socket=/a&protocol=socket&timeout=1": "unknown parameter Reads and isolaton and protocol and socket:",
		"tlsVersions=TLSv1.3&pool_password=a&cacheAuth=1":                     "unknown parameter cacheAuth and pool_password and tlsVersions:",
	} {
		u, _ := Parse("mysql://db?" + query)
		settings, err := u.Settings("ssl-ca sslrootcert")
		got := fmt.Sprint(settings)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", query, got, want)
		}
	}
}

func TestLevelOf(t *testing.T) {
	for in, want := range map[string]Level{"READ COMMITTED": ReadCommitted, "REPEATABLE-READ": RepeatableRead, "read_uncommitted": ReadUncommitted, "snapshot": ""} {
		if got := LevelOf(in); got != want {
			t.Errorf("%q: got %q, want %q", in, got, want)
		}
	}
}

// A password with an unescaped character must either be read whole, or cause an error without any part of it. A
// part that became a host, a path or a parameter would be printed and stored.
func TestNoPartOfAPasswordIsShown(t *testing.T) {
	signs := []string{"", "/", "?", "@", ",", "#", "%", ":", ";", "&", " ", "=", "://", "?a="}
	for _, first := range []string{"zq", "4711"} { // digits resemble a port
		for _, a := range signs {
			for _, b := range signs {
				password := first + a + "xj" + b + "vk"
				for _, text := range []string{"postgres://app:" + password + "@db/shop", "redis://:" + password + "@db", "app:" + password + "@tcp(db)/shop", "host=db password='" + password + "'"} {
					u, err := Parse(text)
					shown := ""
					if err != nil {
						shown = err.Error()
					} else {
						shown = u.WithoutPasswords().String()
					}
					if slices.ContainsFunc([]string{first, "xj", "vk"}, func(part string) bool { return strings.Contains(shown, part) }) {
						t.Errorf("%s shows %s", text, shown)
					}
				}
			}
		}
	}
}

func FuzzStringAndParseRoundTrip(f *testing.F) {
	for _, c := range forms {
		f.Add(c.in)
	}
	for _, path := range []string{"a%40b", "a//", "a%2F", "a,etcd%3A//b"} {
		f.Add("etcd://h/" + path)
	}
	f.Fuzz(func(t *testing.T, text string) {
		u, err := Parse(text)
		if err != nil {
			return
		}
		if again, err := Parse(u.String()); err != nil || !reflect.DeepEqual(again, u) {
			t.Errorf("%q is %#v. Its text %q is %#v, %v", text, u, u, again, err)
		}
	})
}
