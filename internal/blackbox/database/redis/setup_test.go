package redis

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
)

// misconfigured fails the test unless Setup names a mistake with the text want, and no password.
func misconfigured(t *testing.T, c *client, want string) {
	t.Helper()
	err := c.Setup(t.Context(), 1)
	if _, ok := errors.AsType[database.Misconfigured](err); !ok || !strings.Contains(err.Error(), want) {
		t.Errorf("%s: %#v (%[2]v), want Misconfigured with %q", c.URL.WithoutPasswords(), err, want)
	} else if c.login.password != "" && strings.Contains(err.Error(), c.login.password) {
		t.Errorf("the error has the password: %v", err)
	}
}

func TestBadParameters(t *testing.T) {
	for url, want := range map[string]string{
		"redis://h?timeout=1&ssl=maybe":                "unknown parameter ssl:",
		"redis://h?ssl_ca_certs=a":                     "cacert needs TLS",
		"redis://h?sentinel_password=a":                "needs Sentinels",
		"redis://h/main":                               "redis+sentinel://HOST/PRIMARY",
		"redis+sentinel://h/main/x":                    `"x" is no number`,
		"rediss://h?cacert=absent.pem":                 "absent.pem",
		"rediss://h?cacert=":                           "cacert is empty",
		"rediss://h?cacert=a&ssl_ca_certs=b":           "one setting",
		"rediss://h?insecure&ssl_cert_reqs=required":   "contradict",
		"rediss://h?insecure=false&ssl_cert_reqs=none": "contradict",
		"rediss://h?insecure=perhaps":                  "want true or false",
	} {
		if _, err := New(config(t, url)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", url, err, want)
		}
	}
}

func TestLogin(t *testing.T) {
	t.Parallel()
	s := dbserver.Redis(t, dbserver.Options{})
	misconfigured(t, at(t, "redis://"+s.Address, "set"), "wants a password")
	misconfigured(t, at(t, "redis://app:a-wrong-one@"+s.Address, "set"), "refuses the user or the password")
	misconfigured(t, at(t, "redis://app@"+s.Address, "set"), "redis://USER:@HOST")
	must(t, at(t, "redis://"+dbserver.RedisAdminPassword+"@"+s.Address, "set").Setup(t.Context(), 1))
	misconfigured(t, at(t, s.URL+"/99", "set"), "no database 99")
	expect(t, at(t, "redis://app:a-wrong-one@"+s.Address, "set"), "add - 1 → fail …")
	for right, workload := range map[string]string{"-smembers": "set", "-scan": "set", "-unlink": "queue", "-xtrim": "watch", "-incr": "lock", "resetkeys": "bank"} {
		s.Admin("ACL SETUSER app " + right)
		misconfigured(t, at(t, s.URL, workload), "lacks a right")
		s.Admin("ACL SETUSER app ~torture_* +@all -@dangerous\nFLUSHALL")
	}
	for _, variable := range []string{"REDISCLI_AUTH", "VALKEYCLI_AUTH"} {
		c := config(t, "redis://app:@"+s.Address+"/3")
		c.Getenv = func(name string) string { return map[string]string{variable: s.Password}[name] }
		expect(t, connectTo(t, c, system.Endpoint{Address: s.Address}), "write k0 7 → ok 7")
	}
	expect(t, at(t, s.URL, "register"), "read k0 → ok null")
	expect(t, at(t, s.URL+"?db=3", "register"), "read k0 → ok 7")
	s.Admin("ACL SETUSER default nopass")
	must(t, at(t, "redis://:needless@"+s.Address, "set").Setup(t.Context(), 1))
}

func TestFailingDisk(t *testing.T) {
	t.Parallel()
	s := dbserver.Redis(t, dbserver.Options{})
	must(t, os.RemoveAll(strings.Split(s.Admin("CONFIG GET dir"), `"`)[3]))
	s.Admin("CONFIG SET save \"3600 1\"\nBGSAVE")
	awaitOutput(t, s, "INFO persistence", "rdb_last_bgsave_status:err")
	misconfigured(t, at(t, s.URL, "set"), "cannot write to its disk")
}

