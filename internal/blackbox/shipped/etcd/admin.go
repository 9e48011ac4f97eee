package etcd

import (
	"context"
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/torture-harness/torture/histories"
	shared "github.com/torture-harness/torture/internal/blackbox/database/etcd"
	"github.com/torture-harness/torture/system"
)

// The image has no etcdctl, so the client performs the administrator's commands.
const (
	listMembers = "list-members"
	compact     = "compact"
	defragment  = "defragment"
	moveLeader  = "move-leader"
)

// administered returns n with its commands. A member can be removed only from a cluster of three or more.
func administered(n system.Node, clusterSize int) system.Node {
	command := func(op, at string) system.Command {
		return system.Command{Op: op, At: at, Timeout: histories.Duration(3 * time.Second)}
	}
	n.Admin = []system.Admin{
		{Name: compact, Doc: "discards all revisions but the latest", Run: command(compact, "")},
		{Name: defragment, Doc: "rewrites the member's database file", Run: command(defragment, "")},
		{Name: moveLeader, Doc: "transfers the leadership to the member", Run: command(moveLeader, system.AtLeader)},
	}
	if clusterSize >= 3 {
		n.Members = &system.Members{
			List: command(listMembers, ""), Remove: command(system.RemoveMember, ""), Add: command(system.AddMember, ""),
			// A removed member exits, and its ID is never accepted again.
			Rejoin: &system.Rejoin{Env: []string{"ETCD_INITIAL_CLUSTER_STATE=existing"}},
		}
	}
	return n
}

// administer performs a command about the named member. known is false for an operation of a workload.
func (c *client) administer(ctx context.Context, command, target string) (result any, known bool, err error) {
	cluster, maintenance, kv := pb.NewClusterClient(c.Link), pb.NewMaintenanceClient(c.Link), pb.NewKVClient(c.Link)
	switch command {
	case listMembers:
		var urls []string
		members, err := c.members(ctx)
		for _, m := range members {
			urls = append(urls, m.PeerURLs...) // a member has no name before its start
		}
		return urls, true, err
	case system.RemoveMember:
		var id uint64
		if id, err = c.memberID(ctx, target); err == nil {
			_, err = cluster.MemberRemove(ctx, &pb.MemberRemoveRequest{ID: id})
		}
	case system.AddMember:
		_, err = cluster.MemberAdd(ctx, &pb.MemberAddRequest{PeerURLs: []string{url(target, peerPort)}})
	case moveLeader:
		var id uint64
		if id, err = c.memberID(ctx, target); err == nil {
			_, err = maintenance.MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: id})
		}
	case defragment:
		_, err = maintenance.Defragment(ctx, &pb.DefragmentRequest{})
	case compact:
		var latest *pb.RangeResponse
		if latest, err = kv.Range(ctx, &pb.RangeRequest{Key: []byte{0}}); err == nil {
			err = shared.CompactAt(ctx, kv, latest.Header.Revision)
		}
		if err != nil && rpctypes.ErrorDesc(err) == rpctypes.ErrCompacted.Error() { // by an earlier attempt, or by the workload
			err = nil
		}
	default:
		return nil, false, nil
	}
	if err != nil && rpctypes.ErrorDesc(err) == rpctypes.ErrUnhealthy.Error() { // a member checks this before it proposes a change
		err = system.NoEffect("unhealthy cluster")
	}
	return nil, true, err
}

func (c *client) members(ctx context.Context) ([]*pb.Member, error) {
	r, err := pb.NewClusterClient(c.Link).MemberList(ctx, &pb.MemberListRequest{Linearizable: true})
	return r.GetMembers(), err
}

// memberID returns the present ID of the named member. An error wraps system.ErrNoEffect.
func (c *client) memberID(ctx context.Context, name string) (uint64, error) {
	members, err := c.members(ctx)
	if err != nil {
		return 0, fmt.Errorf("%w: list the members: %v", system.ErrNoEffect, err)
	}
	i := slices.IndexFunc(members, func(m *pb.Member) bool { return slices.Contains(m.PeerURLs, url(name, peerPort)) })
	if i < 0 {
		return 0, fmt.Errorf("%w: %s is no member", system.ErrNoEffect, name)
	}
	return members[i].ID, nil
}
