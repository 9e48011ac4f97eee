//go:build unix

package containertest

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/docker"
)

// A faultyEngine is a proxy before the real engine. It mishandles request number at,
// counted from 1, or all requests from there on if forGood is set.
type faultyEngine struct {
	path    string // of its socket
	wrong   string // one of wrongs
	at      int64
	forGood bool
	only    string // the method of the requests that count; "": any
	suffix  string // of the paths of the requests that count

	real  *httputil.ReverseProxy
	asked atomic.Int64
	over  chan struct{} // closed when the test is
	what  atomic.Value  // the request that was done wrong
	since atomic.Int64  // when, in Unix nanoseconds
}

// wrongs are the ways in which a faultyEngine mishandles a request.
var wrongs = []string{
	"hang",      // nothing happens, and nothing is answered
	"hang late", // it is done, and nothing is answered
	"slow",      // it is done after five seconds
	"cut",       // nothing happens, and the connection ends
	"cut late",  // it is done, and the connection ends within the answer
	"refuse",    // nothing happens, and the answer is an error
	"lie",       // nothing happens, and the answer is that all is well
}

// start makes the faultyEngine listen until the test ends.
func (e *faultyEngine) start(t *testing.T) *faultyEngine {
	t.Helper()
	info, err := docker.Available(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	scheme, address, _ := strings.Cut(info.Host, "://")
	dir, err := os.MkdirTemp("", "torture") // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	e.path, e.over = filepath.Join(dir, "docker.sock"), make(chan struct{})
	e.real = httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "docker"})
	e.real.FlushInterval = -1
	e.real.ErrorHandler = func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }
	e.real.Transport = &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, scheme, address)
	}}
	listener, err := net.Listen("unix", e.path)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: e}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() {
		close(e.over)
		_ = server.Close()
		_ = os.RemoveAll(dir)
	})
	return e
}

func (e *faultyEngine) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if e.only != "" && e.only != r.Method || !strings.HasSuffix(r.URL.Path, e.suffix) {
		e.real.ServeHTTP(w, r)
		return
	}
	n := e.asked.Add(1)
	if n < e.at || n > e.at && !e.forGood {
		e.real.ServeHTTP(w, r)
		return
	}
	e.what.CompareAndSwap(nil, fmt.Sprintf("request %d, %s %s", n, r.Method, r.URL.Path))
	e.since.CompareAndSwap(0, time.Now().UnixNano())
	switch e.wrong {
	case "hang":
		e.hang(r)
	case "hang late":
		e.real.ServeHTTP(&deaf{ResponseWriter: w}, r)
		e.hang(r)
	case "slow":
		select {
		case <-time.After(5 * time.Second):
		case <-e.over:
		}
		e.real.ServeHTTP(w, r)
	case "cut":
		panic(http.ErrAbortHandler)
	case "cut late":
		e.real.ServeHTTP(&deaf{ResponseWriter: w}, r)
		panic(http.ErrAbortHandler)
	case "refuse":
		http.Error(w, `{"message":"not today"}`, http.StatusInternalServerError)
	case "lie":
		_, _ = io.WriteString(w, "{}")
	}
}

func (e *faultyEngine) hang(r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body) // else the server does not notice that the client goes
	select {
	case <-r.Context().Done():
	case <-e.over:
	}
}

// deaf is a ResponseWriter that discards the response.
type deaf struct{ http.ResponseWriter }

func (*deaf) Header() http.Header         { return http.Header{} }
func (*deaf) WriteHeader(int)             {}
func (*deaf) Write(b []byte) (int, error) { return len(b), nil }

