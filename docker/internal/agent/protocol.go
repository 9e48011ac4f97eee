// Package agent is the program that runs beside each node of a cluster in containers. It
// injects faults into the node's network, and observes them. The agent owns the network
// namespace that the node joins. So its rules stay in force, and it can answer, even
// while the node is paused or dead.
//
// The agent reads requests from its standard input and writes responses to its standard
// output, as one JSON value a line. It handles requests concurrently, and a response has
// the ID of its request. New lines of the node's record file are sent without a request,
// in responses without an ID.
//
// The agent disturbs only messages between nodes, and traffic between clients and nodes:
// see Rules. Its own input and output do not use that network. The agent also blocks
// connections to addresses outside the run.
package agent

import (
	"encoding/json"
	"time"

	"github.com/torture-harness/torture/system"
)

// A Request asks the agent for one action. Exactly one field besides ID is set.
type Request struct {
	ID     uint64  `json:"id"` // at least 1, and unique among unanswered requests
	Hello  *Hello  `json:"hello,omitempty"`
	Rules  *Rules  `json:"rules,omitempty"`
	Probe  *Probe  `json:"probe,omitempty"`
	Call   *Call   `json:"call,omitempty"`
	Write  *File   `json:"write,omitempty"`
	Disk   bool    `json:"disk,omitempty"`
	Tail   *Tail   `json:"tail,omitempty"`
	Able   bool    `json:"able,omitempty"`
	Listen *Listen `json:"listen,omitempty"`
	Ask    *Ask    `json:"ask,omitempty"`
	Mount  *Mount  `json:"mount,omitempty"`
	// Sync makes all writes to the mounted disks durable.
	Sync bool `json:"sync,omitempty"`
	// Power discards the unsynced writes of all mounted disks. The node must be down.
	Power bool `json:"power,omitempty"`
	// Dropped requests the counters of a foreign system's packets that Rules.Deaf has dropped.
	Dropped bool `json:"dropped,omitempty"`
	// Inspect requests Response.Tampered.
	Inspect bool `json:"inspect,omitempty"`
	// Load requests the processor load of the machine, measured for this time in ns.
	Load time.Duration `json:"load,omitempty"`
	// Control is a request about the disks, the clock or the connections of a foreign node. Its format is internal.
	Control string `json:"control,omitempty"`
}

// A Response is the result of a request, or contains new records.
type Response struct {
	ID     uint64  `json:"id,omitempty"`
	Error  string  `json:"error,omitempty"`  // why the request failed
	Links  []Link  `json:"links,omitempty"`  // result of a Probe
	Answer *Answer `json:"answer,omitempty"` // result of a Call, or of an Ask with Fetch
	// result of a Tail: the byte at which the next line begins
	Offset  int64             `json:"offset,omitempty"`
	Disk    *Disk             `json:"disk,omitempty"`    // result of Request.Disk
	Able    map[string]string `json:"able,omitempty"`    // maps each ability to "", or to the error of trying it
	Load    *Load             `json:"load,omitempty"`    // result of Request.Load
	Records *Records          `json:"records,omitempty"` // new records, sent without a request
	Refusal string            `json:"refusal,omitempty"` // result of an Ask that got a wrong answer
	Lost    int64             `json:"lost,omitempty"`    // result of Request.Power, in bytes
	Dropped map[string]int64  `json:"dropped,omitempty"` // result of Request.Dropped, by sender
	// Tampered means that the node has at some time changed or removed rules that were in force. It is a
	// result of Request.Rules and Request.Inspect, and needs Hello.Guard.
	Tampered bool `json:"tampered,omitempty"`
	// Control is the result of Request.Control, and a further one of Request.Power. Its format is internal.
	Control string `json:"control,omitempty"`
}

// Ask is a probe of the agent's own node. No rule disturbs it.
type Ask struct {
	Address string        `json:"address"`
	Probe   system.Probe  `json:"probe"`
	Timeout time.Duration `json:"timeout"`         // in ns
	Fetch   bool          `json:"fetch,omitempty"` // Response.Answer gets the node's answer
}

// Mount shows the directory Backing at the directory At, as a disk that can lose unsynced writes.
type Mount struct {
	Backing   string           `json:"backing"`
	At        string           `json:"at"`
	Writeback system.Writeback `json:"writeback"`
	Seed      uint64           `json:"seed"`
	SyncTime  time.Duration    `json:"sync-time,omitempty"` // of all disks of the node while it serves, in ns
}

