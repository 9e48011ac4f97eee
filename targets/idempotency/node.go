// Package idempotency implements a payment service whose clients can repeat a request without
// paying twice. Each transfer has a key that the client chooses. The service executes it once,
// and gives the same reply to all requests with that key.
//
// It follows the IETF draft "The Idempotency-Key HTTP Header Field", draft-ietf-httpapi-idempotency-key-header,
// and Leach, "Implementing Stripe-like Idempotency Keys in Postgres", 2017.
//
// Servers have no state of their own. They use one durable store, which changes several records
// atomically, if none of them has changed since the server read it.
//
//  1. A server reads the record of the key. If another request has finished, its reply is
//     repeated. If one is in progress, the client is told so.
//  2. Otherwise the server claims the key: it writes a record with its name and the payload. If
//     it fails, another server takes the claim over after a while.
//  3. The server changes the balances and stores the reply with the key, in one atomic batch.
//     The batch has no effect if another server has taken over the claim.
//
// The store forgets keys after the retention time. After that, a repeated request is a new one.
//
// Clients can also use callers, which send requests to servers and repeat them.
//
// # Records
//
// Servers add the records execute and reply to the history, and the store adds claim, effect and
// expire, which docs/reference/generated/records.md describes.
//
// Callers add the records of package resilience.
//
// This package is part of torture's implementation, and is not meant for users.
package idempotency

import (
	"encoding/json"
	"time"

	"github.com/torture-harness/torture/node"
)

// Messages is the codec of the messages between servers and the store.
var Messages = node.Messages(get{}, got{}, commit{}, committed{}, ask{}, told{})

// These are the messages between a server and the store. The server numbers its steps, and
// repeats a message until it has the answer.
type (
	// step identifies a question of a server, and its answer.
	step struct {
		Attempt string
		Number  int
	}
	// get asks for records.
	get struct {
		step
		Keys   []string
		Ledger bool // also asks for all transfers
	}
	got struct {
		step
		Life    int         // number of the store's start
		Records []versioned // in the order of the keys; zero if there is none
		Ledger  []entry
		Entries int // length of the ledger
	}
	// commit asks for changes, which are made together or not at all.
	commit struct {
		step
		Life    int // of the store when the server read the records
		If      []condition
		Puts    []put
		Entries []entry // new transfers in the ledger
	}
	committed struct {
		step
		OK      bool
		Version int  // of the written records
		Reset   bool // the store has restarted; the server must find out whether the changes were made
	}
	// condition says that a record has not changed since the server read it.
	condition struct {
		Key     string
		Version int // 0: there is no record
	}
	// put changes a record, or deletes it if the value is nil.
	put struct {
		Key   string
		Value json.RawMessage
	}
	// versioned is the record that the store has under a key.
	versioned struct {
		Value   json.RawMessage
		Version int           // number of the batch that wrote it
		Age     time.Duration // since it was written, or since the store started
	}
)

// These are the messages between a caller and a server.
type (
	// ask is an attempt to execute a client's request. A server executes it once, even if the
	// network repeats it: it belongs to a connection, which a restart of the server ends.
	ask struct {
		Call  string // name of the attempt
		Life  int    // number of the server's start: it identifies the connection
		F     string
		Value json.RawMessage
	}
	// told is the answer.
	told struct {
		Call  string
		Value json.RawMessage
		Field string // name of a further field of the answer, or ""
		Extra json.RawMessage
		Error string // why the request had no effect; "": it had
		Life  int    // not 0: the connection is another one, and this process has not executed the request
	}
)

// transfer is the argument of the operation transfer.
type transfer struct {
	Key    string `json:"key,omitempty"`
	From   string `json:"from"`
	To     string `json:"to"`
	Amount int    `json:"amount"`
}

// reply is what a successful transfer returns to the client.
type reply struct {
	ID string `json:"id"` // name of the transfer in the ledger
}

// entry is a transfer in the ledger.
type entry struct {
	ID string `json:"id"`
	transfer
}

// Errors with which servers answer.
const (
	inProgress = "a request with this key is in progress"
	mismatch   = "the key was used for another transfer"
	overdrawn  = "the balance is too low"
	busy       = "too many transfers of these accounts"
	invalid    = "invalid transfer: want a key, two accounts and an amount from 1 on"
	noClients  = "the store takes requests from servers only"
)

const (
	repeatAfter = 50 * time.Millisecond  // time until a message without an answer is repeated
	giveUpAfter = 900 * time.Millisecond // time after which no client waits for an answer
	claimFor    = time.Second            // time after which another server may take over a claim
	forgetAfter = 10 * time.Second       // time for which a node recognizes a message that the network repeats
	triesMax    = 3                      // executions of a transfer whose accounts change meanwhile
)
