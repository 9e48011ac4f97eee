// Command usher is a store of registers that needs what Kafka and Redis Cluster need: jobs before and
// after its start, and a client that resolves advertised names. It imports only the standard library.
//
//	usher node              a node; it needs /keys/link, and redirects clients to $LEADER if that is set
//	usher keys [URL…]       a job that writes /keys, and then waits until the URLs answer
//	usher init URL…         a job that gets each URL; its first attempt fails
//	usher client FILE       the client program; FILE must exist
//	usher page              a web page
//	usher counter DIR       a server that passes each request to a clerk, as a file in DIR
//	usher clerk DIR         a worker without a port, which answers the requests in DIR
//	usher exists PATH       a health check
//	usher exit CODE         a process that ends at once
package main

import (
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"strconv"
	"time"
)

const listen = ":4000"

func main() {
	log.SetFlags(0)
	switch args := os.Args[2:]; os.Args[1] {
	case "node":
		runNode()
	case "keys":
		check(errors.Join(os.WriteFile("/keys/key", []byte("secret"), 0o600), os.Symlink("key", "/keys/link")))
		for _, url := range args {
			for get(url) != nil {
				time.Sleep(50 * time.Millisecond)
			}
		}
	case "init":
		if os.Mkdir("/data/tried", 0o700) == nil {
			log.Fatal("the first attempt fails")
		}
		for _, url := range args {
			check(get(url))
		}
		log.Print("the cluster is initialised")
	case "client":
		_, err := os.Stat(args[0])
		check(err)
		runClient()
	case "page":
		log.Print("serving a page")
		check(http.ListenAndServe(listen, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>") })))
	case "counter":
		runCounter(args[0])
	case "clerk":
		runClerk(args[0])
	case "exists":
		_, err := os.Stat(args[0])
		check(err)
	case "exit":
		code, err := strconv.Atoi(args[0])
		check(err)
		log.Print("my last words")
		os.Exit(code)
	}
}

// get returns an error unless url answers with the status 200 within 300 ms.
func get(url string) error {
	r, err := (&http.Client{Timeout: 300 * time.Millisecond}).Get(url)
	if err != nil {
		return err
	}
	if r.Body.Close(); r.StatusCode != http.StatusOK {
		return errors.New(r.Status)
	}
	return nil
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
