// Command e serves a map that seaweedfs/raft replicates. Reads go through the log too.
package main

import (
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"os"
	"strings"
	"time"

	"example.org/aside/front"
	"github.com/seaweedfs/raft"
	"github.com/seaweedfs/raft/protobuf"
)

// The library checks its quorum in whole seconds. With a timeout of one second, a healthy leader may step down.
const electionTimeout = 2 * time.Second

func main() {
	log.Print("state: starting")
	name, members := os.Getenv("TORTURE_NODE"), strings.Split(os.Getenv("TORTURE_NODES"), ",")
	address := func(member string) string { return "http://" + member + ":9000" }
	raft.RegisterCommand(new(transaction))
	transporter, state := raft.NewHTTPTransporter("/raft", electionTimeout), &machine{Values: values{}}
	server, err := raft.NewServer(name, "/data", candidate{transporter}, state, nil, address(name))
	check(err)
	server.SetElectionTimeout(electionTimeout)
	server.SetHeartbeatInterval(time.Duration(front.Setting("HEARTBEAT_MS")) * time.Millisecond)
	server.AddEventListener(raft.StateChangeEventType, func(e raft.Event) { log.Print("state: ", e.Value()) })
	server.AddEventListener(raft.CommitEventType, func(e raft.Event) { state.next = e.Value().(*raft.LogEntry).Index() })
	check(os.MkdirAll("/data/snapshot", 0o700))
	check(server.LoadSnapshot())
	check(server.Init())
	for _, member := range members {
		check(server.AddPeer(member, address(member)))
	}
	check(server.Start())
	if server.IsLogEmpty() {
		bootstrap(server)
	}
	peers := http.NewServeMux()
	transporter.Install(voter{server}, peers)
	go func() { log.Fatal(http.ListenAndServe(":9000", peers)) }()

	http.HandleFunc("POST /txn", func(w http.ResponseWriter, r *http.Request) { propose(server, w, r) })
	http.HandleFunc("GET /role", func(w http.ResponseWriter, _ *http.Request) { _ = json.NewEncoder(w).Encode(server.State()) })
	http.HandleFunc("GET /replica", func(w http.ResponseWriter, _ *http.Request) { _ = json.NewEncoder(w).Encode(state.sample()) })
	front.Run(map[string]func() error{"snapshot": server.TakeSnapshot}, func() error { server.Stop(); return nil })
}

func check(err error) {
	if err != nil {
		log.Fatal("open: ", err)
	}
}

// bootstrap appends the first entry, without which a node does not campaign. All nodes append the same one.
// So every leader is elected, and a node that has lost its log cannot found the cluster again.
func bootstrap(server raft.Server) {
	first := &protobuf.LogEntry{Index: 1, CommandName: raft.NOPCommand{}.CommandName()}
	server.AppendEntries(&raft.AppendEntriesRequest{Entries: []*protobuf.LogEntry{first}})
}

// A voter logs the votes that its node grants to others.
type voter struct{ raft.Server }

func (v voter) RequestVote(request *raft.RequestVoteRequest) *raft.RequestVoteResponse {
	response := v.Server.RequestVote(request)
	if response != nil && response.VoteGranted {
		logVote(request)
	}
	return response
}

// A candidate logs the votes of its node for itself.
type candidate struct{ raft.Transporter }

func (c candidate) SendVoteRequest(server raft.Server, peer *raft.Peer, request *raft.RequestVoteRequest) *raft.RequestVoteResponse {
	logVote(request)
	return c.Transporter.SendVoteRequest(server, peer, request)
}

func logVote(request *raft.RequestVoteRequest) {
	log.Printf("term %d: voted for %s", request.Term, request.CandidateName)
}

// propose answers a transaction once it is applied. The library's Do has no timeout, so it runs beside the request.
func propose(server raft.Server, w http.ResponseWriter, r *http.Request) {
	var t transaction
	if err := json.NewDecoder(r.Body).Decode(&t.Steps); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	var results any
	done := make(chan error, 1)
	go func() {
		var err error
		results, err = server.Do(&t)
		done <- err
	}()
	select {
	case <-time.After(5 * time.Second):
		http.Error(w, "timeout", http.StatusGatewayTimeout)
	case err := <-done:
		switch {
		case err == nil:
			_ = json.NewEncoder(w).Encode(results) // the client may have left
		case errors.Is(err, raft.NotLeaderError):
			http.Error(w, "not-leader", http.StatusMisdirectedRequest)
		default:
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	}
}
