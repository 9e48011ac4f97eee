package engine

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// engineAt starts a fake Docker engine with the given version at l.
func engineAt(t *testing.T, l net.Listener, version string, secure bool) *httptest.Server {
	t.Helper()
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Api-Version", "1.41")
		fmt.Fprintf(w, `{"Version":%q,"Os":"linux"}`, version)
	}))
	s.Listener.Close()
	s.Listener = l
	if secure {
		s.StartTLS()
	} else {
		s.Start()
	}
	t.Cleanup(s.Close)
	return s
}

// save writes a file of the docker command's configuration.
func save(t *testing.T, content string, path ...string) {
	t.Helper()
	file := filepath.Join(path...)
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

// contextID returns the name of a context's directories, which is the output of printf
// NAME | sha256sum.
func contextID(name string) string {
	sum := sha256.Sum256([]byte(name))
	return hex.EncodeToString(sum[:])
}

// torture uses the same engine as the docker command.
func TestContexts(t *testing.T) {
	dir, err := os.MkdirTemp("", "torture") // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	listen := func(network, address string) net.Listener {
		l, err := net.Listen(network, address)
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	contexts := filepath.Join(dir, "contexts")
	keep := func(name, endpoints string) {
		save(t, fmt.Sprintf(`{"Name":%q,"Metadata":{},"Endpoints":%s}`, name, endpoints), contexts, "meta", contextID(name), "meta.json")
	}
	direct, rootless := "unix://"+filepath.Join(dir, "direct"), "unix://"+filepath.Join(dir, "rootless")
	engineAt(t, listen("unix", filepath.Join(dir, "direct")), "direct", false)
	engineAt(t, listen("unix", filepath.Join(dir, "rootless")), "rootless", false)
	secure := engineAt(t, listen("tcp", "127.0.0.1:0"), "secure", true)
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})
	secureHost := "tcp://" + secure.Listener.Addr().String()
	keep("rootless", fmt.Sprintf(`{"docker":{"Host":%q,"SkipTLSVerify":false}}`, rootless))
	keep("secure", fmt.Sprintf(`{"docker":{"Host":%q,"SkipTLSVerify":false}}`, secureHost))
	save(t, string(certificate), contexts, "tls", contextID("secure"), "docker", "ca.pem")
	keep("trusting", fmt.Sprintf(`{"docker":{"Host":%q,"SkipTLSVerify":true}}`, secureHost))
	keep("wary", fmt.Sprintf(`{"docker":{"Host":%q,"SkipTLSVerify":false}}`, secureHost))
	save(t, "no certificate", contexts, "tls", contextID("wary"), "docker", "ca.pem")
	keep("other", `{"kubernetes":{}}`)
	keep("far", `{"docker":{"Host":"ssh://someone@far.example"}}`)
	keep("gone", `{"docker":{"Host":"unix:///nonexistent/docker.sock"}}`)

	t.Setenv("DOCKER_CONFIG", dir)
	for _, c := range []struct {
		host, context, config string // DOCKER_HOST, DOCKER_CONTEXT, config.json
		want, of              string // version and context, or parts of the error
	}{
		{direct, "", "", "direct", "default"},
		{direct, "rootless", `{"currentContext":"rootless"}`, "direct", "default"},
		{"", "rootless", `{"currentContext":"missing"}`, "rootless", "rootless"},
		{"", "", `{"currentContext":"rootless","auths":{}}`, "rootless", "rootless"},
		{"", "secure", "", "secure", "secure"},
		{"", "trusting", "", "secure", "trusting"},
		{"", "wary", "", `error: context "wary"`, "ca.pem"},
		{"", "missing", "", `error: context "missing"`, contextID("missing")},
		{"", "other", "", `error: context "other"`, "no docker endpoint"},
		{"", "gone", "", `error: context "gone"`, "no docker engine answers at unix:///nonexistent/docker.sock"},
		{"", "far", "", `error: context "far"`, "ssh -nNT -L /tmp/docker.sock:/var/run/docker.sock ssh://someone@far.example"},
		{"ssh://far.example", "", "", "error: does not speak SSH", "DOCKER_HOST=unix:///tmp/docker.sock"},
	} {
		t.Setenv("DOCKER_HOST", c.host)
		t.Setenv("DOCKER_CONTEXT", c.context)
		save(t, c.config, dir, "config.json")
		info, err := Available(t.Context())
		if want, failing := strings.CutPrefix(c.want, "error: "); failing {
			if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), c.of) {
				t.Errorf("%+v: %v", c, err)
			}
			continue
		}
		if err != nil || info.Version != c.want || info.Context != c.of || !strings.Contains(info.String(), "(context "+c.of+")") {
			t.Errorf("%+v: %v, %v", c, info, err)
		}
	}

	// If the docker command cannot read its configuration, it uses the default.
	for _, config := range []string{"", "{", `{"currentContext":""}`, `{"currentContext":"default"}`} {
		t.Setenv("DOCKER_HOST", "")
		t.Setenv("DOCKER_CONTEXT", "")
		save(t, config, dir, "config.json")
		if e, err := currentEndpoint(); err != nil || e.context != defaultContext || e.host != "" {
			t.Errorf("config.json %q: %+v, %v; want the default", config, e, err)
		}
	}
}
