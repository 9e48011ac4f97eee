package compose

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
)

// A product is a well-known system, or one tier of it. Lists in strings have spaces between their elements.
type product struct {
	name    string
	words   string // in the names of its images and services
	servers string // its programs
	// sign is a regular expression that identifies the product in service.description. of names the product
	// of which this one is a tier; sign then applies only to services of that product.
	sign, of string
	ports    []uint16 // for clients, the usual one first
	setting  string   // regular expression whose group is a configured port for clients
	// under lists the products that this one supports. If one of them is in the file, it takes the clients,
	// and this one is internal. * stands for a cluster of an unknown system.
	under string
	slow  bool // see slowBoot

	protocol dburl.Protocol // of the built-in client that it serves, if any
	login    string         // the usual one, as USER[:PASSWORD]@/DATABASE
	// symmetric is a regular expression for the service.settings of a member if the product then has no primary.
	symmetric string
	relays    bool // the pooler has no users of its own, but lets the servers check each login
}

const (
	// portKey matches the option port with one or two hyphens, and the key port in a file or in a script that writes one.
	portKey = `(?:^|[\s=])--?port[= ]+|(?:^[ \t]*|\becho (?:-e )?|\bprintf |\\n)(?i:port)[ \t=:]+`
	// ownOptions matches a command up to an option of its server. The same letter means something else to other programs.
	ownOptions  = `^command (?:(?:-|.*\b(?:postgres|mysqld|mariadbd|tidb-server)\b)(?:[^;&|\n]* )?)?`
	redisPort   = `(?:` + portKey + `|^(?:REDIS|VALKEY|KEYDB)_PORT(?:_NUMBER)?=|^DFLY_port=)(\d+)`
	mysqlPort   = `(?:` + portKey + `|` + ownOptions + `-P[= ]?|^MYSQL_TCP_PORT=|^(?:MYSQL|MARIADB)_PORT_NUMBER=)(\d+)`
	mongoPort   = `(?:` + portKey + `|^MONGODB_PORT_NUMBER=)(\d+)`
	coordinated = "* Kafka ClickHouse Solr PostgreSQL Pulsar Vault HBase"
	always      = "^"
)

