package compose

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/system"
)

// A quorumRule recognizes the services that decide by majority.
type quorumRule struct {
	name     string
	products []string // names of the products whose services can vote; nil: name
	// voter is a regular expression for the service.description of a service that votes. Its group, if it has
	// one, tells several quorums apart. With nil, every service of the products votes.
	voter *regexp.Regexp
	// usual means that all services vote if none matches voter, since the setting may be in a file.
	usual bool
}

var quorumRules = []quorumRule{
	{name: "ZooKeeper"}, {name: "etcd"}, {name: "Sentinel"}, {name: "ClickHouse Keeper"}, {name: "PD"}, {name: "TiKV"},
	{name: "YugabyteDB's master"}, {name: "YugabyteDB"}, {name: "Dgraph Zero"}, {name: "CockroachDB"}, {name: "rqlite"},
	{name: "Redpanda"}, {name: "RabbitMQ"}, {name: "Cassandra"}, {name: "Elasticsearch"}, {name: "CrateDB"},
	{name: "FoundationDB"}, {name: "Typesense"},
	{name: "Consul", voter: regexp.MustCompile(`(?m)\s-server\b|bootstrap.expect|^name \S*server`), usual: true},
	{name: "Nomad", voter: regexp.MustCompile(`(?m)\s-server\b|bootstrap.expect|^name \S*server`), usual: true},
	{name: "NATS", voter: regexp.MustCompile(`\s(?:-js|--?jetstream)\b`)},
	{name: "KRaft", products: []string{"Kafka", "Kafka's controller"}, voter: regexp.MustCompile(`PROCESS_ROLES=.*controller`)},
	{name: "Galera", products: []string{"MySQL", "Galera's arbitrator"}, voter: regexp.MustCompile(`(?i)galera|wsrep|xtradb.cluster|garbd`)},
	{name: "Group Replication", products: []string{"MySQL"}, voter: regexp.MustCompile(`group.replication`)},
	{
		name: "MongoDB", products: []string{"MongoDB", "MongoDB's arbiter", "MongoDB's shard", "MongoDB's config server"},
		voter: regexp.MustCompile(`(?:--replSet[= ]|REPLICA_SET_NAME=)"?([\w-]+)`), usual: true,
	},
}

// quorumMin is the size of the smallest quorum that can do without one of its nodes.
const quorumMin = 3

// markTiers gives each node the name of its service, and of the quorum in which it votes. A quorum that has
// all nodes gets no name, since the usual budget keeps its majority.
func markTiers(nodes []system.Node, members []*service) {
	quorums := quorumsOf(members)
	for i := range nodes {
		s := members[slices.IndexFunc(members, func(s *service) bool { return s.role == nodes[i].Role })]
		if s.Name != s.role {
			nodes[i].Service = s.Name
		}
		size := containers(filter(members, func(peer *service) bool { return quorums[peer] == quorums[s] }))
		if size >= quorumMin && size < len(nodes) {
			nodes[i].Quorum = quorums[s]
		}
	}
}

// quorumsOf returns the name of the quorum of each service that votes. The services with
// x-torture.members are a quorum, even of an unknown product. Separate stores of one product are none.
func quorumsOf(members []*service) map[*service]string {
	quorums := map[*service]string{}
	for _, rule := range quorumRules {
		candidates := filter(members, rule.covers)
		allVote := rule.voter == nil || rule.usual && !slices.ContainsFunc(candidates, func(s *service) bool { return rule.voter.MatchString(s.description()) })
		if allVote && !havePeers(candidates) && seemSeparate(candidates, members) {
			continue
		}
		for _, s := range candidates {
			if allVote {
				quorums[s] = rule.name
			} else if match := rule.voter.FindStringSubmatch(cmp.Or(s.settings, s.description())); match != nil {
				quorums[s] = strings.Join(append([]string{rule.name}, match[1:]...), " ")
			}
		}
	}
	for _, s := range filter(members, func(s *service) bool { return s.node.Members != nil }) {
		quorums[s] = extension + ".members"
	}
	return quorums
}

// covers reports whether s runs one of the rule's products.
func (rule quorumRule) covers(s *service) bool {
	return s.product != nil && (s.product.name == rule.name || slices.Contains(rule.products, s.product.name))
}
