package compose

import (
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/blackbox/treat"
)

const balancer = "a balancer"

// bystanders lists the endings of the names of well-known images that run beside a cluster. Words such as
// proxy, monitor and manager are left out, since some systems have members with these names.
var bystanders = []struct{ what, endings string }{
	{"a user interface", `ui webui gui dashboard dashboards console viewer visualizer vision adminer pgadmin pgweb phpmyadmin mongo-express mongoclient
		redisinsight redis-insight redis-commander phpredisadmin redis-stat kibana cerebro elasticsearch-head elasticsearch-hq elastichq elasticvue dejavu
		kafdrop akhq kowl cmak kafka-manager kouncil control-center conduktor-platform zoonavigator zkui etcdkeeper tabix ratel cassandra-web
		management-center cloudbeaver portainer portainer-ce dozzle`},
	{"a monitor", `exporter prometheus grafana grafana-oss grafana-enterprise pushgateway alertmanager cadvisor telegraf jaeger zipkin filebeat metricbeat
		logstash promtail fluentd fluent-bit opentelemetry-collector opentelemetry-collector-contrib otel-collector pmm-server pmm-client nats-surveyor`},
	{balancer, "haproxy nginx traefik envoy caddy pgbouncer pgpool pgpool-ii pgcat proxysql maxscale mysql-router chproxy keepalived balancer loadbalancer lb"},
	{"a client of the cluster", "schema-registry kafka-connect kafka-connect-base kafka-rest rest-proxy ksqldb-server ksql-server ksqldb-cli kcat kafkacat nats-box"},
}

// bystanderIn returns the sort of bystander that the name of a program, an image or a service suggests,
// such as "a monitor". It returns "" if the name suggests none.
func bystanderIn(name string) string {
	for _, b := range bystanders {
		if endsIn(b.endings, name) && !hasWord("with", name) { // kafka-with-exporter is none
			return b.what
		}
	}
	return ""
}

// knownBystander returns the reason why the command or the image of s is that of a bystander, if it is. The name
// of a program with a subcommand says little: bin/console runs workers and migrations.
func (s *service) knownBystander() (_ reason, known bool) {
	if s.server() != nil {
		return reason{}, false
	}
	if len(s.script.programs) == 1 {
		if what := bystanderIn(s.script.programs[0]); what == balancer || what != "" && !s.script.hasSubcommand() {
			return resembles("its command starts", what), true
		}
	}
	if what := bystanderIn(s.imageName()); what != "" {
		return resembles("its image is", what), true
	}
	return reason{}, false
}

// runsWorker reports whether the command of s starts a worker, and not the console client of a well-known system.
func (s *service) runsWorker() bool { return productIn(s.imageName()) == nil && s.script.runsWorker() }

// tellingName returns the name of s as a sign of its purpose, or "" if its command outweighs the name. A worker is
// often named after its queue, such as mail or migrations.
func (s *service) tellingName() string {
	if s.runsWorker() {
		return ""
	}
	return s.Name
}

// setupWord matches a word in the name of a job. It omits bootstrap and seed, which are also names of members.
var setupWord = regexp.MustCompile(`(init|setup)$|^(init|setup)|^(create|creator|configure|configurator|configurer|migrate|migrations?|provision|provisioner)$`)

