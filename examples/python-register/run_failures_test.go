package register_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/torture-harness/torture"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// A witness is a test that keeps its messages, and does not fail.
type witness struct {
	testing.TB
	failed bool
	said   strings.Builder
}

func (w *witness) Output() io.Writer { return &w.said }
func (w *witness) Log(args ...any)   { fmt.Fprintln(&w.said, args...) }
func (w *witness) Error(args ...any) { w.failed = true; w.Log(args...) }

func (w *witness) Errorf(format string, args ...any) { w.Error(fmt.Sprintf(format, args...)) }

// registers returns the address of a server like server.py. A forgetful one keeps only the first write.
func registers(t *testing.T, forgetful bool) string {
	var values sync.Map
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		var value any = string(body)
		switch stored, ok := values.Load(r.URL.Path); {
		case r.Method == http.MethodGet && ok:
			value = stored
		case r.Method == http.MethodGet:
			value = "null"
		case !ok || !forgetful:
			values.Store(r.URL.Path, value)
		}
		fmt.Fprint(w, value)
	}))
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

// settingUp is a client whose Setup fails.
type settingUp struct{ torture.Client }

func (settingUp) Setup(_ context.Context, firstKey int) error {
	return fmt.Errorf("%w: no table for key %d", system.ErrBroken, firstKey)
}

func TestRunFailsUnlessTheRunIsValid(t *testing.T) {
	if testing.Short() {
		t.Skip("each run links the command")
	}
	always := func(c system.Client) system.Connect {
		return func(context.Context, system.Endpoint) (system.Client, error) { return c, nil }
	}
	notJSON := torture.Client(func(context.Context, histories.Op) (any, error) { return func() {}, nil })
	at := func(forgetful bool, more ...string) []string {
		return append([]string{"--at", registers(t, forgetful), "--time-limit", "1s", "--rate", "300"}, more...)
	}
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "none"))
	for name, c := range map[string]struct {
		connect system.Connect
		flags   []string
		passes  bool
		says    string // a regular expression
	}{
		"valid":     {connect, at(false), true, `(?s)will write to.*VALID.*linearizability`},
		"invalid":   {connect, at(true, "--store", t.TempDir()), false, `(?s)is invalid.*what happened.*\nrun .*\nrepeat +TORTURE_SEED=\d+ go test`},
		"vacuous":   {connect, at(false, "--rate", "5", "--time-limit", "1ms", "--store", t.TempDir()), false, `(?s)is vacuous.*few-operations`},
		"broken":    {always(notJSON), at(false, "--store", t.TempDir()), false, `its result of read is not JSON`},
		"setup":     {always(settingUp{notJSON}), at(false, "--store", t.TempDir()), false, `no table for key \d{14}`},
		"no engine": {connect, []string{"--compose", "compose.yaml"}, false, `(?si)docker engine.*torture has failed`},
		"client":    {connect, []string{"--client=x"}, false, `leave out --client`},
	} {
		t.Run(name, func(t *testing.T) {
			w := &witness{TB: t}
			torture.Run(w, c.connect, c.flags...)
			if w.failed == c.passes || !regexp.MustCompile(c.says).MatchString(w.said.String()) {
				t.Errorf("failed: %v, and want %s in:\n%s", w.failed, c.says, &w.said)
			}
			if left, _ := os.ReadDir("runs"); len(left) > 0 {
				t.Errorf("runs has %v", left)
			}
		})
	}
}
