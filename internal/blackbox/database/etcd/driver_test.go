package etcd

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/internal/testaid/short"
)

func TestLoginComesFromTheURLOrTheVariables(t *testing.T) {
	for _, c := range []struct{ url, user, password, want string }{
		{"etcd://h", "", "", " "},
		{"etcd://a:b@h", "c:d", "e", "a b"},
		{"etcd://h", "a:b:c", "", "a b:c"},
		{"etcd://h", "a:b", "c", "a:b c"}, // as in etcdctl
		{"etcd://a@h", "", "b", "a b"},
		{"etcd://a@h", "a:b", "", "a b"},
		{"etcd://a@h", "c:d", "", `etcd's user "a" has no password`},
		{"etcd://h?tls=1", "", "", "the URL has the unknown parameter tls"},
		{"etcd://h?dial-timeout=1s", "", "", " "},
		{"etcd://h?insecure-skip-tls-verify=maybe", "", "", "the parameter insecure-skip-tls-verify"},
		{"etcd://h?cacert=", "", "", "the parameter cacert is empty"},
		{"etcd://h?cacert=missing.pem", "", "", "read the authority's certificate"},
	} {
		d, err := New(configOf(t, c.url, "ETCDCTL_USER", c.user, "ETCDCTL_PASSWORD", c.password))
		if err != nil && !strings.HasPrefix(err.Error(), c.want) || err == nil && d.(*driver).user+" "+d.(*driver).password != c.want {
			t.Errorf("%+v: got %+v, %v", c, d, err)
		}
	}
}

// expectSetup tests the outcome of a set-up. want is "ok", "later" for an error that may pass, or a part of a Misconfigured error.
func expectSetup(t *testing.T, want, url string, env ...string) database.Survey {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	config := configOf(t, url, env...)
	c := sessionsOf(t, config)("set")
	err, got := c.Setup(ctx, 1), "ok"
	if errors.As(err, new(database.Misconfigured)) {
		got = err.Error()
	} else if err != nil {
		got = "later"
	}
	if password := config.URL.Password; !strings.Contains(got, want) || len(want) < 6 && got != want || password != "" && strings.Contains(got, password) {
		t.Errorf("%s with %q: got %v, want %s", url, env, err, want)
	}
	return c.Survey()
}

// runRemoval runs the command that the driver of a URL prints, with the run's variables and its password.
func runRemoval(t *testing.T, url string, env ...string) {
	t.Helper()
	config := configOf(t, url, env...)
	d, err := New(config)
	if err != nil {
		t.Fatal(err)
	}
	command, password := d.Removal(), d.(*driver).password
	if !strings.Contains(command, config.URL.Hosts[0]) || password != "" && strings.Contains(command, password) {
		t.Fatalf("%s lacks the host, or has the password", command)
	}
	cmd := exec.Command("sh", "-c", command)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "ETCDCTL_PASSWORD=" + password}
	for i := 0; i < len(env); i += 2 {
		cmd.Env = append(cmd.Env, env[i]+"="+env[i+1])
	}
	if _, err := dbserver.Output(cmd); err != nil {
		t.Error(err)
	}
}

// listen returns the address of a listener that serve handles until the end of the test.
func listen(t *testing.T, serve func(net.Listener) error) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go serve(l)
	return l.Addr().String()
}

// proxyTo returns a proxy that hangs up if it cannot reach an address. With config, it terminates TLS.
func proxyTo(address string, config *tls.Config) func(net.Listener) error {
	return func(l net.Listener) error {
		if config != nil {
			l = tls.NewListener(l, config)
		}
		for {
			front, err := l.Accept()
			if err != nil {
				return err
			}
			if back, err := net.Dial("tcp", address); err == nil {
				go func() { io.Copy(back, front); back.Close() }()
				go func() { io.Copy(front, back); front.Close() }()
			} else {
				front.Close()
			}
		}
	}
}

