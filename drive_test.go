package torture_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/torture-harness/torture"
	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/linear"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/system"
)

func ExampleDrive() {
	var db sync.Map // in place of your database
	client := func(_ context.Context, op histories.Op) (any, error) {
		if op.F == "write" {
			db.Store(string(op.Key), op.Value)
			return op.Value, nil
		}
		value, _ := db.Load(string(op.Key))
		return value, nil
	}
	ctx := context.Background()
	ops := gen.Limit(1000, gen.Register(gen.Uniform(5), 100)) // or gen.TimeLimit, gen.Rate, …
	history, err := torture.Drive(ctx, run.Plan{Clients: 10, Generator: ops}, client)
	if err != nil {
		fmt.Println(err)
	}
	registers := linear.Linearizable(linear.Register(linear.RegisterOptions{}), linear.Options{})
	fmt.Println(registers.Check(ctx, history).Verdict)
	// Output: valid
}

// A minute of a database that reads from a copy, which lags: virtual time takes none.
func TestDriveInVirtualTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var primary, copied sync.Map
		client := func(_ context.Context, op histories.Op) (any, error) {
			time.Sleep(time.Millisecond)
			if op.F == "read" {
				value, _ := copied.Load(string(op.Key))
				return value, nil
			}
			primary.Store(string(op.Key), op.Value)
			time.AfterFunc(100*time.Millisecond, func() { copied.Store(string(op.Key), op.Value) })
			return op.Value, nil
		}
		ops := gen.TimeLimit(time.Minute, gen.Rate(50, gen.Register(gen.Uniform(3), 100)))
		h, err := torture.Drive(t.Context(), run.Plan{Clients: 5, Generator: ops}, client)
		if n := len(h.Calls()); err != nil || n < 2000 || h.Time(h.Len()-1) < histories.Time(50*time.Second) {
			t.Fatalf("%d calls, %v", n, err)
		}
		r := linear.Linearizable(linear.Register(linear.RegisterOptions{}), linear.Options{}).Check(t.Context(), h)
		if r.Verdict != checker.Invalid || r.Anomalies[0].Kind != "stale-read" {
			t.Errorf("%s: %s", r.Verdict, r.Why)
		}
	})
}

// What a client's error says of its operation.
func TestDriveErrors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		ops := gen.Seq(gen.Once("refuse", 1), gen.Once("lose", 2), gen.Once("hang", 3), gen.Once("never", 4))
		h, err := torture.Drive(ctx, run.Plan{Clients: 1, Generator: ops}, func(ctx context.Context, op histories.Op) (any, error) {
			switch op.F {
			case "refuse":
				return nil, fmt.Errorf("locked: %w", torture.ErrNoEffect)
			case "lose":
				return nil, errors.New("connection reset")
			}
			cancel()
			<-ctx.Done()
			return nil, ctx.Err()
		})
		if !errors.Is(err, context.Canceled) {
			t.Errorf("%v: want that of ctx", err)
		}
		var got []string
		for _, op := range h.All() {
			got = append(got, fmt.Sprintln(op.Process, op.Type, op.F, op.Error))
		}
		want := "0 invoke refuse \n 0 fail refuse locked: it had no effect\n 0 invoke lose \n 0 info lose connection reset\n 1 invoke hang \n"
		if s := fmt.Sprint(got); s[1:len(s)-1] != want {
			t.Errorf("got\n%s\nwant\n%s", s, want)
		}
	})
}

// Drive and the clients of a real system record the same outcome for the same result.
func TestOneContractForClients(t *testing.T) {
	for name, c := range map[string]struct {
		result any
		err    error
		want   string // type, value and error of the completion
		broken string // a part of the error that ends the run
	}{
		"result":              {result: 7, want: "ok 7 "},
		"mismatch":            {err: system.Mismatch, want: "fail 1 mismatch"},
		"wrapped mismatch":    {err: fmt.Errorf("revision 4: %w", system.Mismatch), want: "fail 1 mismatch"},
		"no effect":           {err: torture.ErrNoEffect, want: "fail 1 it had no effect"},
		"wrapped no effect":   {err: fmt.Errorf("locked: %w", torture.ErrNoEffect), want: "fail 1 locked: it had no effect"},
		"timeout before send": {err: fmt.Errorf("%w: %w", context.DeadlineExceeded, torture.ErrNoEffect), want: "fail 1 context deadline exceeded: it had no effect"},
		"timeout":             {err: context.DeadlineExceeded, want: "info 1 timeout"},
		"other error":         {err: errors.New("reset"), want: "info 1 reset"},
		"broken":              {err: fmt.Errorf("%w: no such table", system.ErrBroken), want: "info 1 the client is broken", broken: "no such table"},
		"no JSON":             {result: make(chan int), want: "info 1 the client is broken", broken: "its result of cas is not JSON"},
	} {
		t.Run(name, func(t *testing.T) {
			check := func(way string, op histories.Op, err error) {
				t.Helper()
				if got := fmt.Sprintf("%s %s %s", op.Type, op.Value, op.Error); got != c.want {
					t.Errorf("%s: %q, want %q", way, got, c.want)
				}
				if c.broken == "" && err != nil || c.broken != "" && !(errors.Is(err, system.ErrBroken) && strings.Contains(err.Error(), c.broken)) {
					t.Errorf("%s: error %v, want %q", way, err, c.broken)
				}
			}
			var client system.Client = torture.Client(func(context.Context, histories.Op) (any, error) { return c.result, c.err })
			op := histories.Op{F: "cas", Value: histories.Encode(1)}
			result, err := client.Do(t.Context(), op)
			op, err = system.Complete(op, result, err)
			check("Complete", op, err)

			synctest.Test(t, func(t *testing.T) {
				h, err := torture.Drive(t.Context(), run.Plan{Clients: 1, Generator: gen.Seq(gen.Once("cas", 1), gen.Once("cas", 2))}, client.Do)
				if ended := h.Len() == 2; ended != (c.broken != "") {
					t.Fatalf("Drive recorded %d ops: want 2 of a broken client, else 4", h.Len())
				}
				check("Drive", h.At(1), err)
			})
		})
	}
}