// guessHelper returns the kind of s and the reason, if s seems to be a job or a bystander. Otherwise the
// kind is "". A name alone counts only if the service shows no sign of a member.
//
// A service that starts a well-known server is neither. Otherwise the first matching rule decides:
//
//   - The command, image or name of a user interface, monitor or balancer makes a bystander.
//   - The deploy.mode of a job makes a job. So does a command that starts no program, such as true.
//   - A tool such as curl, or a name such as init, makes a job. This rule skips a service that has a port
//     or replicas, or that another service mentions in a command or variable.
//     Under the same conditions, so does the filling of a volume for a product's servers.
//   - Another program than its database's server makes a bystander. So does a command that only waits, such as sleep infinity.
//
// A job that never ends, or is always restarted, is a bystander unless deploy.mode declares it. A service
// with the image and command of a member never becomes a bystander by its name. Its name makes it a job
// only if it waits for at least two other services.
func (r *reader) guessHelper(s *service, all []*service) (treat.Kind, reason) {
	if s.server() != nil {
		return "", reason{}
	}
	if why, known := s.knownBystander(); known {
		return treat.Bystander, why
	}
	others := filter(all, func(other *service) bool { return other != s })
	isPeer := slices.ContainsFunc(others, func(other *service) bool { return other.mentions(s) })
	ofProduct := productIn(s.imageName()) != nil
	// An image such as haproxy-rabbitmq has the name of the product that it serves.
	confirmed := slices.ContainsFunc(tokens(s.Name), func(word string) bool { return bystanderIn(word) != "" && slices.Contains(tokens(s.imageName()), word) })
	hasTwin := slices.ContainsFunc(others, func(other *service) bool { return other.mayBeMember() && s.sameStart(other) })
	seemsMember := hasTwin || isPeer && slices.ContainsFunc(others, s.sameTier)
	if what := bystanderIn(s.tellingName()); what != "" && (!ofProduct || confirmed) && !seemsMember {
		return treat.Bystander, resembles("its name suggests", what)
	}
	listens := len(s.Ports)+len(s.Expose) > 0
	// The image of a product starts its server if the command is absent or has only options. A service
	// that waits for several others more likely configures them.
	onlyOptions := s.Entrypoint == nil && (len(s.Command) == 0 || strings.HasPrefix(s.Command[0], "-"))
	startsServer := (ofProduct && onlyOptions || hasTwin) && len(r.awaited(s.Name)) <= 2
	why := ""
	switch {
	case s.Deploy != nil && strings.HasSuffix(s.Deploy.Mode, "-job"):
		return treat.Job, because("deploy.mode")
	case s.script.ends && (!listens || s.Entrypoint != nil || s.Command[0] != "echo"): // the image may be an echo server
		why = "its command starts no program"
	case listens || isPeer || s.GetScale() > 1:
		return "", reason{}
	case s.script.stays && slices.ContainsFunc(others, s.sameStem): // the image's entrypoint may start a server
		return "", reason{}
	case s.script.onlyTools():
		why = "its command only runs " + strings.Join(s.script.programs[:min(3, len(s.script.programs))], ", ")
	case listedIn("mc flyway liquibase curl", s.imageName()):
		why = "its image is a tool"
	case slices.ContainsFunc(tokens(s.tellingName()), setupWord.MatchString) && !startsServer:
		why = "its name suggests a set-up step"
	case hasWord("up join cluster form start starter", s.Name) && s.product != nil && s.script.programs != nil && len(s.DependsOn) > 1 && s.runsAfterMembers(all):
		why = "its name and its dependencies suggest a set-up step"
	case s.onlyFillsVolumes(others):
		why = "it fills a volume for the servers that wait for it"
	case s.runsBesideServer(others):
		return treat.Bystander, reason{onLookalike, "its command starts " + s.script.programs[0] + ", and not " + s.product.name}
	case s.script.stays && s.script.programs == nil && !ofProduct:
		return treat.Bystander, because("its command only waits")
	default:
		return "", reason{}
	}
	if s.neverEnds() {
		return treat.Bystander, because(why + ", but it never ends")
	}
	return treat.Job, because(why)
}

func (s *service) neverEnds() bool {
	return s.script.stays || listedIn("always unless-stopped any", s.restartPolicy())
}

// mayBeMember reports whether s is stated to be a node, or has no stated kind and a name that suggests no helper.
func (s *service) mayBeMember() bool {
	if s.stated {
		return s.kind.IsNode()
	}
	return bystanderIn(s.tellingName()) == "" && !slices.ContainsFunc(tokens(s.tellingName()), setupWord.MatchString)
}

// sameStart reports whether s and other have the same image and, up to its first long option, the same command.
func (s *service) sameStart(other *service) bool {
	start := func(s *service) []string {
		words := slices.Concat(s.Entrypoint, s.Command, []string{"--"})
		return words[:slices.IndexFunc(words, func(word string) bool { return strings.HasPrefix(word, "--") })]
	}
	return s.Image == other.Image && reflect.DeepEqual(s.Build, other.Build) && slices.Equal(start(s), start(other))
}

// runsAfterMembers reports whether s looks like a script that forms a cluster. It resembles several members
// and waits for one, but it has no port, another name, and an image or a command of its own.
func (s *service) runsAfterMembers(all []*service) bool {
	members := filter(all, func(other *service) bool { return other.sameTier(s) && !other.sameStem(s) })
	startsServer := s.server() != nil || len(s.script.programs) > 0 && strings.HasPrefix(s.script.programs[0], "-")
	isTwin := func(other *service) bool { return s.Image == other.Image && s.sameTask(other) }
	isOwn := !startsServer && !slices.ContainsFunc(members, isTwin)
	return isOwn && s.declaredPorts() == nil && s.GetScale() == 1 && containers(members) > 1 && slices.ContainsFunc(members, s.dependsOn)
}

// mentions reports whether the command or a variable of s has a name of other.
func (s *service) mentions(other *service) bool {
	return slices.ContainsFunc(other.names(), func(name string) bool { return s.words[name] })
}

// hostWords returns the words in the command and the variables of s that could name a host. The name of a
// program, a file or a subcommand does not.
func (s *service) hostWords() map[string]bool {
	words := map[string]bool{}
	texts := slices.Concat(s.Entrypoint, s.Command)
	for _, v := range s.env {
		_, value, _ := strings.Cut(v, "=")
		texts = append(texts, value)
	}
	for _, text := range texts {
		for _, word := range hostName.FindAllStringSubmatch(text, -1) {
			words[word[1]] = true
		}
	}
	return words
}

var hostName = regexp.MustCompile(`(?:^|//|[\s,;=@'"\[])([\w-]+)`)

// needsMachine returns the resource of the engine's machine that s needs and torture never grants, or "".
func (r *reader) needsMachine(s *service) string {
	switch {
	case s.UseAPISocket || slices.ContainsFunc(s.Volumes, isEngineSocket):
		return "the engine's socket"
	case s.needsHostNetwork():
		return "network_mode: " + s.NetworkMode
	case s.Pid != "":
		return "pid: " + s.Pid
	case len(s.Devices) > 0 || slices.ContainsFunc(s.Volumes, r.ofMachine):
		return "files of the machine"
	}
	return ""
}