// Hello tells the agent to which node it belongs. It must come before requests that
// concern the node, its files or its links. A later Hello replaces the earlier one.
type Hello struct {
	Node  string            `json:"node"`
	Peers map[string]string `json:"peers"` // IPv4 addresses of all other nodes by name
	// Hardware has the MAC addresses of the interfaces in Peers, by name. If it is set, the node
	// needs no ARP to reach its peers.
	Hardware map[string]string `json:"hardware,omitempty"`
	// Further are the interfaces of peers with several networks, besides those in Peers. Rules for a
	// peer apply to all of its addresses.
	Further []Interface `json:"further,omitempty"`
	// Ports are further TCP ports for clients.
	Ports []uint16 `json:"ports,omitempty"`
	// Guard means that the node has the privilege to change the packet filter.
	Guard bool `json:"guard,omitempty"`
	// HTTP is the TCP port for clients and control requests. Peer is the TCP port for
	// messages between nodes. The agents send probes to the UDP port Peer+1, and rules
	// for messages apply to probes too.
	HTTP uint16 `json:"http"`
	Peer uint16 `json:"peer"`
	// Data is the directory that the agent shares with the node.
	Data string `json:"data"`
	// Foreign means that the node was not written for torture. All packets from a peer's address
	// then count as messages, since a peer may speak over a connection that the node has opened.
	// Only probes use the port Peer.
	Foreign bool `json:"foreign,omitempty"`
}

// Interface is a network interface of a peer.
type Interface struct {
	Peer     string `json:"peer"`
	Address  string `json:"address"` // IPv4
	Hardware string `json:"hardware,omitempty"`
}

// Listen makes the agent answer TCP connections to the node's port before the node runs.
// With it, torture finds out at which addresses it can reach the node.
type Listen struct {
	Port uint16 `json:"port"`
	// Word is the complete answer. If it is "", the agent closes the port.
	Word string `json:"word,omitempty"`
}

// Rules are all disturbances of a node's network traffic. New rules replace the former
// ones at once. The zero Rules disturb nothing.
//
// All fields but Client concern messages between nodes, which are packets to a Peer port.
// Nodes send messages only over connections that they opened themselves. So packets in
// the other direction are just acknowledgements, which the rules let pass. This allows a
// network cut in one direction only. For foreign nodes, see Hello.Foreign.
type Rules struct {
	// Version orders rules. The agent refuses rules with a lower version than those in
	// force.
	Version uint64 `json:"version"`
	// Deaf lists the peers whose messages to this node are dropped.
	Deaf []string `json:"deaf,omitempty"`
	// Loss drops messages to this node at random. Each entry acts independently.
	Loss []Loss `json:"loss,omitempty"`
	// Hold delays messages to this node. The delays of several entries add up.
	Hold []Hold `json:"hold,omitempty"`
	// Duplicate sends messages to a peer twice, at random.
	Duplicate []Duplicate `json:"duplicate,omitempty"`
	// Rate limits the bandwidth of messages from this node. Messages that would wait
	// longer than Backlog allows are dropped.
	Rate []Rate `json:"rate,omitempty"`
	// Client drops all traffic between this node and clients. The agent can still reach
	// the node.
	Client bool `json:"client,omitempty"`
}

// Loss drops messages from one peer with a probability. If From is "", it applies to all
// peers.
type Loss struct {
	From        string  `json:"from,omitempty"`
	Probability float64 `json:"probability"`
}

// Hold delays messages from one peer with a probability. The delay is uniformly
// distributed over Delay ± Jitter. If From is "", it applies to all peers.
type Hold struct {
	From        string        `json:"from,omitempty"`
	Probability float64       `json:"probability"`
	Delay       time.Duration `json:"delay"` // in ns
	Jitter      time.Duration `json:"jitter,omitempty"`
}

// Duplicate sends messages to one peer twice with a probability.
type Duplicate struct {
	To          string  `json:"to"`
	Probability float64 `json:"probability"`
}

// Rate limits messages to one peer, in bytes per second. If To is "", all peers share the
// limit.
type Rate struct {
	To   string `json:"to,omitempty"`
	Rate int64  `json:"rate"`
}

// Backlog returns how long messages may wait for a limit of rate bytes per second. This
// is half a second, or the time for 6000 bytes if that is longer. Messages that would
// wait longer are dropped, as a router does. Otherwise TCP would fill the queue with
// minutes of data.
func Backlog(rate int64) time.Duration {
	return max(time.Second/2, time.Duration(6000*1e9/float64(rate)))
}

