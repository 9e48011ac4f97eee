package etcd

import (
	"errors"
	"net"
	"testing"
	"testing/synctest"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// streaming is a member whose streams send the responses of a test. nil breaks the stream.
type streaming struct {
	pb.UnimplementedWatchServer
	opened chan openedStream
}

type openedStream struct {
	start     int64
	responses chan *pb.WatchResponse
}

func (s *streaming) Watch(w pb.Watch_WatchServer) error {
	request, err := w.Recv()
	if err != nil {
		return err
	}
	stream := openedStream{request.GetCreateRequest().StartRevision, make(chan *pb.WatchResponse, 8)}
	s.opened <- stream
	for r := (&pb.WatchResponse{Header: &pb.ResponseHeader{Revision: 99}, Created: true}); r != nil && w.Send(r) == nil; {
		select {
		case r = <-stream.responses:
		case <-w.Context().Done():
			return nil
		}
	}
	return errors.New("the member crashed")
}

func changesAt(revisions ...int64) *pb.WatchResponse {
	r := &pb.WatchResponse{Header: &pb.ResponseHeader{Revision: 99}}
	for _, revision := range revisions {
		r.Events = append(r.Events, &mvccpb.Event{Kv: &mvccpb.KeyValue{ModRevision: revision, Value: []byte("7")}})
	}
	return r
}

func TestStreamStaysOpenBetweenWatches(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server, member := grpc.NewServer(), &streaming{opened: make(chan openedStream, 8)}
	pb.RegisterWatchServer(server, member)
	go server.Serve(l)
	defer server.Stop()
	c := Bare(system.Endpoint{Address: l.Addr().String(), Workload: "watch"}, false)
	defer c.Close()
	watch := func(after int64) string {
		op := histories.Op{F: "watch", Key: []byte(`"k0"`), Value: histories.Encode(map[string]int64{"after": after})}
		result, err := c.Do(t.Context(), op)
		if done, _ := system.Complete(op, result, err); done.Type != histories.OK {
			return done.Type.String() + " " + done.Error
		}
		return string(histories.Encode(result))
	}

	var stream openedStream
	for _, step := range []struct {
		after    int64
		opens    bool
		response *pb.WatchResponse
		want     string
	}{
		{4, true, changesAt(6, 5, 5), `[{"revision":6,"value":7},{"revision":5,"value":7},{"revision":5,"value":7}]`},
		{6, false, &pb.WatchResponse{Header: &pb.ResponseHeader{Revision: 9}}, `[{"progress":9}]`},
		{9, false, changesAt(8), `[{"revision":8,"value":7}]`},
		{9, false, nil, "fail it had no effect: the stream broke: rpc error: code = Unknown desc = the member crashed"},
		{9, true, changesAt(10), `[{"revision":10,"value":7}]`},
		{2, true, &pb.WatchResponse{Canceled: true, CompactRevision: 5}, "fail compacted"},
	} {
		if got := watch(step.after); got != "[]" {
			t.Fatalf("watch after %d without events: %s", step.after, got)
		}
		if step.opens {
			if stream = <-member.opened; stream.start != step.after+1 {
				t.Fatalf("watch after %d starts at revision %d", step.after, stream.start)
			}
		}
		stream.responses <- step.response
		got := "[]"
		for got == "[]" && len(member.opened) == 0 {
			got = watch(step.after)
		}
		if got != step.want || len(member.opened) > 0 {
			t.Fatalf("watch after %d: %s with %d surplus streams, want %s", step.after, got, len(member.opened), step.want)
		}
	}
}

func TestEventsOfAPrefix(t *testing.T) {
	s := &stream{streamID: streamID{prefix: "k"}}
	got := histories.Encode(s.eventsOf(&pb.WatchResponse{Events: []*mvccpb.Event{
		{Kv: &mvccpb.KeyValue{Key: []byte("k1"), ModRevision: 5, Value: []byte("7")}},
		{Kv: &mvccpb.KeyValue{Key: []byte("k2"), ModRevision: 6}, Type: clientv3.EventTypeDelete},
	}}))
	if want := `[{"key":"k1","revision":5,"value":7},{"key":"k2","revision":6,"value":null}]`; string(got) != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestSlowRequestLeavesResponsesInTheStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &stream{requests: make(chan []*pb.WatchRequest, 2), responses: make(chan *pb.WatchResponse, 1000)}
		s.responses <- &pb.WatchResponse{WatchId: 1, Canceled: true, CompactRevision: 5}
		for range crowd {
			other := changesAt(6)
			other.WatchId = 2
			s.responses <- other
		}
		s.responses <- changesAt(6)
		if events, err := s.next(t.Context(), watchRequest{Slow: true}); len(events) > 0 || err != nil {
			t.Fatalf("the slow request got %v, %v", events, err)
		}
		if events, err := s.next(t.Context(), watchRequest{}); len(events) != 1 || err != nil {
			t.Fatalf("the next request got %v, %v", events, err)
		}
		created, cancelled := <-s.requests, <-s.requests
		for i, r := range created {
			if id := r.GetCreateRequest().WatchId; id == 0 || id != cancelled[i].GetCancelRequest().WatchId {
				t.Fatalf("%v is undone by %v", r, cancelled[i])
			}
		}
	})
}
