package probe

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/torture-harness/torture/system"
)

func TestAnswers(t *testing.T) {
	mux := http.NewServeMux()
	mux.HandleFunc("/role", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "leader") })
	mux.Handle("/elsewhere", http.RedirectHandler("/role", http.StatusFound))
	server := httptest.NewServer(mux)
	defer server.Close()
	const raw = "GET /role HTTP/1.0\r\n\r\n"
	for refused, probes := range map[bool][]system.Probe{
		false: {{}, {Path: "/role"}, {Path: "/role", Want: "leader"}, {Send: raw}, {Send: raw, Want: "leader"}},
		true:  {{Path: "/absent"}, {Path: "/elsewhere"}, {Path: "/role", Want: "follower"}, {Send: raw, Want: "follower"}},
	} {
		for _, p := range probes {
			err := Ask(t.Context(), server.Listener.Addr().String(), p, time.Minute)
			if errors.As(err, new(Refusal)) != refused || !refused && err != nil {
				t.Errorf("%+v: %v, want a refusal: %v", p, err, refused)
			}
		}
	}
}

// The kernel accepts connections for a paused process, which is no answer.
func TestSilence(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	for _, p := range []system.Probe{{Path: "/"}, {Send: "PING"}, {Want: "hello"}} {
		if err := Ask(t.Context(), l.Addr().String(), p, 20*time.Millisecond); err != context.DeadlineExceeded {
			t.Errorf("%+v: %v", p, err)
		}
	}
}
