package images

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/docker/docker/client"
)

// withoutTimeout returns a client of the same engine that waits for answers as long as their
// contexts allow. The engine begins its answer to an import only after unpacking all files.
func withoutTimeout(cli *client.Client) (*client.Client, error) {
	dial := cli.Dialer() // includes TLS
	transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) }}
	return client.NewClientWithOpts(
		client.WithHost(cli.DaemonHost()),
		client.WithHTTPClient(&http.Client{Transport: transport, CheckRedirect: client.CheckRedirect}),
		client.WithVersion(cli.ClientVersion()),
	)
}

// outlasting returns a context that ends 30 s after ctx, for requests that create or remove something.
// The engine completes an interrupted request, and only its answer tells what to remove.
func outlasting(ctx context.Context) (context.Context, context.CancelFunc) {
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(30*time.Second, cancel) })
	return lasting, func() {
		stop()
		cancel()
	}
}

// A message is a line of the engine's answer to a pull, an import or a build.
type message struct {
	ID, Status, Stream string
	Error              string // API 1.48 deprecates it for ErrorDetail
	ErrorDetail        struct{ Message string }
	ProgressDetail     struct{ Current int64 }
}

// readMessages calls each for the messages of an answer, and closes it. It returns the error
// that the answer contains, if any.
func readMessages(answer io.ReadCloser, each func(message)) error {
	defer answer.Close()
	for d := json.NewDecoder(answer); ; {
		var m message
		switch err := d.Decode(&m); {
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		case m.ErrorDetail.Message != "" || m.Error != "":
			return errors.New(cmp.Or(m.ErrorDetail.Message, m.Error))
		}
		each(m)
	}
}