var products = []*product{
	{name: "ZooKeeper", words: "zookeeper zk zoo", servers: "zkServer.sh zookeeper-server-start zookeeper-server-start.sh", sign: `^ZOO_(MY|SERVER)_ID=`,
		ports: []uint16{2181}, setting: `(?:^ZOOKEEPER_CLIENT_PORT=|^ZOO_PORT(?:_NUMBER)?=|^clientPort=)(\d+)`, under: coordinated},
	{name: "etcd", words: "etcd", servers: "etcd", ports: []uint16{2379}, setting: `(?i)listen.client.urls[=: ]+\S*?:(\d+)(?:[\s,/]|$)`, under: coordinated,
		protocol: dburl.Etcd},
	{name: "Consul", words: "consul", servers: "consul", ports: []uint16{8500, 8501}, setting: `-http-port[= ](\d+)`, under: coordinated},
	{name: "Vault", words: "vault openbao", servers: "vault bao", ports: []uint16{8200}},
	{name: "Nomad", words: "nomad", servers: "nomad", ports: []uint16{4646}},

	{name: "Kafka", words: "kafka", servers: "kafka-server-start kafka-server-start.sh", sign: `^KAFKA_(CFG_)?(BROKER_ID|NODE_ID|ADVERTISED_LISTENERS)=`, ports: []uint16{9092}, slow: true},
	{name: "Kafka's controller", of: "Kafka", sign: `PROCESS_ROLES=controller$`, ports: []uint16{9093}, setting: `LISTENERS=CONTROLLER://\S*?:(\d+)`, under: "Kafka", slow: true},
	{name: "Redpanda", words: "redpanda", servers: "redpanda", ports: []uint16{9092}},
	{name: "Pulsar", words: "pulsar", ports: []uint16{6650}, slow: true},
	{name: "Pulsar's storage", of: "Pulsar", sign: `pulsar (bookie|zookeeper)`, under: "Pulsar", slow: true},
	{name: "RabbitMQ", words: "rabbitmq rabbit", servers: "rabbitmq-server", ports: []uint16{5672, 5671}, setting: `(?:^RABBITMQ_NODE_PORT(?:_NUMBER)?=|^listeners.tcp.default *= *)(\d+)`, slow: true},
	{name: "NATS", words: "nats", servers: "nats-server gnatsd nats-streaming-server", ports: []uint16{4222}, setting: `(?:(?:--?port|\s-p)[= ]|^port *[=:] *)(\d+)`},
	{name: "MQTT", words: "emqx vernemq mosquitto hivemq", ports: []uint16{1883}},
	{name: "ActiveMQ", words: "activemq artemis", ports: []uint16{61616}, slow: true},

	{name: "Redis", words: "redis valkey keydb dragonfly", servers: "redis-server redis-sentinel valkey-server valkey-sentinel keydb-server", ports: []uint16{6379}, setting: redisPort,
		protocol: dburl.Redis},
	{name: "Sentinel", words: "sentinel", of: "Redis", sign: `--sentinel\b|^(name|image) \S*sentinel[-_]?(\d*|[a-z])$|^server \w+-sentinel$|^command .*sentinel\w*\.conf`,
		ports: []uint16{26379}, setting: `(?:` + portKey + `|^(?:REDIS_|VALKEY_)?SENTINEL_PORT(?:_NUMBER)?=)(\d+)`, under: "Redis"},
	{name: "Memcached", words: "memcached", servers: "memcached", ports: []uint16{11211}},
	{name: "Hazelcast", words: "hazelcast", ports: []uint16{5701}, slow: true},
	{name: "Ignite", words: "ignite", ports: []uint16{10800}, slow: true},
	{name: "Aerospike", words: "aerospike", servers: "asd", ports: []uint16{3000}},

	{name: "PostgreSQL", words: "postgres postgresql pg patroni spilo citus timescaledb postgis repmgr", servers: "postgres patroni", sign: `^PATRONI_NAME=`,
		ports: []uint16{5432}, setting: `(?:^PGPORT=|^POSTGRESQL_PORT_NUMBER=|^PATRONI_POSTGRESQL_LISTEN=\S*:|^command .*(?:-p |port=)|` + ownOptions + `-p|^[ \t]*(?i:port)[ \t=]+)(\d+)`,
		protocol: dburl.Postgres, login: "postgres@/postgres"},
	{name: "MySQL", words: "mysql mariadb galera percona pxc", servers: "mysqld mariadbd mysqld_safe", ports: []uint16{3306}, setting: mysqlPort, slow: true,
		protocol: dburl.MySQL, login: "root@", symmetric: `^(name|image) .*(galera|xtradb.cluster|pxc)|wsrep.(provider|cluster)|_GALERA_|ndbcluster`},
	{name: "NDB", of: "MySQL", sign: `^command .*\b(ndb_mgmd|ndbd|ndbmtd)\b`, under: "MySQL", slow: true},
	{name: "Galera's arbitrator", words: "garbd", servers: "garbd", ports: []uint16{4567}, under: "MySQL"},
	{name: "CockroachDB", words: "cockroach cockroachdb crdb roach", ports: []uint16{26257}, setting: `--sql-addr[= ]\S*:(\d+)|--listen-addr[= ]\S*:(\d+)|--port[= ](\d+)`,
		protocol: dburl.Postgres, login: "root@/defaultdb", symmetric: always},
	{name: "TiDB", words: "tidb", servers: "tidb-server", ports: []uint16{4000}, setting: mysqlPort, protocol: dburl.MySQL, login: "root@", symmetric: always},
	{name: "TiKV", words: "tikv tiflash", servers: "tikv-server", ports: []uint16{20160}, setting: `--addr[= ]\S*:(\d+)`, under: "TiDB"},
	{name: "PD", words: "pd", servers: "pd-server", ports: []uint16{2379}, setting: `--client-urls[= ]\S*?:(\d+)`, under: "TiDB TiKV"},
	{name: "YugabyteDB", words: "yugabyte yugabytedb", servers: "yugabyted yb-tserver yb-master", ports: []uint16{5433, 9042}, setting: `--(?:ysql_port[= ]|pgsql_proxy_bind_address[= ]\S*:)(\d+)`, slow: true,
		protocol: dburl.Postgres, login: "yugabyte:yugabyte@/yugabyte", symmetric: always},
	{name: "YugabyteDB's master", of: "YugabyteDB", sign: `^server yb-master`, ports: []uint16{7100}, under: "YugabyteDB"},
	{name: "rqlite", words: "rqlite", servers: "rqlited", ports: []uint16{4001}, setting: `(?:-http-addr[= ]|^HTTP_ADDR=)\S*:(\d+)`},
	{name: "ClickHouse", words: "clickhouse", servers: "clickhouse-server clickhouse-keeper", ports: []uint16{8123, 9000}},
	{name: "ClickHouse Keeper", of: "ClickHouse", sign: `^(name|image|server) \S*keeper`, ports: []uint16{9181, 2181}, setting: `<tcp_port>(\d+)`, under: "ClickHouse"},
	{name: "CrateDB", words: "crate cratedb", servers: "crate", ports: []uint16{4200, 5432}, slow: true},

	{name: "MongoDB", words: "mongo mongodb", servers: "mongod mongos", ports: []uint16{27017}, setting: mongoPort, under: "mongos"},
	{name: "mongos", of: "MongoDB", sign: `^server mongos$|^name (\S*[-_])?(mongos|router)[-_]?\d*$|^MONGODB_SHARDING_MODE=mongos`, ports: []uint16{27017}, setting: mongoPort},
	{name: "MongoDB's arbiter", of: "MongoDB", sign: `^name \S*arbiter|^MONGODB_REPLICA_SET_MODE=arbiter`, ports: []uint16{27017}, setting: mongoPort, under: "MongoDB mongos"},
	{name: "MongoDB's shard", of: "MongoDB", sign: `--shardsvr`, ports: []uint16{27018}, setting: mongoPort, under: "mongos"},
	{name: "MongoDB's config server", of: "MongoDB", sign: `--configsvr`, ports: []uint16{27019}, setting: mongoPort, under: "mongos"},
	{name: "Cassandra", words: "cassandra scylla scylladb", servers: "cassandra", ports: []uint16{9042}, slow: true},
	{name: "HBase", words: "hbase", slow: true},
	{name: "Elasticsearch", words: "elasticsearch opensearch", servers: "elasticsearch opensearch", ports: []uint16{9200}, setting: `http\.port[=:] ?(\d+)`, slow: true},
	{name: "Solr", words: "solr", servers: "solr-foreground", ports: []uint16{8983}, setting: `^SOLR_PORT=(\d+)`, slow: true},
	{name: "CouchDB", words: "couchdb", ports: []uint16{5984}},
	{name: "Couchbase", words: "couchbase", ports: []uint16{8091, 11210}, slow: true},
	{name: "RethinkDB", words: "rethinkdb", servers: "rethinkdb", ports: []uint16{28015}},
	{name: "Riak", words: "riak", ports: []uint16{8087, 8098}, slow: true},
	{name: "Neo4j", words: "neo4j", ports: []uint16{7687, 7474}, slow: true},
	{name: "ArangoDB", words: "arangodb arango", servers: "arangod arangodb", ports: []uint16{8529}, setting: arangoPort},
	{name: "ArangoDB's storage", of: "ArangoDB", sign: `(?i)agency\.activate[= ]true|my-role[= ](dbserver|primary)`, ports: []uint16{8529}, setting: arangoPort, under: "ArangoDB"},
	{name: "Dgraph", words: "dgraph", ports: []uint16{9080, 8080}},
	{name: "Dgraph Zero", of: "Dgraph", sign: `dgraph zero`, ports: []uint16{5080}, under: "Dgraph"},
	{name: "FoundationDB", words: "foundationdb", servers: "fdbserver", ports: []uint16{4500}, setting: `^FDB_PORT=(\d+)`},
	{name: "MinIO", words: "minio", servers: "minio", ports: []uint16{9000}, setting: `--address[= ]\S*:(\d+)`},
	{name: "Qdrant", words: "qdrant", ports: []uint16{6333, 6334}},
	{name: "Typesense", words: "typesense", ports: []uint16{8108}},
}

