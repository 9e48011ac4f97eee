package registry

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"time"

	"oras.land/oras-go/v2/registry/remote/errcode"
	"oras.land/oras-go/v2/registry/remote/retry"
)

// uploadRetries is the number of times that a failed upload begins again. The pauses add up to about 8 s.
const uploadRetries = 5

// retryUpload calls upload, and calls it again after a transient error. The HTTP client repeats only single
// requests. That does not suffice, since a registry rejects an upload's URL once it has received a part of the data.
func retryUpload(ctx context.Context, upload func() error) error {
	for attempt := 0; ; attempt++ {
		err := upload()
		if attempt == uploadRetries || !isTransient(err) {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(retry.DefaultBackoff(attempt, nil)):
		}
	}
}

// isTransient reports whether err is a broken connection, or the answer of a busy or failing registry.
// These answers have the status 408, 429 or 5xx.
func isTransient(err error) bool {
	var answer *errcode.ErrorResponse
	if errors.As(err, &answer) {
		transient, _ := retry.DefaultPredicate(&http.Response{StatusCode: answer.StatusCode}, nil)
		return transient
	}
	return errors.As(err, new(*url.Error))
}
