package compose

import (
	"slices"
	"strings"
	"testing"
)

func TestQuorumRulesNameProducts(t *testing.T) {
	for _, rule := range quorumRules {
		names := rule.products
		if names == nil {
			names = []string{rule.name}
		}
		for _, name := range names {
			if findProduct(func(p *product) bool { return p.name == name }) == nil {
				t.Errorf("the quorum %s names the product %q, which does not exist", rule.name, name)
			}
		}
	}
}

func TestQuorums(t *testing.T) {
	const app = "app: {image: shop, ports: ['80:8080']}"
	for _, c := range []struct {
		name     string
		services []string
		want     string // role and quorum of each service that votes
	}{
		{"etcd behind Patroni", []string{"pg: {image: patroni, scale: 3}", "etcd1: {image: etcd}", "etcd2: {image: etcd}", "etcd3: {image: etcd}"},
			"etcd1=etcd etcd2=etcd etcd3=etcd"},
		{"brokers do not vote under ZooKeeper", []string{app, "kafka: {image: kafka, scale: 3}", "zk: {image: zookeeper, scale: 3}"}, "zk=ZooKeeper"},
		{"brokers that are controllers", []string{app, "kafka: {image: kafka, scale: 3, environment: ['KAFKA_PROCESS_ROLES=broker,controller']}"}, "kafka=KRaft"},
		{"agents do not vote", []string{app, "a: {image: consul, scale: 3, command: agent -server}", "b: {image: consul, command: agent}"}, "a=Consul"},
		{"two replica sets", []string{app, "a: {image: mongo, scale: 3, command: mongod --replSet rs0}", "b: {image: mongo, scale: 3, command: mongod --replSet rs1}"},
			"a=MongoDB rs0 b=MongoDB rs1"},
		{"a database for each service", []string{app, "users-db: {image: mongo}", "orders-db: {image: mongo}", "stock-db: {image: mongo}"}, ""},
		{"a broker for each service", []string{"x: {image: x, depends_on: [a]}", "y: {image: y, depends_on: [b]}", "z: {image: z, depends_on: [c]}",
			"a: {image: rabbitmq}", "b: {image: rabbitmq}", "c: {image: rabbitmq}"}, ""},
		{"a replica set that the file does not name", []string{app, "a: {image: mongo}", "b: {image: mongo}", "c: {image: mongo}"}, "a=MongoDB b=MongoDB c=MongoDB"},
		{"members that know each other", []string{app, "a-db: {image: cassandra}", "b-db: {image: cassandra, environment: [SEEDS=a-db]}", "c-db: {image: cassandra}"},
			"a-db=Cassandra b-db=Cassandra c-db=Cassandra"},
		{"the whole system", []string{"etcd: {image: etcd, scale: 3}"}, ""},
		{"too small", []string{app, "etcd: {image: etcd, scale: 2}"}, ""},
		{"a primary and its replicas", []string{app, "db: {image: mysql, scale: 3}"}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			enter(t, "services:\n  "+strings.Join(c.services, "\n  ")+"\n", nil)
			p, err := load(t)
			must(t, err)
			var voters []string
			for _, n := range p.System.Nodes {
				if n.Quorum != "" {
					voters = append(voters, n.Role+"="+n.Quorum)
				}
			}
			if got := strings.Join(slices.Compact(voters), " "); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
