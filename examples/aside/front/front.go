// Package front serves an embedded store or a payment service over HTTP.
package front

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"syscall"
)

// A Store is an open database.
type Store struct {
	Transact func(writes bool, body func(Tx) error) error // a commit is durable when it returns
	Conflict error                                        // the error of an aborted transaction, if there is one
	Admin    map[string]func() error                      // served at POST /admin/NAME
	Close    func() error
}

// Serve answers requests on port 8000 until SIGTERM. Then it closes the store.
func Serve(store Store) {
	http.HandleFunc("POST /txn", store.transaction)
	Run(store.Admin, store.Close)
}

// Run serves the default multiplexer and the admin commands on port 8000 until SIGTERM. Then it calls stop.
func Run(admin map[string]func() error, stop func() error) {
	ready := func(http.ResponseWriter, *http.Request) {}
	http.HandleFunc("GET /health", ready)
	http.HandleFunc("POST /setup", ready) // a server creates its schema itself
	for name, command := range admin {
		http.HandleFunc("POST /admin/"+name, func(w http.ResponseWriter, _ *http.Request) {
			if err := command(); err != nil {
				fail(w, name, err)
			}
		})
	}
	terminated := make(chan os.Signal, 1)
	signal.Notify(terminated, syscall.SIGTERM)
	server := &http.Server{Addr: ":8000"}
	log.Print("serving")
	go func() {
		if err := server.ListenAndServe(); !errors.Is(err, http.ErrServerClosed) {
			log.Fatal(err)
		}
	}()
	<-terminated
	if err := errors.Join(server.Shutdown(context.Background()), stop()); err != nil {
		log.Fatal("close: ", err)
	}
}

func (s Store) transaction(w http.ResponseWriter, r *http.Request) {
	var steps []Step
	if err := json.NewDecoder(r.Body).Decode(&steps); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	var results [][]string
	err := s.Transact(slices.ContainsFunc(steps, Step.Writes), func(tx Tx) (err error) {
		results, err = Perform(tx, steps)
		return err
	})
	switch {
	case err == nil:
		_ = json.NewEncoder(w).Encode(results) // the client may have left
	case errors.Is(err, s.Conflict):
		http.Error(w, "conflict", http.StatusConflict)
	default:
		fail(w, "transaction", err)
	}
}

func fail(w http.ResponseWriter, action string, err error) {
	log.Printf("%s: %v", action, err)
	http.Error(w, err.Error(), http.StatusInternalServerError)
}

// Setting returns the number in an environment variable. It ends the program if there is none.
func Setting(name string) int {
	n, err := strconv.Atoi(os.Getenv(name))
	if err != nil {
		log.Fatalf("%s=%q: want a number", name, os.Getenv(name))
	}
	return n
}
