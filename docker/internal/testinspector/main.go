//go:build linux

// Command testinspector is a node for tests, which tells over HTTP what it sees inside its container.
//
//	testinspector PORT…     a node that listens at these ports
//	testinspector health    a health check, which leaves the file /data/checked
package main

import (
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"time"

	"github.com/google/nftables"
)

func main() {
	if slices.Contains(os.Args, "health") {
		if err := os.WriteFile("/data/checked", []byte("yes"), 0o644); err != nil {
			log.Fatal(err)
		}
		return
	}
	for _, port := range os.Args[1:] {
		go func() { log.Fatal(http.ListenAndServe(":"+port, http.HandlerFunc(serve))) }()
	}
	time.Sleep(time.Hour)
}

// serve answers /ACTION?ARGUMENT with the action's result, or with its error.
func serve(w http.ResponseWriter, r *http.Request) {
	result, err := perform(r.URL.Path[1:], r.URL.RawQuery)
	if err != nil {
		result = "error: " + err.Error()
	}
	fmt.Fprint(w, result)
}

func perform(action, argument string) (string, error) {
	switch action {
	case "read":
		content, err := os.ReadFile(argument)
		return string(content), err
	case "write":
		return "done", os.WriteFile(argument, []byte("written"), 0o644)
	case "list":
		names, err := filepath.Glob(argument + "/*")
		return fmt.Sprint(names), err
	case "owner":
		var s syscall.Stat_t
		err := syscall.Stat(argument, &s)
		return fmt.Sprintf("%d:%d", s.Uid, s.Gid), err
	case "dial":
		conn, err := net.DialTimeout("tcp", argument, time.Second)
		if err != nil {
			return "", err
		}
		return "connected to " + conn.RemoteAddr().String(), conn.Close()
	case "flush":
		conn := new(nftables.Conn)
		conn.FlushRuleset()
		return "done", conn.Flush()
	case "spin": // keeps threads busy for a minute
		const threads = 16
		runtime.GOMAXPROCS(threads + 1)
		for range threads {
			go func() {
				for end := time.Now().Add(time.Minute); time.Now().Before(end); {
				}
			}()
		}
		return "done", nil
	case "hog":
		return string(slices.Repeat([]byte{1}, 256<<20)), nil
	}
	return "", errors.New("unknown action")
}
