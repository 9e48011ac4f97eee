package main

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// runNode serves registers from memory. It is ready after /init, and has registers after /setup.
func runNode() {
	_, err := os.ReadFile("/keys/link")
	check(err)
	var initialised, setUp atomic.Bool
	var registers sync.Map
	leader := os.Getenv("LEADER")
	atLeader := func(pattern string, handle http.HandlerFunc) {
		http.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			switch {
			case leader != "":
				http.Redirect(w, r, "http://"+leader+listen+r.URL.Path, http.StatusTemporaryRedirect)
			case !initialised.Load() || !setUp.Load() && pattern != "/setup":
				http.Error(w, "not prepared", http.StatusConflict)
			default:
				handle(w, r)
			}
		})
	}
	http.HandleFunc("/alive", func(http.ResponseWriter, *http.Request) {})
	http.HandleFunc("/init", func(http.ResponseWriter, *http.Request) { initialised.Store(true) })
	atLeader("/setup", func(w http.ResponseWriter, _ *http.Request) { setUp.Store(true) })
	http.HandleFunc("/ready", func(w http.ResponseWriter, _ *http.Request) {
		if !initialised.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	atLeader("/read/{key}", func(w http.ResponseWriter, r *http.Request) {
		value, _ := registers.LoadOrStore(r.PathValue("key"), "null")
		fmt.Fprint(w, value)
	})
	atLeader("/write/{key}", func(_ http.ResponseWriter, r *http.Request) {
		if value, err := io.ReadAll(r.Body); err == nil {
			registers.Store(r.PathValue("key"), string(value))
		}
	})
	if leader != "" {
		go watch(leader)
	}
	check(http.ListenAndServe(listen, nil))
}

// watch logs a line whenever the leader ceases to answer.
func watch(leader string) {
	for reached := false; ; time.Sleep(50 * time.Millisecond) {
		before := reached
		if reached = get("http://"+leader+listen+"/alive") == nil; before && !reached {
			log.Print("lost contact with ", leader)
		}
	}
}
