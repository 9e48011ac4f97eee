package main

import (
	"encoding/json"
	"errors"
	"net"
	"os"
	"slices"
	"sync"
	"time"
)

// peerTimeout is the time after which a node gives up a request to a peer.
const peerTimeout = 400 * time.Millisecond

// message is a request or an answer. A connection carries one of each. So a node hears its peers'
// answers at ports that no declaration names.
type message struct {
	Do       string  `json:"do,omitempty"`
	Key      string  `json:"key,omitempty"`
	Elements []int64 `json:"elements,omitempty"`
	Error    string  `json:"error,omitempty"`

	Deadline time.Time `json:"deadline,omitzero"` // when the caller gives up, with the defect emptyAnswer
}

func call(address string, m message, timeout time.Duration) ([]int64, error) {
	deadline := time.Now().Add(timeout)
	if has(emptyAnswer) {
		m.Deadline = deadline
	}
	conn, err := (&net.Dialer{Deadline: deadline}).Dial("tcp4", address)
	if err != nil && !has(uncheckedDial) {
		return nil, err
	}
	defer conn.Close()
	var answer message
	err = errors.Join(conn.SetDeadline(deadline), json.NewEncoder(conn).Encode(m), json.NewDecoder(conn).Decode(&answer))
	if answer.Error != "" {
		err = errors.New(answer.Error)
	}
	return answer.Elements, err
}

type server struct {
	*replica
	nodes   []string
	givenUp sync.Map // peers, with the defect noReconnect

	nameless bool // see the defect emptyName
}

func (s *server) serve(l net.Listener) {
	for {
		conn, err := l.Accept()
		check(err)
		go func() {
			defer conn.Close()
			var m message
			if json.NewDecoder(conn).Decode(&m) == nil {
				_ = json.NewEncoder(conn).Encode(s.answer(m)) // the caller times out otherwise
			}
		}()
	}
}

func (s *server) answer(m message) message {
	if s.nameless && m.Do != "ping" {
		return message{Error: "this node has no name"}
	}
	ok := true
	switch m.Do {
	case "ping":
		return message{Do: "pong", Key: os.Getenv("TORTURE_NODE")}
	case "time":
		return message{Elements: []int64{time.Now().Unix()}}
	case "exit":
		os.Exit(3)
	case "merge":
		if has(emptyAnswer) && time.Now().After(m.Deadline) {
			return message{} // on the assumption that the caller no longer waits
		}
		m.Elements = s.merge(m)
	case "add":
		_, ok = s.quorum(m)
		ok = ok || has(earlyAck)
	case "read":
		if m.Elements, ok = s.quorum(m); ok {
			_, ok = s.quorum(m)
		}
		ok = ok || has(localReads)
	}
	if !ok {
		return message{Error: "no quorum"}
	}
	return m
}

// quorum merges m into all replicas. It returns the union of their sets, and whether a majority
// has answered.
func (s *server) quorum(m message) (union []int64, ok bool) {
	m.Do = "merge"
	answers := make(chan *[]int64, len(s.nodes))
	for _, node := range s.nodes {
		go func() { answers <- s.ask(node, m) }()
	}
	for heard, left := 0, len(s.nodes); left > 0 && !ok; left-- {
		if set := <-answers; set != nil {
			heard++
			union, ok = append(union, *set...), heard > len(s.nodes)/2
		}
	}
	slices.Sort(union)
	return slices.Compact(union), ok
}

// ask returns the set of a node after it has merged m, or nil.
func (s *server) ask(node string, m message) *[]int64 {
	if node == os.Getenv("TORTURE_NODE") {
		return new(s.merge(m))
	}
	if _, gone := s.givenUp.Load(node); gone {
		return nil
	}
	set, err := call(node+".:"+port, m, peerTimeout)
	if os.IsTimeout(err) && has(noReconnect) {
		s.givenUp.Store(node, true)
	}
	if err != nil {
		return nil
	}
	return &set
}