// databaseProducts count only with a built-in client, so that they change no guess for a client program. They
// are tiers that take no requests, other names of a product, and poolers. The setting of a pooler matches its
// ports for clients in one section of its configuration.
var databaseProducts = []*product{
	{name: "PostgreSQL", words: "pg-autoctl pgvector paradedb pgvecto-rs"},
	{name: "pg_auto_failover's monitor", of: "PostgreSQL", sign: `^name \S*monitor$|create monitor`, ports: []uint16{5432}, under: "PostgreSQL"},
	{name: "Citus's worker", of: "PostgreSQL", sign: `^name \S*worker[-_\d]*[a-z]?$|^PATRONI_CITUS_GROUP=[1-9]|create worker`, ports: []uint16{5432}, under: "PostgreSQL"},

	{name: "PgBouncer", words: "pgbouncer", protocol: dburl.Postgres, ports: []uint16{6432, 5432}, setting: `(?i)^(?:(?:PGBOUNCER_)?LISTEN_PORT|PGBOUNCER_PORT) *= *(\d+)`},
	{name: "Pgpool", words: "pgpool pgpool-ii", protocol: dburl.Postgres, ports: []uint16{5432, 9999}, setting: `^(?:PGPOOL_PORT_NUMBER|PGPOOL_PARAMS_PORT|port) *= *(\d+)`},
	{name: "PgCat", words: "pgcat", protocol: dburl.Postgres, ports: []uint16{6432}, setting: `\A\[general\](?s:.*?)^port *= *(\d+)`},
	{name: "Odyssey", words: "odyssey", protocol: dburl.Postgres, ports: []uint16{6432}, setting: `listen *\{[^}]*?\bport +(\d+)`},
	{name: "ProxySQL", words: "proxysql proxy-sql", protocol: dburl.MySQL, ports: []uint16{6033, 3306}, setting: `mysql_variables(?s:.*?)\binterfaces *= *"[^"]*?:(\d+)`},
	{name: "MaxScale", words: "maxscale", protocol: dburl.MySQL, ports: []uint16{4006, 3306}, relays: true, setting: `^service *=(?s:.*)^port *= *(\d+)|^port *= *(\d+)(?s:.*)^service *=`},
	{name: "MySQL Router", words: "mysql-router mysqlrouter", of: "MySQL", sign: `^(name|image) \S*router[-_\d]*$`, protocol: dburl.MySQL, ports: []uint16{6446}, relays: true, setting: `^bind_port *= *(\d+)`},
}