// Probe measures the links from this node to peers with UDP packets. The peers' agents
// answer each packet, and no rule disturbs the answers.
type Probe struct {
	To    []string      `json:"to"`
	Count int           `json:"count"` // packets to each peer
	Every time.Duration `json:"every"` // average time between two packets to a peer, ns
	Size  int           `json:"size"`  // bytes of a packet, including its IP and UDP headers
	Wait  time.Duration `json:"wait"`  // how long to wait for missing answers after the last packet, ns
	// At is the address to probe, if To is one peer with several. "" means that in Hello.Peers.
	At string `json:"at,omitempty"`
	// Burst is the number of packets that are sent without a pause; 0 means 1. A pause costs
	// more processor time than a packet.
	Burst int `json:"burst,omitempty"`
	// Dial also opens a TCP connection to the port at which the peer receives messages.
	Dial bool `json:"dial,omitempty"`
}

// A Link is the result of a Probe for one peer.
type Link struct {
	Peer       string `json:"peer"`
	Sent       int    `json:"sent"`                 // packets sent
	Got        int    `json:"got"`                  // packets that arrived, without duplicates
	Duplicates int    `json:"duplicates,omitempty"` // further arrivals of the same packets
	Overtaken  int    `json:"overtaken,omitempty"`  // packets that arrived after one sent later
	// one-way delays of the packets that arrived, in order of sending, ns
	Delays []time.Duration `json:"delays,omitempty"`
	// delays of the answers in ns; no rule disturbs answers, so the machine causes these
	// delays
	Back  []time.Duration `json:"back,omitempty"`
	Bytes int             `json:"bytes,omitempty"` // total size of the packets that arrived
	Span  time.Duration   `json:"span,omitempty"`  // from the first sending to the last arrival, ns
	// result of Probe.Dial: connected, refused, timeout, or another error
	Dialed string `json:"dialed,omitempty"`
}

// Call is an HTTP request to the agent's own node. It uses the loopback interface, which
// no rule disturbs.
type Call struct {
	Method  string        `json:"method"`
	Path    string        `json:"path"`
	Body    []byte        `json:"body,omitempty"`
	Timeout time.Duration `json:"timeout"` // in ns
}

// Answer is the node's answer to a Call.
type Answer struct {
	Status int    `json:"status"`
	Body   []byte `json:"body,omitempty"`
}

// File is a file to write to the shared directory. It replaces a file of the same name.
type File struct {
	Name    string `json:"name"`
	Content []byte `json:"content"`
}

// Disk describes which writes of the node a power loss would discard.
type Disk struct {
	Unsynced int  `json:"unsynced"` // number of writes that are not synced; bytes for a foreign node
	Doomed   bool `json:"doomed"`   // the node will discard these writes at its next start

	// Written is the number of bytes that a foreign node had written to its disks at Time, by the
	// agent's clock.
	Written int64     `json:"written,omitempty"`
	Time    time.Time `json:"time,omitzero"`
}

// Tail requests the complete lines of a file in the shared directory, from byte Offset
// on. Without Follow, the response comes after all existing lines were sent. With Follow,
// the response comes at once, and the agent keeps sending new lines until the next Tail
// with Follow.
type Tail struct {
	Name   string `json:"name"`
	Offset int64  `json:"offset"`
	Follow bool   `json:"follow,omitempty"`
}

// Records are complete lines of the file that a Tail requested. Offset is the position of
// the first byte.
type Records struct {
	Offset int64  `json:"offset"`
	Lines  string `json:"lines"`
}

// Load is the average load of the processors that the agent may use. Ready is the number of
// runnable threads, including running ones. It leaves out those that a CPU quota holds back.
type Load struct {
	Ready      float64       `json:"ready"`
	Processors int           `json:"processors"`
	For        time.Duration `json:"for"`            // duration of the measurement, ns
	Wait       time.Duration `json:"wait,omitempty"` // mean time that a thread waited for a processor, ns; 0: unknown
}

// Abilities of an agent, which are the keys of Response.Able.
const (
	AbleFilter    = "filter"    // drop packets
	AbleLoss      = "loss"      // drop packets at random
	AbleDuplicate = "duplicate" // send packets twice
	AbleQueue     = "queue"     // hold packets back
)

// Sabotage is an environment variable for tests of torture itself. With the value
// SabotageAck, the agent acknowledges rules but ignores them, which torture must detect.
const (
	Sabotage    = "TORTURE_SABOTAGE"
	SabotageAck = "ack"
)

// maxLine limits the size of a request, in bytes.
const maxLine = 8 << 20

func decode(line []byte) (Request, error) {
	var r Request
	err := json.Unmarshal(line, &r)
	return r, err
}
