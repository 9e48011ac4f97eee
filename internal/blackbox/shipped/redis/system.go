package redis

import (
	"fmt"

	"github.com/torture-harness/torture/internal/histories/logevent"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// start is the command of each container.
const start = `set -e
cd /data
# Redis and Sentinel keep their roles in their configuration files.
[ -e redis.conf ] || cp /etc/torture/*.conf .
sync -- *.conf
# A killed server leaves an unsynced write behind. Its successor would serve that write unsynced.
[ ! -d appendonlydir ] || sync appendonlydir/*
[ -e sentinel.conf ] || exec redis-server /data/redis.conf

redis-sentinel /data/sentinel.conf &
sentinel=$!
redis-server /data/redis.conf &
server=$!
trap 'kill $sentinel $server; wait $sentinel; wait $server; exit $?' TERM
wait $server
`

const serverConf = `dir /data
protected-mode no
save ""
appendonly yes
appendfsync %s
repl-diskless-sync-delay 0
# By default a primary waits 10 s for its replicas, and a replica ignores SIGTERM after a full sync.
shutdown-timeout 1
shutdown-on-sigterm force
`

const sentinelConf = `dir /data
protected-mode no
sentinel resolve-hostnames yes
sentinel monitor main %s 6379 %d
sentinel down-after-milliseconds main 1000
sentinel failover-timeout main 3000
`

// declare returns the containers of a cluster.
func declare(p targets.Params) system.System {
	s := system.System{Name: "redis"}
	for _, part := range p.Cast {
		s.Nodes = append(s.Nodes, server(p, part))
	}
	return s
}

// server returns the container of one node.
func server(p targets.Params, part targets.Part) system.Node {
	n := system.Node{
		Name: part.Node, Role: part.Role,
		Image:   system.Image{Recipe: &system.Recipe{Suite: "bookworm", Packages: []string{"redis-server", "redis-sentinel"}}},
		Command: []string{"sh", "/etc/torture/start.sh"},
		User:    "app",
		Files:   []system.File{{Path: "/etc/torture/start.sh", Content: start}},
		Data:    []string{"/data"},
		Port:    6379,
		Alive:   system.Probe{Send: "PING\r\n"},
		Ready:   info("persistence", "\nloading:0"),
		Leader:  info("replication", "role:master"),
		Events:  map[string]string{"recovery": "DB loaded from append only file"},
	}
	first, size := p.Cast[0].Node, len(p.Cast)
	if size > 1 {
		n.Events[logevent.CatchUp] = "MASTER <-> REPLICA sync: receiving"
		n.Events["partial-resync"] = "Successful partial resynchronization"
	}
	conf := fmt.Sprintf(serverConf, p.Options.Flag("appendfsync")) + directives(p.Options)
	if n.Name != first {
		conf += "replicaof " + first + " 6379\n"
		n.Ready = info("replication", "master_link_status:up")
	}
	n.Files = append(n.Files, system.File{Path: "/etc/torture/redis.conf", Content: system.Bytes(conf)})
	if failsOver(p) {
		conf := fmt.Sprintf(sentinelConf, first, size/2+1)
		n.Files = append(n.Files, system.File{Path: "/etc/torture/sentinel.conf", Content: system.Bytes(conf)})
		n.Ready = info("sentinel", fmt.Sprintf("slaves=%d,sentinels=%d", size-1, size))
		n.Ready.Port = 26379
	}
	return n
}

// info returns a probe for a text in one section of the answer to INFO.
func info(section, want string) *system.Probe {
	return &system.Probe{Send: system.Bytes("INFO " + section + "\r\nQUIT\r\n"), Want: system.Bytes(want)}
}
