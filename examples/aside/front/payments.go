package front

import (
	"context"
	"encoding/json"
	"log"
	"net/http"
	"time"
)

// Payments is a service that accepts payments, and charges each of them later. The id of a payment is ACCOUNT/KEY.
type Payments struct {
	Pay               func(ctx context.Context, id string) error // a repeat has no further effect
	Accepted, Charged func(ctx context.Context, prefix string) (ids []string, err error)
	Close             func() error
}

// ServePayments answers requests on port 8000 until SIGTERM. Then it closes the service.
func ServePayments(p Payments) {
	http.HandleFunc("POST /pay/{id...}", func(w http.ResponseWriter, r *http.Request) {
		if err := p.Pay(r.Context(), r.PathValue("id")); err != nil {
			fail(w, "pay", err)
		}
	})
	for name, list := range map[string]func(context.Context, string) ([]string, error){"payments": p.Accepted, "charges": p.Charged} {
		http.HandleFunc("POST /"+name+"/{account}", func(w http.ResponseWriter, r *http.Request) {
			ids, err := list(r.Context(), r.PathValue("account")+"/")
			if err != nil {
				fail(w, name, err)
				return
			}
			_ = json.NewEncoder(w).Encode(ids) // the client may have left
		})
	}
	Run(nil, p.Close)
}

// Insist repeats an action until it succeeds.
func Insist(name string, action func() error) {
	for err := action(); err != nil; err = action() {
		log.Printf("%s: %v", name, err)
		time.Sleep(500 * time.Millisecond)
	}
}
