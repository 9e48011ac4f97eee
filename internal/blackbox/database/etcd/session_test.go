package etcd

import (
	"context"
	"encoding/json"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/system"
)

// configOf returns the settings of a run with the namespace torture_1. env has names and values in turn.
func configOf(t testing.TB, url string, env ...string) database.Config {
	t.Helper()
	u, err := dburl.Parse(url)
	if err != nil {
		t.Fatal(err)
	}
	variables := map[string]string{}
	for i := 0; i < len(env); i += 2 {
		variables[env[i]] = env[i+1]
	}
	return database.Config{URL: u, FirstKey: 1, Getenv: func(name string) string { return variables[name] }}
}

// A session is a client with its test.
type session struct {
	database.Client
	t testing.TB
}

// sessionsOf returns a function that makes clients of one run, at the first host of its URL.
func sessionsOf(t testing.TB, config database.Config) func(workload string) session {
	t.Helper()
	d, err := New(config)
	if err != nil {
		t.Fatal(err)
	}
	return func(workload string) session {
		c, _ := d.Connect(t.Context(), system.Endpoint{Node: "n1", Address: config.URL.Hosts[0], Workload: workload})
		t.Cleanup(func() { c.Close() })
		return session{c, t}
	}
}

// do returns the result of an operation as JSON, or else its outcome and its error. key and value may be "".
func (s session) do(f, key, value string) string {
	op := histories.Op{F: f}
	if key != "" {
		op.Key = histories.Encode(key)
	}
	if value != "" {
		op.Value = json.RawMessage(value)
	}
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
	defer cancel()
	result, err := s.Do(ctx, op)
	if op, _ = system.Complete(op, result, err); op.Type != histories.OK {
		return op.Type.String() + " " + op.Error
	}
	return string(op.Value)
}

func (s session) expect(f, key, value, want string) {
	s.t.Helper()
	if got := s.do(f, key, value); got != want {
		s.t.Errorf("%s %s %.100s: got %.200s, want %s", f, key, value, got, want)
	}
}

// revision returns the result of an operation, which must be a whole number.
func (s session) revision(f, key, value string) (n int64) {
	s.t.Helper()
	if got := s.do(f, key, value); json.Unmarshal([]byte(got), &n) != nil {
		s.t.Fatalf("%s %s %s: got %s, want a number", f, key, value, got)
	}
	return n
}
