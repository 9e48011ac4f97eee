package record

import "time"

// TransferClaim records that the service has stored a key without an effect, as for a request in progress.
type TransferClaim struct {
	Key string `json:"key"` // the idempotency key
}

// TransferExecute records that a server begins to execute a request.
type TransferExecute struct {
	Key string `json:"key"` // the idempotency key
}

// TransferEffect records that a request has taken effect.
type TransferEffect struct {
	Key   string `json:"key"`                   // the idempotency key
	Bytes int    `json:"bytes" want:"unjudged"` // optional: the space that the transfer and its key take in the store; not judged
}

// TransferExpire records that the service has forgotten a key.
type TransferExpire struct {
	Key string        `json:"key"`                 // the idempotency key
	Age time.Duration `json:"age" want:"optional"` // optional: after how many nanoseconds, by the service's own clock
}

func (TransferClaim) Name() string   { return "claim" }
func (TransferExecute) Name() string { return "execute" }
func (TransferEffect) Name() string  { return "effect" }
func (TransferExpire) Name() string  { return "expire" }