func TestSetup(t *testing.T) {
	t.Parallel()
	s := dbserver.Etcd(t, dbserver.Options{})
	if survey := expectSetup(t, "ok", s.URL); len(survey.Notes) != 1 || !strings.HasPrefix(survey.Notes[0], "etcd 3.") || survey.Model != "strict-serializable" {
		t.Errorf("the survey is %+v", survey)
	}
	if survey := expectSetup(t, "ok", s.URL+"?reads=any"); survey.Model != "serializable" {
		t.Errorf("the survey with reads=any is %+v", survey)
	}
	expectSetup(t, "wants a login", "etcd://"+s.Address)
	expectSetup(t, `refuses the user "tester"`, "etcd://tester:mistaken@"+s.Address)
	expectSetup(t, `refuses the user "nobody"`, "etcd://nobody:mistaken@"+s.Address)
	expectSetup(t, "has no TLS", s.URL+"?insecure-skip-tls-verify=true")
	expectSetup(t, "has no TLS", s.URL+"?insecure-skip-tls-verify=false")
	expectSetup(t, "has no TLS", s.URL, "ETCDCTL_INSECURE_TRANSPORT", "false")
	for _, right := range []string{"read", "write"} {
		s.Admin("role grant-permission tester --prefix " + right + " team/")
		expectSetup(t, "readwrite team/torture_,", s.URL+"/team")
	}

	authority := dbserver.NewAuthority(t)
	pair, err := tls.LoadX509KeyPair(authority.Certificate, authority.Key)
	if err != nil {
		t.Fatal(err)
	}
	expectSetup(t, "lacks ALPN", "etcd://"+listen(t, proxyTo(s.Address, &tls.Config{Certificates: []tls.Certificate{pair}})), "ETCDCTL_CACERT", authority.Root)

	s.Admin("auth disable")
	expectSetup(t, "ok", s.URL)
	expectSetup(t, "ok", "etcd://"+s.Address)
}

func TestSetupWithTLS(t *testing.T) {
	t.Parallel()
	a := dbserver.NewAuthority(t)
	s := dbserver.Etcd(t, dbserver.Options{Authority: a})
	plain, _, _ := strings.Cut(s.URL, "?")
	expectSetup(t, "ok", s.URL)
	expectSetup(t, "ok", plain, "ETCDCTL_CACERT", a.Root)
	expectSetup(t, "ok", plain, "ETCDCTL_INSECURE_SKIP_TLS_VERIFY", "true")
	runRemoval(t, plain+"?insecure-skip-tls-verify=true")
	runRemoval(t, "etcd://"+s.Address, "ETCDCTL_CACERT", a.Root, "ETCDCTL_USER", "tester:"+s.Password, "ETCDCTL_ENDPOINTS", dbserver.FreeAddress(t))
	expectSetup(t, "wants TLS", plain)
	expectSetup(t, "is not trusted", strings.Replace(plain, "etcd:", "etcds:", 1))
	expectSetup(t, "is not trusted", strings.Replace(s.URL, "@127.0.0.1", "@localhost", 1))

	short.Skip(t, "certificates of clients")
	s = dbserver.Etcd(t, dbserver.Options{Authority: a, Args: []string{"--client-cert-auth", "--trusted-ca-file", a.Root}})
	expectSetup(t, "refuses the client's TLS", s.URL)
	expectSetup(t, "ok", s.URL, "ETCDCTL_CERT", a.Certificate, "ETCDCTL_KEY", a.Key)
	s.Admin("user add 127.0.0.1 --no-password") // the certificate's common name
	s.Admin("user grant-role 127.0.0.1 tester")
	expectSetup(t, "ok", "etcds://"+s.Address+"?cacert="+a.Root+"&cert="+a.Certificate+"&key="+a.Key)
	runRemoval(t, "etcds://"+s.Address+"?cacert="+a.Root+"&cert="+a.Certificate+"&key="+a.Key)
}

func TestSetupAtOtherServers(t *testing.T) {
	t.Parallel()
	web := httptest.NewServer(http.NotFoundHandler())
	defer web.Close()
	for _, scheme := range []string{"etcd://", "etcds://"} {
		expectSetup(t, "later", scheme+dbserver.FreeAddress(t))
		expectSetup(t, "later", scheme+listen(t, proxyTo(dbserver.FreeAddress(t), nil)))
		expectSetup(t, "does not speak", scheme+web.Listener.Addr().String())
	}
	expectSetup(t, "does not speak", "etcd://"+listen(t, grpc.NewServer().Serve))

	short.Skip(t, "the other databases")
	for _, start := range []func(testing.TB, dbserver.Options) dbserver.Server{dbserver.Postgres, dbserver.MySQL, dbserver.Redis} {
		address := start(t, dbserver.Options{}).Address
		expectSetup(t, "does not speak", "etcd://"+address)
		expectSetup(t, "does not speak", "etcds://"+address)
	}
}
