//go:build linux

package agent

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
)

// answerMax limits the body of the node's answer, in bytes.
const answerMax = 4 << 20

// loopback is the client for requests to the node. It opens a connection for each
// request, so that none depends on a node's earlier process.
var loopback = &http.Client{Transport: &http.Transport{DisableKeepAlives: true, Proxy: nil}}

// call sends the request c to the node, which listens on port of the loopback interface.
func call(ctx context.Context, port uint16, c Call) (*Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, c.Method, fmt.Sprintf("http://127.0.0.1:%d%s", port, c.Path), bytes.NewReader(c.Body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := loopback.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, answerMax))
	if err != nil {
		return nil, fmt.Errorf("%s %s: read the answer: %w", c.Method, c.Path, err)
	}
	return &Answer{Status: resp.StatusCode, Body: body}, nil
}
