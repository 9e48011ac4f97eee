package compose

import "testing"

func TestEachSpellingOfAPortCounts(t *testing.T) {
	const conf = ", volumes: [./server.conf:/etc/server.conf]}\n-- server.conf --\n"
	for _, service := range []string{
		`{image: dragonflydb/dragonfly, command: [--port=7001]}`,
		`{image: dragonflydb/dragonfly, command: dragonfly --admin_port=9 -port 7001}`,
		`{image: dragonflydb/dragonfly, environment: {DFLY_port: 7001}}`,
		`{image: redis, command: [sh, -c, 'redis-server --tls-port 9 --cluster-port 9 --port "7001"']}`,
		`{image: redis, command: [sh, -c, 'redis-server --port $$OWN'], environment: {OWN: 7001}}`,
		`{image: redis, command: [sh, -c, 'redis-server --port $${OWN:-7001}']}`,
		`{image: redis, command: [sh, -c, 'echo "port 7001" > /r.conf; redis-server /r.conf']}`,
		`{image: redis/redis-stack-server, environment: {REDIS_ARGS: --port 7001}}`,
		`{image: redis` + conf + "# port 9\ncluster-announce-port 9\n  PORT\t7001",
		`{image: postgres, command: -p7001}`,
		`{image: postgres, command: postgres -c fsync=off -p7001}`,
		`{image: postgres, command: postgres --port=7001, environment: {PGPORT: 9}}`,
		`{image: postgres, command: [sh, -c, "postgres -c port='7001'"]}`,
		`{image: postgres` + conf + "port '7001'",
		`{image: mariadb, command: --report-port=9 -P 7001}`,
		`{image: mysql, command: [sh, -c, 'mysqladmin -hother -P9 ping && exec mysqld -P7001']}`,
		`{image: mysql, environment: {MYSQL_TCP_PORT: 7001}}`,
		`{image: pingcap/tidb, command: [-P=7001]}`,
		`{image: yugabytedb/yugabyte, command: bin/yugabyted start --ysql_port=7001}`,
		`{image: bitnami/etcd, command: 'etcd --listen-client-urls http://[::1]:7001,http://a:9'}`,
		`{image: bitnami/etcd` + conf + "listen-client-urls: 'http://0.0.0.0:7001'",
	} {
		t.Run(service, func(t *testing.T) {
			enter(t, "services:\n  db: "+service+"\n", nil)
			p, err := load(t)
			must(t, err)
			if got := p.System.Nodes[0].Port; got != 7001 {
				t.Errorf("got the port %d, want 7001", got)
			}
		})
	}
}
