package etcd

import (
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	// streamWindow is the fixed window of HTTP/2 for a stream, the least that gRPC accepts. By default
	// the window grows, and a member would not notice a slow consumer.
	streamWindow = 64 << 10
	// slowBytes is what a slow request takes from its stream. gRPC reopens a window in such steps.
	slowBytes = streamWindow / 4
	// crowd is the number of further watches that share the stream of a slow consumer, as all watches
	// of one process do with the official client. One watch would need minutes to fill the buffers.
	crowd = 400
)

// setCrowded adds the further watches to the stream, or cancels them. Their events are discarded.
func (s *stream) setCrowded(crowded bool) {
	if crowded == s.crowded {
		return
	}
	requests := make([]*pb.WatchRequest, crowd)
	for i := range requests {
		id := s.cancelled + int64(i) + 1
		if crowded {
			requests[i] = s.creation(id, 0)
		} else {
			requests[i] = &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CancelRequest{CancelRequest: &pb.WatchCancelRequest{WatchId: id}}}
		}
	}
	if !s.send(requests...) {
		return
	}
	s.crowded = crowded
	if !crowded {
		s.cancelled += crowd
	}
}

// sizeOf returns about the number of bytes that r took in its stream.
func sizeOf(r *pb.WatchResponse) int {
	const header, perEvent = 40, 16
	size := header
	for _, e := range r.Events {
		size += perEvent + len(e.Kv.Key) + len(e.Kv.Value)
	}
	return size
}
