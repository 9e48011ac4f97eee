package etcd

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

// slowCompactor answers each compaction after a second, with the next of its errors.
type slowCompactor struct {
	pb.KVClient
	errs []error
}

func (s *slowCompactor) Compact(context.Context, *pb.CompactionRequest, ...grpc.CallOption) (_ *pb.CompactionResponse, err error) {
	time.Sleep(time.Second)
	err, s.errs = s.errs[0], s.errs[1:]
	return nil, err
}

func TestCompactionFailsOnlyIfNeitherRequestHadAnEffect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		timeout := context.DeadlineExceeded
		for _, c := range []struct{ first, second, want error }{
			{timeout, nil, nil},
			{timeout, errUnreachable, timeout},
			{errUnreachable, timeout, timeout},
			{errUnreachable, errUnreachable, errUnreachable},
		} {
			if got := CompactAt(t.Context(), &slowCompactor{errs: []error{c.first, c.second}}, 7); got != c.want {
				t.Errorf("%v, then %v: got %v, want %v", c.first, c.second, got, c.want)
			}
		}
	})
}
