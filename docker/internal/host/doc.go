// Package host runs one node (node.Node) as a real process: TCP between nodes,
// HTTP and JSON for clients and control, a file for the disk, the machine's
// clock. Containers run it, but it does not depend on them.
//
// # Stopping, dying, losing power
//
// Run returns nil after SIGTERM (the caller ends ctx) or POST /stop. Before it
// does, it finishes the step in progress with all its effects.
//
// After SIGKILL, all writes of the node are still there, since the page cache
// survives a process. A power loss also loses unsynced writes. POST /power
// simulates one at once, between two effects, and Run returns ErrPowerLost. If
// the process is paused or dead and cannot answer, kill it and create the file
// "power" in Config.Dir: the next boot drops the unsynced writes and removes
// the file. ExitCode returns the exit status for an error of Run.
//
// # Files in Config.Dir
//
//	disk.log       the node's disk; log.go has the format
//	records.jsonl  the node's records: {"lamport":N,"f":…,"value":…} a line.
//	               Besides those of Env.Role and Env.Record there are
//	               role {"role":…,"term":…}, panic {"error":…,"stack":[…]}, and
//	               sent {"messages":100,"bytes":…} every 100 messages or second.
//	               A breach of the contract is answered-twice or
//	               answered-unasked {"request":…,"type":…}, or
//	               livelock {"handler":…,"times":…}. Only complete lines count;
//	               the boot after a SIGKILL cuts off an incomplete last line.
//	life           number of boots so far, in decimal
//	clock.json     clock faults in force: they outlive the process, as they
//	               would on a machine whose clock is wrong
//	time.json      written by the harness: the run's time, which then replaces
//	               the machine's time of day in all clocks and Lamport times
//	power          exists: the next boot simulates a power loss
//	lock           held by the running process
//
// # Links
//
// A connection between nodes carries messages one way only, from the node that
// dialed to the one that listens at its peer port. So to cut only the messages
// from n1 to n2, drop at n2 the packets from n1 with n2's peer port as
// destination. Acknowledgements of messages from n2 to n1 come from n1's peer
// port, and pass.
// A link whose packets are dropped gives up after 2 s and dials anew four times
// a second, so it works again a fraction of a second after a heal.
//
// # HTTP
//
// All requests and answers are JSON; an error is {"error":"…"} with a status of
// 400 or more. Times are nanoseconds, settings of durations are written "1.5s".
// All but /op are answered even while the node is busy. Clients may use /op and
// /health. All else is control, and refused (403) unless the request comes to a
// loopback address. For a container, that is from its network namespace.
//
// POST /op {"f":"write","key":"x","value":1} is a client's operation; key and
// value may be absent, and "lamport" carries the sender's Lamport time.
//
//	200 {"type":"ok","value":…,"lamport":N}     and the answer's further fields
//	200 {"type":"fail","error":"…","lamport":N} it had no effect and never will
//	400                                         the request is invalid; no effect
//	504                                         no answer within Config.AnswerTimeout
//	connection closed                           the node stopped or died
//
// In the last two cases the operation may or may not have taken effect, or
// take effect later. Keep-alive connections do not outlive the process: a
// client should drop its idle ones when a node dies, or its next operation
// fails needlessly.
//
// GET /health is {"id","life","ready","role","term","now","wall","uptime",
// "lamport","counters":{…}}; ready is true once the node has booted. The
// counters begin with the process: steps, timers, records, requests, answers,
// answers_unclaimed (the client was gone), frames_sent, frames_dropped (queue
// full, connection lost), frames_rejected (undecodable), messages_received,
// messages_overflowed (to itself, with the inbox full), disk_bytes, disk_keys,
// disk_syncs, disk_compactions. GET /role is {"role","term"}.
//
// GET /clock is {"now","wall","true_wall","offset","drifted","rate","leases"}:
// the node's two clocks and the machine's, all read at one instant.
//
//	offset   wall - true_wall
//	drifted  the part of offset that drift has caused; it stays after the cure
//	rate     how fast the clocks run now; 1 is right
//	leases   the clock faults in force
//
// A lease is one of
//
//	{"id":"clock-1","shape":"jump","offset":"-2s"}
//	{"id":"clock-2","shape":"strobe","offset":"200ms","period":"50ms"}
//	{"id":"clock-3","shape":"drift","drift":0.1}
//
// POST /clock with a lease adds it, or replaces the one with the same id.
// DELETE /clock?id=clock-1 ends it, and DELETE /clock ends all. PUT /clock
// {"leases":[…]} replaces all leases. Each answers as GET does.
//
// POST /power simulates a power loss. The answer {"kept":N,"lost":N,"torn":B}
// says how many of the unsynced batches of writes survive. 409 means that the
// node had already ended in another way, and nothing is lost. POST /stop stops
// the node: {"stopped":true}.
//
// GET /peers/n2/ping?timeout=1s sends a ping over the link to n2 and waits for
// the pong, which comes back over n2's own link: {"to","pong":true,"rtt":N}, or
// {"to","pong":false} when none came in time. The node's algorithm takes no part
// in it, but a node with 4096 unhandled messages delays its links.
//
// A probe tests one direction of a link. POST /probe {"to":"n2","nonce":"abc"}
// at n1 sends a nonce once ({"sent":true}). GET /probes?from=n1 at n2 returns
// the last nonces that arrived, oldest first:
// {"probes":[{"from","nonce","lamport"}…]}. A delayed probe may arrive after a
// heal, so use each nonce once. GET /peers lists the links:
// {"peers":[{"id","connected","queued"}…]}.
//
// GET /records?from=N returns the bytes of records.jsonl from offset N, up to
// the end of a line. With wait=1s it waits that long for new ones.
package host