const arangoPort = `--server\.endpoint[= ]\S*:(\d+)`

// listedIn reports whether word is an element of a list with spaces.
func listedIn(list, word string) bool { return slices.Contains(strings.Fields(list), word) }

// matches reports whether a regular expression, in which ^ and $ stand for the ends of a line, matches text. "" matches nothing.
func matches(pattern, text string) bool {
	return pattern != "" && regexp.MustCompile("(?m)"+pattern).MatchString(text)
}

// tokens returns the words of a name in lower case, without their numbers.
func tokens(name string) (all []string) {
	for _, word := range separators.Split(strings.ToLower(name), -1) {
		if word = strings.TrimRight(word, "0123456789"); word != "" {
			all = append(all, word)
		}
	}
	return all
}

// imageName returns the last element of the name of the image of s, without its tag.
func (s *service) imageName() string { return shortName(s.Image) }

func shortName(image string) string {
	name, _, _ := strings.Cut(image, "@")
	name, _, _ = strings.Cut(path.Base("/"+name), ":")
	return strings.ToLower(strings.TrimPrefix(name, "/"))
}

// description returns a line each for the name, the image, the command, the variables, the server
// and the mounted script of s.
func (s *service) description() string {
	command := strings.Join(strings.Fields(strings.Join(slices.Concat(s.Entrypoint, s.Command), " ")), " ")
	lines := append([]string{"name " + s.Name, "image " + s.imageName(), "command " + command}, s.env...)
	// A script with several servers chooses among them, by means that are unknown here.
	if servers := slices.DeleteFunc(slices.Clone(s.script.programs), func(name string) bool { return serverOf(name) == nil }); len(servers) == 1 {
		lines = append(lines, "server "+servers[0], "script "+s.script.mounted)
	}
	return strings.Join(lines, "\n")
}

