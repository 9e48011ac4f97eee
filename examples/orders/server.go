package main

import (
	"context"
	"encoding/json"
	"log"
	"net/http"
	"sync/atomic"
	"time"
)

// requestTimeout leaves a margin below the second that the API promises.
const requestTimeout = 600 * time.Millisecond

// serve answers HTTP requests until ctx ends and then lets open ones finish.
// Every request's context carries a deadline.
func serve(ctx context.Context, mux *http.ServeMux) error {
	mux.HandleFunc("GET /healthz", func(http.ResponseWriter, *http.Request) {})
	srv := &http.Server{
		Addr: env("LISTEN", ":8080"),
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			// A client that hangs up must not cost us a connection to the warehouse.
			ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), requestTimeout)
			defer cancel()
			mux.ServeHTTP(w, r.WithContext(ctx))
		}),
		ReadTimeout: 10 * time.Second,
		IdleTimeout: 2 * time.Minute,
	}
	failed := make(chan error, 1)
	go func() { failed <- srv.ListenAndServe() }()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
	}
	grace, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	if srv.Shutdown(grace) != nil {
		return srv.Close()
	}
	return nil
}

// lastLogged is the second in which a refusal was last logged.
var lastLogged atomic.Int64

// respond sends body as JSON, or a refusal if err is not nil. It logs at most
// one refusal a second.
func respond(w http.ResponseWriter, status int, body any, err error) {
	if err != nil {
		if now := time.Now().Unix(); lastLogged.Swap(now) != now {
			log.Printf("refused: %v", err)
		}
		status, body = http.StatusServiceUnavailable, problem{"unavailable, try again"}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // It fails only if the client has gone.
}

// problem is the body of an answer that is not a success.
type problem struct {
	Error string `json:"error"`
}
