package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"
)

// warehouseClient calls the warehouse.
type warehouseClient struct {
	base   string
	http   *http.Client
	checks chan struct{} // It limits the stock checks in flight.
}

// newWarehouseClient returns a client whose calls take at most 1.5 seconds.
func newWarehouseClient() *warehouseClient {
	transport := &http.Transport{DialContext: dial, MaxIdleConnsPerHost: 64, IdleConnTimeout: maxIdle}
	return &warehouseClient{
		base:   env("WAREHOUSE", "http://warehouse:8080"),
		http:   &http.Client{Transport: transport, Timeout: 1500 * time.Millisecond},
		checks: make(chan struct{}, 256),
	}
}

// call sends in and decodes the answer into out. Either may be nil.
func (c *warehouseClient) call(ctx context.Context, method, path string, in, out any) (err error) {
	var body []byte
	if in != nil {
		if body, err = json.Marshal(in); err != nil {
			return err
		}
	}
	req, err := http.NewRequestWithContext(ctx, method, c.base+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	resp, err := c.http.Do(req)
	if err == nil {
		body, err = io.ReadAll(resp.Body)
		resp.Body.Close()
	}
	switch {
	case err != nil:
		c.http.CloseIdleConnections() // They may be dead too.
		return err
	case resp.StatusCode != http.StatusOK:
		return fmt.Errorf("warehouse: %s", resp.Status)
	case out != nil:
		return json.Unmarshal(body, out)
	}
	return nil
}

// checkStock asks whether the warehouse can take an order. It tries once and
// leaves any retry to the customer.
func (c *warehouseClient) checkStock(ctx context.Context) error {
	select {
	case c.checks <- struct{}{}:
	default:
		return errBusy
	}
	check := func(ctx context.Context) error { return c.call(ctx, "GET", "/stock", nil, nil) }
	done := make(chan error, 1)
	go func() {
		defer func() { <-c.checks }()
		if defect == 5 {
			// Defect 5: the retries outlive the request, never back off, and
			// give up on an attempt sooner than a full backlog is served.
			done <- retry(50, 200*time.Millisecond, check)
			return
		}
		done <- check(ctx)
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// retry starts f once every interval, which is also its timeout, until it
// succeeds or the attempts are used up.
func retry(attempts int, interval time.Duration, f func(context.Context) error) (err error) {
	for range attempts {
		ctx, cancel := context.WithTimeout(context.Background(), interval)
		if err = f(ctx); err == nil {
			cancel()
			break
		}
		<-ctx.Done()
		cancel()
	}
	return err
}
