// Command orders is a small order service. Its argument selects the role api,
// worker or warehouse, or health, which probes a role on the same host.
package main

import (
	"cmp"
	"context"
	"errors"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"
)

// defect is the number of the defect that is switched on, or 0 for none.
var defect int

func main() {
	var err error
	if defect, err = strconv.Atoi(env("DEFECT", "0")); err != nil || defect < 0 || defect > 6 {
		log.Fatal("DEFECT must be a number from 0 to 6")
	}
	roles := map[string]func(context.Context) error{
		"api": runAPI, "worker": runWorker, "warehouse": runWarehouse, "health": probe,
	}
	if len(os.Args) != 2 || roles[os.Args[1]] == nil {
		log.Fatal("usage: orders api|worker|warehouse|health")
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	if err := roles[os.Args[1]](ctx); err != nil {
		log.Fatal(err)
	}
}

// env returns an environment variable, or fallback if it is empty.
func env(name, fallback string) string { return cmp.Or(os.Getenv(name), fallback) }

// probe reports whether the role that listens on this host is alive.
func probe(context.Context) error {
	_, port, err := net.SplitHostPort(env("LISTEN", ":8080"))
	if err != nil {
		return err
	}
	client := http.Client{Timeout: time.Second}
	resp, err := client.Get("http://127.0.0.1:" + port + "/healthz")
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return errors.New(resp.Status)
	}
	return nil
}

// repeat runs step until ctx ends. Each run gets two seconds and returns how
// long to rest before the next.
func repeat(ctx context.Context, name string, step func(context.Context) (time.Duration, error)) {
	for ctx.Err() == nil {
		stepCtx, cancel := context.WithTimeout(ctx, 2*time.Second)
		rest, err := step(stepCtx)
		cancel()
		if err != nil {
			log.Printf("%s: %v", name, err)
			rest = 250 * time.Millisecond
		}
		time.Sleep(rest)
	}
}
