package etcd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// watchWait is the time for which a watch waits for its first event. A member serves the streams
// that lag behind every 100 ms.
const watchWait = 200 * time.Millisecond

const errCompacted system.NoEffect = "compacted"

// change and progress are the events in the result of a watch.
type (
	change struct {
		Key      string `json:"key,omitempty"`
		Revision int64  `json:"revision"`
		Value    any    `json:"value"` // nil: a delete
	}
	progress struct {
		Progress int64 `json:"progress"`
	}
)

// A watchRequest is the argument of a watch.
type watchRequest struct {
	After        int64
	Prefix       string
	Slow, Future bool
	ChangesOnly  bool `json:"changes-only"`
}

// A streamID tells the streams of a client apart. It has a key or a prefix.
type streamID struct {
	namespace   string // precedes key and prefix in the store
	key, prefix string
	future      bool
}

// A stream is the watch of a key or a prefix. It stays open between requests, so that it crosses faults.
// It does not require a leader, since a member that has lost its leader would end it.
type stream struct {
	streamID
	position  int64 // the greatest revision that requests have got
	requests  chan []*pb.WatchRequest
	responses chan *pb.WatchResponse
	err       error // why the stream has ended; valid once responses is closed
	cancel    context.CancelFunc

	crowded   bool  // see setCrowded
	cancelled int64 // the greatest ID of a cancelled watch; the stream's own has the ID 0
}

// watch returns the next events of a key or a prefix. It opens a new stream unless the request begins
// where the open one stands.
func (c *Client) watch(ctx context.Context, key string, op histories.Op) ([]any, error) {
	request, err := argument[watchRequest](op)
	if err != nil {
		return nil, err
	}
	id := streamID{c.namespace, key, request.Prefix, request.Future}
	s := c.streams[id]
	if s == nil || s.position != request.After {
		c.closeStream(id)
		if err := c.Link.open(ctx); err != nil {
			return nil, err
		}
		s = openStream(c.Link.withToken(context.Background()), pb.NewWatchClient(c.Link.conn), id, request.After)
		c.streams[id] = s
	}
	events, err := s.next(ctx, request)
	if err != nil {
		c.closeStream(id)
		c.Link.heed(err)
	}
	if len(events) > 0 {
		return events, nil // the next request finds out about the error
	}
	return events, err
}

func (c *Client) closeStream(id streamID) {
	if s := c.streams[id]; s != nil {
		s.cancel()
		delete(c.streams, id)
	}
}

// openStream returns a stream of the changes after a revision. It does not wait for the member.
func openStream(ctx context.Context, member pb.WatchClient, id streamID, after int64) *stream {
	ctx, cancel := context.WithCancel(ctx)
	s := &stream{streamID: id, position: after, requests: make(chan []*pb.WatchRequest, 2), responses: make(chan *pb.WatchResponse, 256), cancel: cancel}
	s.send(s.creation(0, after+1))
	go func() {
		defer close(s.responses)
		s.err = s.receive(ctx, member)
	}()
	return s
}

// creation returns the request for a watch from the revision start on. 0 stands for the member's next revision.
func (id streamID) creation(watchID, start int64) *pb.WatchRequest {
	create := &pb.WatchCreateRequest{Key: []byte(id.namespace + id.key), StartRevision: start, WatchId: watchID}
	if id.prefix != "" {
		create.Key, create.RangeEnd = []byte(id.namespace+id.prefix), []byte(clientv3.GetPrefixRangeEnd(id.namespace+id.prefix))
	}
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}
}

// send queues requests for the member, and reports whether the queue had room.
func (s *stream) send(requests ...*pb.WatchRequest) bool {
	select {
	case s.requests <- requests:
		return true
	default:
		return false
	}
}

// receive passes on the member's responses until the stream breaks or ctx ends.
func (s *stream) receive(ctx context.Context, member pb.WatchClient) error {
	w, err := member.Watch(ctx, grpc.MaxCallRecvMsgSize(math.MaxInt32))
	if err != nil {
		return err
	}
	go func() {
		for {
			select {
			case requests := <-s.requests:
				for _, r := range requests {
					w.Send(r) // its error also ends Recv
				}
			case <-ctx.Done():
				return
			}
		}
	}()
	for {
		r, err := w.Recv()
		if err != nil {
			return err
		}
		select {
		case s.responses <- r:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// next returns the events that have arrived. If there are none, it may ask for a progress event, and
// waits up to watchWait. A slow request always lasts that long. After an error the stream is of no further use.
func (s *stream) next(ctx context.Context, request watchRequest) ([]any, error) {
	s.setCrowded(request.Slow)
	if len(s.responses) == 0 && !request.ChangesOnly {
		s.send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}})
	}
	ctx, cancel := context.WithTimeout(ctx, watchWait)
	defer cancel()
	events, taken := []any{}, 0
	for request.Slow || len(events) == 0 || len(s.responses) > 0 {
		if request.Slow && taken >= slowBytes {
			<-ctx.Done()
			break
		}
		select {
		case <-ctx.Done():
			return events, nil
		case r, open := <-s.responses:
			switch {
			case !open:
				return events, fmt.Errorf("%w: the stream broke: %w", system.ErrNoEffect, classify(s.err))
			case r.WatchId > 0: // see setCrowded
			case r.CompactRevision != 0:
				return events, errCompacted
			case r.Canceled:
				reason := errors.New(strings.TrimPrefix(r.CancelReason, "rpc error: code = Unauthenticated desc = "))
				return events, fmt.Errorf("%w: the member ended the watch: %w", system.ErrNoEffect, classify(reason))
			case !r.Created:
				events = append(events, s.eventsOf(r)...)
			}
			taken += sizeOf(r)
		}
	}
	return events, nil
}

// eventsOf returns the events of a response as they are, and moves the stream past them.
func (s *stream) eventsOf(r *pb.WatchResponse) (events []any) {
	if len(r.Events) == 0 {
		s.position = max(s.position, r.Header.Revision)
		return []any{progress{r.Header.Revision}}
	}
	for _, e := range r.Events {
		s.position = max(s.position, e.Kv.ModRevision)
		c := change{Revision: e.Kv.ModRevision}
		if s.prefix != "" {
			c.Key = strings.TrimPrefix(string(e.Kv.Key), s.namespace)
		}
		if e.Type != clientv3.EventTypeDelete {
			c.Value = stored(e.Kv.Value)
		}
		events = append(events, c)
	}
	return events
}

// stored returns a value of the store for a result. A value that is not JSON becomes a string: no
// client wrote it, which is for the checker to report.
func stored(value []byte) any {
	if !json.Valid(value) {
		return string(value)
	}
	return json.RawMessage(value)
}
