package postgres

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// start is the command of each container. Its argument is the node's role.
const start = `set -e
export PATH=/usr/lib/postgresql/15/bin:$PATH PGDATA=/data/pg
if [ ! -d $PGDATA ]; then
	if [ "$1" = primary ]; then
		initdb --username postgres --auth trust --no-locale --wal-segsize 1 --no-sync --no-instructions
		postgres --single -c exit_on_error=on postgres </etc/torture/schema.sql >/dev/null
	else
		pg_basebackup --host n1 --username postgres --pgdata $PGDATA --checkpoint fast --no-sync --no-manifest
		touch $PGDATA/standby.signal
	fi
	initdb --sync-only
fi
# No other server runs in this container, whatever a crash has left in the lock file.
rm -f $PGDATA/postmaster.pid
exec postgres -c config_file=/etc/torture/postgresql.conf
`

// schema drops the templates, which have two thirds of all files. Each recovery syncs every file.
// Its tables are for the programs that users pass as --client. The built-in client creates its own.
const schema = `ALTER DATABASE template0 IS_TEMPLATE false
ALTER DATABASE template1 IS_TEMPLATE false
DROP DATABASE template0
DROP DATABASE template1
CREATE TABLE registers (key text PRIMARY KEY, value bigint NOT NULL)
CREATE TABLE elements (value bigint NOT NULL)
CREATE TABLE lists (key bigint PRIMARY KEY, elements bigint[] NOT NULL)
`

const access = `host all all all trust
host replication all all trust
`

const conf = `listen_addresses = '*'
unix_socket_directories = ''
hba_file = '/etc/torture/pg_hba.conf'
shared_buffers = 16MB
cluster_name = '%s'
synchronous_commit = %s
synchronous_standby_names = '%s'
primary_conninfo = 'host=n1 user=postgres connect_timeout=2'
wal_keep_size = 256MB
# The defaults outlast a run. A stopping primary, for example, waits a minute for a silent standby.
wal_sender_timeout = 3s
wal_receiver_timeout = 3s
wal_retrieve_retry_interval = 500ms
deadlock_timeout = 20ms
`

// declare returns the containers of a cluster.
func declare(p targets.Params) system.System {
	s := system.System{Name: "postgres"}
	for _, part := range p.Cast {
		s.Nodes = append(s.Nodes, server(p, part))
	}
	return s
}

// server returns the container of one node.
func server(p targets.Params, part targets.Part) system.Node {
	awaited := "ANY 1 (*)"
	if slices.Contains(readers(p.Options.Flags), firstStandby) {
		awaited = firstStandby
	}
	settings := fmt.Sprintf(conf, part.Node, p.Options.Flag("synchronous-commit"), awaited) + parameters(p.Options)
	n := system.Node{
		Name: part.Node, Role: part.Role,
		Image:   system.Image{Recipe: &system.Recipe{Suite: "bookworm", Packages: []string{"postgresql-15"}}},
		Command: []string{"sh", "/etc/torture/start.sh", part.Role},
		User:    "app",
		Files: []system.File{
			{Path: "/etc/torture/start.sh", Content: start},
			{Path: "/etc/torture/schema.sql", Content: schema},
			{Path: "/etc/torture/pg_hba.conf", Content: access},
			{Path: "/etc/torture/postgresql.conf", Content: system.Bytes(settings)},
		},
		Data:       []string{"/data"},
		Port:       5432,
		Alive:      system.Probe{Send: sslRequest, Want: "N"},
		StopSignal: "SIGINT", // after SIGTERM the server waits for its clients to leave
		Boot:       histories.Duration(2 * time.Minute),
	}
	if n.Name == primary {
		n.Ready = oneRow("SELECT WHERE NOT pg_is_in_recovery()")
		n.Leader = &n.Alive // without failover it leads whenever it runs, and a session for each poll is costly
		n.Events = map[string]string{"recovery": "automatic recovery in progress", "checkpoint": "checkpoint starting"}
	} else {
		n.Ready = oneRow("SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'")
		n.After = []system.Dependency{{Node: primary, Ready: true}}
		n.Events = map[string]string{"reconnection": "started streaming WAL from primary"}
	}
	return n
}

// sslRequest asks for TLS. A server declines it even during its recovery.
const sslRequest = "\x00\x00\x00\x08\x04\xd2\x16\x2f"

// oneRow returns a probe that succeeds if query returns one row. It sends a whole session at
// once: the messages StartupMessage, Query and Terminate.
func oneRow(query string) *system.Probe {
	message := func(kind, body string) system.Bytes {
		return system.Bytes(binary.BigEndian.AppendUint32([]byte(kind), uint32(4+len(body)))) + system.Bytes(body)
	}
	return &system.Probe{
		Send: message("", "\x00\x03\x00\x00user\x00postgres\x00\x00") + message("Q", query+"\x00") + message("X", ""),
		Want: "SELECT 1\x00",
	}
}