func findProduct(is func(*product) bool) *product {
	if i := slices.IndexFunc(products, is); i >= 0 {
		return products[i]
	}
	return nil
}

// productIn returns the last product that a name mentions. It returns nil for a name such as redis-client.
func productIn(name string) *product {
	for _, word := range slices.Backward(tokens(name)) {
		if listedIn("client cli app api producer consumer tools benchmark test", word) {
			break
		}
		if p := findProduct(func(p *product) bool { return listedIn(p.words, word) }); p != nil {
			return p
		}
	}
	return nil
}

// server returns the product whose server the command of s starts, or nil.
func (s *service) server() *product {
	for _, name := range slices.Backward(s.script.programs) {
		if p := serverOf(name); p != nil {
			return p
		}
	}
	return nil
}

func serverOf(program string) *product {
	return findProduct(func(p *product) bool { return listedIn(p.servers, program) })
}

// identify returns the product that s runs, or nil. The command counts first, since one image can have
// several servers. A proxy or a monitor is not the product that it serves.
func (s *service) identify() *product {
	if _, known := s.knownBystander(); known {
		return nil
	}
	text := s.description()
	signed := func(of string) *product {
		return findProduct(func(p *product) bool {
			return p.of == of && matches(p.sign, text)
		})
	}
	for _, p := range []*product{s.server(), productIn(s.imageName()), signed(""), productIn(s.Name)} {
		if p != nil {
			if tier := signed(p.name); tier != nil {
				return tier
			}
			return p
		}
	}
	return nil
}

// surelyRunsProduct reports whether s starts the server of its product, or has just its name. An image
// or a service such as postgres-pool may run another program.
func (s *service) surelyRunsProduct() bool {
	if len(s.script.programs) > 0 && !strings.HasPrefix(s.script.programs[0], "-") {
		return s.server() != nil
	}
	name := s.imageName()
	if productIn(name) == nil {
		name = s.Name
	}
	p := productIn(name)
	return p == nil || endsIn(p.words+" server "+memberWords, name) // nil: its variables have identified it
}

// sameTier reports whether s and other seem to be members of one tier: they have the same product, image,
// build or programs, or numbered names.
func (s *service) sameTier(other *service) bool {
	switch {
	case s.product != nil || other.product != nil:
		return s.product == other.product
	case s.Build != nil && other.Build != nil && s.Build.Context == other.Build.Context && s.Build.Dockerfile == other.Build.Dockerfile:
		return true
	case s.Image+other.Image == "" && s.Build == nil && other.Build == nil: // both have recipes
		return slices.Equal(s.script.programs, other.script.programs) || s.sameStem(other)
	}
	return s.Image != "" && s.Image == other.Image || s.sameStem(other)
}

// sameStem reports whether the names of s and other differ only in their numbers.
func (s *service) sameStem(other *service) bool {
	return slices.Equal(tokens(s.Name), tokens(other.Name))
}