func TestSurvey(t *testing.T) {
	t.Parallel()
	s := dbserver.Redis(t, dbserver.Options{Args: []string{"--maxmemory", "100mb"}})
	admin := "redis://:" + dbserver.RedisAdminPassword + "@" + s.Address
	s.Admin("ACL SETUSER app -info")
	for _, e := range []struct{ url, policy, workload, model, warning string }{
		{admin, "allkeys-lru", "set", "strict-serializable", "evicts keys when it reaches maxmemory 100.00M"},
		{admin, "volatile-lru", "lock", "strict-serializable", "volatile-lru"},
		{admin, "volatile-lru", "set", "strict-serializable", ""},
		{admin + "?reads=any", "noeviction", "lock", "serializable", ""},
		{s.URL, "noeviction", "set", "strict-serializable", "cannot tell"},
	} {
		s.Admin("CONFIG SET maxmemory-policy " + e.policy)
		c := at(t, e.url, e.workload)
		must(t, c.Setup(t.Context(), 1))
		got := c.Survey()
		warnings := strings.Join(got.Notes[1:], "\n")
		if len(strings.Fields(got.Notes[0])) != 2 || got.Model != e.model || !strings.Contains(warnings, e.warning) || (warnings == "") != (e.warning == "") {
			t.Errorf("%s under %s: %+v, want a product with its version, %s and the warning %q", e.workload, e.policy, got, e.model, e.warning)
		}
	}
}

// runRemoval runs the command that the client's driver prints.
func runRemoval(t *testing.T, c *client) {
	t.Helper()
	cmd := exec.Command("sh", "-c", c.Removal())
	cmd.Env = append(os.Environ(), "REDISCLI_AUTH="+c.login.password, "SENTINEL_AUTH="+c.sentinelLogin.password)
	_, err := dbserver.Output(cmd)
	must(t, err)
}

func TestTLS(t *testing.T) {
	t.Parallel()
	a := dbserver.NewAuthority(t)
	s := dbserver.Redis(t, dbserver.Options{Authority: a})
	bare, _, _ := strings.Cut(s.URL, "?")
	for _, url := range []string{s.URL, bare + "?ssl_ca_certs=" + a.Root, bare + "?insecure", bare + "?ssl_cert_reqs=none", s.URL + "&sni=127.0.0.1"} {
		must(t, at(t, url, "set").Setup(t.Context(), 1))
	}
	misconfigured(t, at(t, bare, "set"), "cacert")
	misconfigured(t, at(t, bare+"?cacert="+dbserver.NewAuthority(t).Root, "set"), "cacert")
	misconfigured(t, at(t, s.URL+"&sni=other.example", "set"), "other.example")
	misconfigured(t, at(t, strings.Replace(bare, "rediss", "redis", 1), "set"), "wants TLS")

	s.Admin("CONFIG SET tls-auth-clients yes\nSELECT 2\nSET torture_12:{k0} 1")
	misconfigured(t, at(t, s.URL, "set"), "cert and key")
	c := at(t, s.URL+"&db=2&cert="+a.Certificate+"&key="+a.Key, "register")
	expect(t, c, "write k0 7 → ok 7", "write k1 7 → ok 7")
	runRemoval(t, c)
	if keys := s.Admin("SELECT 2\nKEYS *"); keys != "OK\n1) \"torture_12:{k0}\"" {
		t.Errorf("%s has left %s", c.Removal(), keys)
	}
}

func TestOtherProtocols(t *testing.T) {
	t.Parallel()
	web := httptest.NewServer(http.NotFoundHandler())
	defer web.Close()
	misconfigured(t, at(t, "redis://"+web.Listener.Addr().String(), "set"), "does not speak")
	err := at(t, "redis://"+dbserver.FreeAddress(t), "set").Setup(t.Context(), 1)
	if _, lasts := errors.AsType[database.Misconfigured](err); lasts || err == nil {
		t.Errorf("a server that is down: %v, want an error that may pass", err)
	}
	short.Skip(t, "servers of other databases")
	misconfigured(t, at(t, strings.Replace(dbserver.Redis(t, dbserver.Options{}).URL, "redis", "rediss", 1), "set"), "no TLS")
	for name, start := range map[string]func(testing.TB, dbserver.Options) dbserver.Server{"etcd": dbserver.Etcd, "postgres": dbserver.Postgres, "mysql": dbserver.MySQL} {
		t.Run(name, func(t *testing.T) {
			misconfigured(t, at(t, "redis://:a-password@"+start(t, dbserver.Options{}).Address, "set"), "does not speak")
		})
	}
}
