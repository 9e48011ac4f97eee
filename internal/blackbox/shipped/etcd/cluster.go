package etcd

import (
	"fmt"
	"strings"

	"github.com/torture-harness/torture/internal/histories/logevent"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

const clientPort, peerPort = 2379, 2380

func cluster(p targets.Params) system.System {
	var peers []string
	for _, member := range p.Cast {
		peers = append(peers, member.Node+"="+url(member.Node, peerPort))
	}
	recipe := &system.Recipe{Module: "go.etcd.io/etcd/server/v3", Version: "v" + p.Options.Flag("release"), Binary: "etcd"}
	s := system.System{Name: "etcd"}
	for _, member := range p.Cast {
		s.Nodes = append(s.Nodes, administered(system.Node{
			Name: member.Node, Role: member.Role, Image: system.Image{Recipe: recipe},
			Command: []string{
				"etcd", "--name=" + member.Node, "--data-dir=/data/etcd",
				"--listen-client-urls=" + url("0.0.0.0", clientPort),
				"--advertise-client-urls=" + url(member.Node, clientPort),
				"--listen-peer-urls=" + url("0.0.0.0", peerPort),
				"--initial-advertise-peer-urls=" + url(member.Node, peerPort),
				"--initial-cluster=" + strings.Join(peers, ","),
			},
			Env:  environment(p.Options),
			Data: []string{"/data"},
			Port: clientPort,
			// After a start, the client port is silent until the member has reached a quorum.
			Alive:   system.Probe{Port: peerPort, Path: "/version", Want: "etcdserver"},
			Ready:   &system.Probe{Path: "/health", Want: `"health":"true"`},
			Leader:  &system.Probe{Path: "/debug/vars", Want: `"raftState":"StateLeader"`},
			Replica: &system.Replica{Op: describeReplica},
			Events: map[string]string{
				logevent.Snapshot:    `"msg":"saved snapshot`,
				logevent.CatchUp:     `"msg":"applying snapshot"`,
				"compaction":         `"msg":"compact tree index"`,
				"resumed-compaction": `"msg":"resume scheduled compaction"`,
				"defragmentation":    `"msg":"defragmenting"`,
				"repaired-log":       `"msg":"repaired"`,
			},
			// A member exits when it reads a value that a compaction has lost. Clients see
			// the loss only after a restart.
			Restart: p.Options.Bool("delete-first"),
		}, len(p.Cast)))
	}
	return s
}

func url(host string, port int) string { return fmt.Sprintf("http://%s:%d", host, port) }