// If the engine mishandles one request, or all from some time on, a run still ends.
// Its verdict is unknown or as usual, or torture fails, but no node is blamed.
// Nothing is left on the engine, or clean removes it. By default the test picks a
// few requests of a run; with TORTURE_ENGINE=all it tries each.
func TestContainersFaultyEngine(t *testing.T) {
	cli := clitest.Engine(t)
	program, err := clitest.Static()
	if err != nil {
		t.Fatal(err)
	}
	run := func(t *testing.T, e *faultyEngine, seed int) (clitest.Result, string) {
		store := t.TempDir()
		p := clitest.Start(t, program, []string{"DOCKER_HOST=unix://" + e.path}, "run", "total", "--world", "docker", "--nodes", "2", "--budget", "all",
			"--nemesis", "kill,pause,partition", "--time-limit", "4s", "--interval", "1s", "--recovery", "1s", "--timeout", "500ms", "--seed", strconv.Itoa(seed), "--store", store)
		hangs := time.AfterFunc(3*time.Minute, func() { _ = p.Process.Kill() })
		defer hangs.Stop()
		d := p.Wait(t)
		dirs, _ := filepath.Glob(filepath.Join(store, "*"))
		if len(dirs) != 1 { // it did not come so far
			d.Want(t, clitest.ExitFailed, "torture failed: ", "see DOCKER_HOST")
			return d, ""
		}
		return d, dirs[0]
	}
	// Only the first run on an engine tries its faults in advance. The counted run must not be that one.
	if _, err := docker.Refusals(t.Context(), docker.Config{Binary: program}, docker.Kinds()); err != nil {
		t.Fatal(err)
	}
	whole := new(faultyEngine).start(t)
	run(t, whole, 0)
	requests := whole.asked.Load()
	type trial struct {
		at      int64
		wrong   string
		forGood bool
	}
	var trials []trial
	if os.Getenv("TORTURE_ENGINE") == "all" {
		for at := range requests {
			wrong := wrongs[int(at)%len(wrongs)]
			trials = append(trials, trial{at + 1, wrong, false}, trial{at + 1, "hang", true})
		}
	} else {
		trials = []trial{{requests / 4, "hang", true}, {requests / 3, "lie", false}, {requests / 2, "hang late", false}, {requests * 2 / 3, "cut", true}, {requests, "hang", false}}
	}
	slots := make(chan struct{}, 4)
	var all sync.WaitGroup
	defer all.Wait()
	for i, c := range trials {
		slots <- struct{}{}
		name := fmt.Sprintf("%d %s", c.at, c.wrong)
		if c.forGood {
			name += " for good"
		}
		all.Go(func() {
			defer func() { <-slots }()
			t.Run(name, func(t *testing.T) {
				e := (&faultyEngine{wrong: c.wrong, at: c.at, forGood: c.forGood}).start(t)
				d, dir := run(t, e, i+1) // those of one seed may have one name, if they begin at once
				if since := e.since.Load(); since > 0 {
					t.Logf("%v: exit %d, %v after it", e.what.Load(), d.Code, time.Since(time.Unix(0, since)).Round(time.Second))
				}
				switch d.Code {
				case clitest.ExitValid, clitest.ExitVacuous, clitest.ExitUnknown:
				case clitest.ExitFailed:
					says := func(words string) bool { return strings.Contains(d.Stderr, words) }
					if !says("torture failed: ") || !says("torture doctor ") && !says("torture clean ") && !says("see DOCKER_HOST") {
						t.Errorf("it does not say why, and what to do\n%s", d)
					}
				default:
					t.Errorf("%v: exit %d\n%s", e.what.Load(), d.Code, d)
				}
				if dir == "" {
					return
				}
				if c.forGood {
					clitest.Run(t, "clean", dir).Want(t, clitest.ExitValid)
				}
				clitest.NothingLeft(t, cli, dir)
			})
		})
	}
}

// Commands that only inspect or clean an engine also end if it mishandles requests.
// By default the test picks a few requests; with TORTURE_ENGINE=all it tries each.
func TestContainersFaultyEngineAside(t *testing.T) {
	clitest.Engine(t)
	program, err := clitest.Static()
	if err != nil {
		t.Fatal(err)
	}
	aside := func(t *testing.T, e *faultyEngine, command string) clitest.Result {
		p := clitest.Start(t, program, []string{"DOCKER_HOST=unix://" + e.path}, command)
		hangs := time.AfterFunc(3*time.Minute, func() { _ = p.Process.Kill() }) // one that is slow all the time is not yet one that hangs
		defer hangs.Stop()
		return p.Wait(t)
	}
	all := os.Getenv("TORTURE_ENGINE") == "all"
	t.Run("commands", func(t *testing.T) { // which wait most of the time, and so beside each other
		for _, command := range []string{"doctor", "clean"} {
			whole := new(faultyEngine).start(t)
			aside(t, whole, command)
			requests, step := whole.asked.Load(), int64(1)
			if !all {
				step = max(1, requests/3)
			}
			for at := int64(1); at <= requests; at += step {
				for _, forGood := range []bool{false, true} {
					if !all && forGood != (at/step%2 == 1) {
						continue
					}
					wrong := wrongs[(at/step)%int64(len(wrongs))]
					t.Run(fmt.Sprintf("%s %d %s %t", command, at, wrong, forGood), func(t *testing.T) {
						t.Parallel()
						e := (&faultyEngine{wrong: wrong, at: at, forGood: forGood}).start(t)
						d := aside(t, e, command)
						t.Logf("%v: exit %d, %v after it", e.what.Load(), d.Code, time.Since(time.Unix(0, e.since.Load())).Round(time.Second))
						switch {
						case d.Code == clitest.ExitValid, d.Code == clitest.ExitFailed && strings.Contains(d.Stderr, "torture failed: "):
						case d.Code == clitest.ExitUsage && strings.Contains(d.Stderr, "nothing removed"):
						default:
							t.Errorf("exit %d\n%s", d.Code, d)
						}
					})
				}
			}
		}
	})
	left := regexp.MustCompile(`doctor-\d+`).FindAllString(clitest.Run(t, "clean").Stdout, -1)
	if slices.Sort(left); len(left) > 0 {
		clitest.Run(t, append([]string{"clean"}, slices.Compact(left)...)...).Want(t, clitest.ExitValid)
	}
	if now := clitest.Run(t, "clean").Stdout; strings.Contains(now, "doctor-") {
		t.Errorf("cannot be cleaned:\n%s", now)
	}
}
