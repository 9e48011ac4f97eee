package main

import (
	"bytes"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"os"
	"time"
)

type request struct {
	F, Key, Address string
	Value           json.RawMessage
	Timeout         float64
}

type answer struct {
	Setup bool            `json:"setup,omitempty"`
	Type  string          `json:"type,omitempty"`
	Value json.RawMessage `json:"value,omitempty"`
	Error string          `json:"error,omitempty"`
}

func runClient() {
	for in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout); ; {
		var r request
		if in.Decode(&r) != nil {
			return
		}
		check(out.Encode(perform(r)))
	}
}

// perform follows redirections, as package http does by default.
func perform(r request) answer {
	url := "http://" + r.Address + "/" + r.F
	switch r.F {
	case "hello":
		log.Print("my node is at ", r.Address)
		return answer{Setup: true}
	case "read", "write":
		url += "/" + r.Key
	}
	client := http.Client{Timeout: time.Duration(r.Timeout * float64(time.Second))}
	response, err := client.Post(url, "application/json", bytes.NewReader(r.Value))
	if err != nil {
		return answer{Type: "info", Error: err.Error()}
	}
	defer response.Body.Close()
	switch body, err := io.ReadAll(response.Body); {
	case response.StatusCode == http.StatusConflict:
		return answer{Type: "fail", Error: "not prepared"}
	case err != nil || response.StatusCode != http.StatusOK || len(body) > 0 && !json.Valid(body):
		return answer{Type: "info", Error: "unexpected answer " + string(body)}
	default:
		return answer{Type: "ok", Value: body}
	}
}
