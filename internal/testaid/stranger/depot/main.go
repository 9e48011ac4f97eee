// Command depot is a store of transactions, messages, locks and counters that knows nothing of
// torture. Tests run it in place of a user's system. It imports only the standard library.
//
//	depot [-defect NAME] [-log FILE] [-listen ADDRESS]    a node
//	depot client                                          the client program
//
// The node n1 applies one request after the other to a state machine, and syncs each to its log
// first. The other nodes forward their requests to n1. With -registers, they have copies of the
// registers instead.
package main

import (
	"flag"
	"log"
	"net"
	"os"
	"os/signal"
	"slices"
	"syscall"
)

// port is for clients and for peers.
const port = "4000"

// The defects that every workload can have.
const (
	noDisk     = "no-disk"     // n1 does not read its log at the start
	noSync     = "no-sync"     // n1 does not sync its log
	splitBrain = "split-brain" // a node that cannot reach n1 serves requests by itself
)

var (
	defect  = flag.String("defect", "", "the defect to introduce")
	logPath = flag.String("log", "/data/log", "the file of the data")
	listen  = flag.String("listen", ":"+port, "the address for clients and peers")
)

// A machine applies a request to the state of one workload. It is deterministic, so that a replay
// of the log restores the state.
type machine func(request) answer

// A service is the part of the store for one workload.
type service struct {
	start   func() machine // returns a machine with the initial state
	defects []string       // values of -defect that the machine understands
}

// services has the service of each workload. The file of a service adds it.
var services = map[string]service{}

func main() {
	flag.Parse()
	if flag.Arg(0) == "client" {
		runClient()
		return
	}
	known := []string{"", noDisk, noSync, splitBrain}
	for _, s := range services {
		known = append(known, s.defects...)
	}
	if !slices.Contains(known, *defect) {
		log.Fatalf("unknown defect %q", *defect)
	}
	if !slices.Contains([]string{"", causal, sequential}, *consistency) {
		log.Fatalf("unknown consistency %q", *consistency)
	}
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	s := openStore(*logPath)
	if *consistency != "" {
		s.replica = startReplica(s)
	}
	l, err := net.Listen("tcp", *listen)
	check(err)
	log.Print("listening at ", l.Addr())
	go serve(l, s)
	<-stop
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
