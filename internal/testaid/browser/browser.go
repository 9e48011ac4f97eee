// Package browser drives a real Chromium, for the tests of pages. It speaks the few commands of the DevTools
// protocol that they need, since the bindings of a library take minutes to compile.
package browser

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/torture-harness/torture/internal/testaid/short"
)

// patience limits the wait for one answer of the browser.
const patience = 2 * time.Minute

// A Browser is a Chromium with one tab. Its methods end the test if they fail.
type Browser struct {
	t        testing.TB
	commands *os.File
	answers  *os.File
	reader   *bufio.Reader
	last     int // number of the last command
	session  string
	loads    int // number of pages that have loaded

	// Errors has the exceptions and the errors on the console since Open, and Requests the address of each request.
	Errors, Requests []string
}

// Start starts a browser that ends with the test. It skips the test with -short, or if chromium is not in PATH.
// The browser resolves no name, so it reaches only files and 127.0.0.1.
func Start(t testing.TB) *Browser {
	t.Helper()
	short.Skip(t, "pages in a browser")
	program, err := exec.LookPath("chromium")
	if err != nil {
		t.Skip("needs chromium in PATH: .ci/run installs Debian's")
	}
	profile, err := os.MkdirTemp("", "chromium")
	if err != nil {
		t.Fatal(err)
	}
	b := &Browser{t: t}
	in, commands := b.pipe()
	answers, out := b.pipe()
	b.commands, b.answers, b.reader = commands, answers, bufio.NewReader(answers)
	cmd := exec.Command(program, "--headless", "--remote-debugging-pipe", "--user-data-dir="+profile, "--no-sandbox", "--disable-gpu", "--no-first-run",
		"--disable-background-networking", "--disable-component-update", "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--hide-scrollbars")
	cmd.ExtraFiles, cmd.Env = []*os.File{in, out}, append(os.Environ(), "HOME="+profile, "TMPDIR="+profile)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	in.Close()
	out.Close()
	t.Cleanup(func() {
		commands.Close() // Chromium then ends
		defer time.AfterFunc(20*time.Second, func() { _ = cmd.Process.Kill() }).Stop()
		_ = cmd.Wait()
		answers.Close()
		_ = os.RemoveAll(profile) // a helper process of the browser may still write there
	})
	var tab struct{ TargetID, SessionID string }
	b.Call("Target.createTarget", map[string]any{"url": "about:blank"}, &tab)
	b.Call("Target.attachToTarget", map[string]any{"targetId": tab.TargetID, "flatten": true}, &tab)
	b.session = tab.SessionID
	for _, domain := range []string{"Page", "Runtime", "Log", "Network"} {
		b.Call(domain+".enable", nil, nil)
	}
	b.Screen(1280, 800, "light")
	return b
}

func (b *Browser) pipe() (r, w *os.File) {
	r, w, err := os.Pipe()
	if err != nil {
		b.t.Fatal(err)
	}
	return r, w
}

// In returns the browser for a subtest, until that ends.
func (b *Browser) In(t testing.TB) *Browser {
	parent := b.t
	t.Cleanup(func() { b.t = parent })
	b.t = t
	return b
}

// A message is an answer to a command, or an event.
type message struct {
	ID            int
	Method        string
	Params, Error json.RawMessage
	Result        json.RawMessage
}

// Call performs a command of the DevTools protocol, and decodes its answer into result, unless that is nil.
func (b *Browser) Call(method string, params map[string]any, result any) {
	b.t.Helper()
	b.last++
	command := map[string]any{"id": b.last, "method": method}
	if params != nil {
		command["params"] = params
	}
	if b.session != "" {
		command["sessionId"] = b.session
	}
	text, err := json.Marshal(command)
	if err == nil {
		_, err = b.commands.Write(append(text, 0))
	}
	for err == nil {
		if m := b.receive(); m.ID != b.last {
			continue
		} else if m.Error != nil {
			err = fmt.Errorf("%s", m.Error)
		} else if result != nil {
			err = json.Unmarshal(m.Result, result)
		}
		break
	}
	if err != nil {
		b.t.Fatalf("%s: %v", method, err)
	}
}

// receive returns the next message, and notes it if it is an event.
func (b *Browser) receive() (m message) {
	b.t.Helper()
	_ = b.answers.SetReadDeadline(time.Now().Add(patience)) // without deadlines, the test's own limit applies
	text, err := b.reader.ReadBytes(0)
	if err == nil {
		err = json.Unmarshal(text[:len(text)-1], &m)
	}
	if err != nil {
		b.t.Fatalf("chromium does not answer: %v", err)
	}
	var event struct {
		Type    string
		Entry   struct{ Level string }
		Request struct{ URL string }
	}
	switch _ = json.Unmarshal(m.Params, &event); m.Method {
	case "Page.loadEventFired":
		b.loads++
	case "Network.requestWillBeSent":
		b.Requests = append(b.Requests, event.Request.URL)
	case "Page.javascriptDialogOpening":
		b.t.Fatalf("the page has opened a dialog: %s", m.Params)
	case "Runtime.exceptionThrown", "Runtime.consoleAPICalled", "Log.entryAdded":
		if m.Method == "Runtime.exceptionThrown" || event.Type == "error" || event.Entry.Level == "error" {
			b.Errors = append(b.Errors, string(m.Params))
		}
	}
	return m
}
