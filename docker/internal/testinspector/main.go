//go:build linux

// Command testinspector is a node for tests, which tells over HTTP what it sees inside its container.
//
//	testinspector PORT…     a node that listens at these ports, and echoes UDP packets there
//	testinspector ACTION?ARGUMENT… [PORT…]    prints the results of these actions first, and ends if it has no port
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
	"strings"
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
	args := os.Args[1:]
	for ; len(args) > 0 && strings.Contains(args[0], "?"); args = args[1:] {
		action, argument, _ := strings.Cut(args[0], "?")
		fmt.Println(args[0], answer(action, argument))
		if len(args) == 1 {
			return
		}
	}
	for _, port := range args {
		go func() { log.Fatal(echo(port)) }()
		go func() { log.Fatal(http.ListenAndServe(":"+port, http.HandlerFunc(serve))) }()
	}
	time.Sleep(time.Hour)
}

// echo returns each UDP packet to its sender.
func echo(port string) error {
	conn, err := net.ListenPacket("udp", ":"+port)
	if err != nil {
		return err
	}
	for packet := make([]byte, 64); ; {
		n, from, err := conn.ReadFrom(packet)
		if err != nil {
			return err
		}
		_, _ = conn.WriteTo(packet[:n], from)
	}
}

// serve answers /ACTION?ARGUMENT.
func serve(w http.ResponseWriter, r *http.Request) {
	fmt.Fprint(w, answer(r.URL.Path[1:], r.URL.RawQuery))
}

// answer returns the action's result, or its error.
func answer(action, argument string) string {
	result, err := perform(action, argument)
	if err != nil {
		return "error: " + err.Error()
	}
	return result
}

// send sends a UDP packet, and waits for an answer.
func send(address string) error {
	conn, err := net.Dial("udp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = conn.Write([]byte("?"))
	if err != nil {
		return err
	}
	_ = conn.SetDeadline(time.Now().Add(5 * time.Second))
	_, err = conn.Read(make([]byte, 1))
	return err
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
	case "send":
		return "echoed", send(argument)
	case "post": // as send, without the wait for an answer
		conn, err := net.Dial("udp", argument)
		if err != nil {
			return "", err
		}
		defer conn.Close()
		_, err = conn.Write([]byte("?"))
		return "sent", err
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
