package compose

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/blackbox/treat"
)

// A part is the purpose that a service would have in an application.
type part int

const (
	partNone     part = iota // a job, a bystander of no further interest, or a service that is off
	partServer               // the application's own code, which may take requests
	partWorker               // its own code, which works in the background
	partSupport              // a server that its code calls, such as an identity provider
	partFrontend             // it serves pages, which call a server
	partProxy
	partStore // a database, a cache or a broker
)

// Words in the names of services, images and programs.
const (
	serverWords = "api backend back app application web webapp webserver server http rest grpc graphql service svc gateway django flask fastapi rails laravel php"
	workerWords = `worker workers consumer consumers consume listener subscriber scheduler schedule cron crond crontab beat clock queue queues job jobs task tasks
		runner processor relay dispatcher publisher producer poller async background housekeeping indexer projector bot triggerer
		celery celerybeat celeryworker sidekiq resque rq rqworker rqscheduler qcluster dramatiq huey arq taskiq horizon supercronic`
	// webServers are programs and subcommands that take requests, even if an argument mentions a worker.
	webServers    = "gunicorn uvicorn daphne hypercorn granian uwsgi waitress-serve runserver puma unicorn serve server webserver php-fpm"
	gatewayWords  = "gateway apigateway gw proxy router edge ingress bff kong krakend apisix tyk zuul ocelot varnish openresty"
	frontendWords = "frontend front fe spa react angular vue svelte nextjs nuxt vite storefront landing"
	// pageWords name a frontend only if the service uses no store.
	pageWords    = "web webapp www site website client admin portal"
	supportWords = `keycloak hydra kratos dex authentik zitadel eureka discovery registry config configserver temporal zeebe gotenberg tika imgproxy thumbor
		clamav ollama unleash flagd opa wiremock mockserver mock stub fake toxiproxy selenium chrome browserless debezium connect daprd dapr placement`
	// storeImages are stores and brokers that products lacks, since torture knows nothing about their clusters.
	storeImages = `mssql sqlserver azure-sql-edge oracle oracle-xe oracle-free db firebird influxdb questdb surrealdb edgedb arcadedb ferretdb pgvector paradedb
		eventstore kurrentdb meilisearch manticore weaviate milvus chroma chromadb localstack azurite dynamodb-local fake-gcs-server emulator
		elasticmq nsq beanstalkd gearmand rocketmq lavinmq seaweedfs rustfs garage garnet dragonflydb`
	storeProxies = "pgbouncer pgpool pgpool-ii pgcat proxysql maxscale mysql-router chproxy"
	storeNames   = "db database datastore cache broker mq mssql sqlserver oracle dynamodb firestore"
	storePorts   = "1433 1521 3306 5432 5672 6379 9042 9092 11211 27017"
)

// hasWord reports whether one of the words in name is in the list.
func hasWord(list, name string) bool {
	return slices.ContainsFunc(tokens(name), func(word string) bool { return listedIn(list, word) })
}

// endsIn reports whether the last words of name are an element of the list.
func endsIn(list, name string) bool {
	words := "-" + strings.Join(tokens(name), "-")
	return slices.ContainsFunc(strings.Fields(list), func(ending string) bool { return strings.HasSuffix(words, "-"+ending) })
}

// assignParts sets the part of each service. It needs the kinds that the services would have in a cluster.
func (r *reader) assignParts(services []*service) {
	for _, s := range services {
		if s.part = s.ownPart(); s.part != partNone {
			s.calls = r.addresses(s)
		}
	}
	for _, s := range withPart(services, partStore) {
		// Only its name or its port suggests a store, and its image has other roles.
		isSibling := func(other *service) bool { return other.Image != "" && other.imageName() == s.imageName() }
		if s.product == nil && slices.ContainsFunc(withPart(services, partServer), isSibling) {
			s.part = partServer
		}
	}
	stores, servers := withPart(services, partStore), withPart(services, partServer)
	for _, s := range withPart(services, partServer, partProxy) {
		isBackend := func(other *service) bool {
			return other != s && !other.sameStem(s) && (other.usesAny(stores) || s.uses(other) && hasWord(serverWords, other.Name))
		}
		if s.seemsFrontend(stores) && slices.ContainsFunc(servers, isBackend) {
			s.part = partFrontend
		}
	}
}

// seemsFrontend reports whether s has the name of a frontend, and keeps no data in the stores.
func (s *service) seemsFrontend(stores []*service) bool {
	if hasWord(frontendWords, s.Name) && !endsIn("api backend proxy gateway", s.Name) {
		return !slices.ContainsFunc(stores, s.dependsOn) // it may share a file of variables with the backend
	}
	return s.part == partServer && endsIn(pageWords, s.Name) && !s.usesAny(stores)
}

// ownPart returns the part of s as far as s alone shows it.
func (s *service) ownPart() part {
	switch {
	case s.kind == treat.Off || s.kind == treat.Job || s.stated && s.kind == treat.Bystander:
		return partNone
	case s.isBalancer() && hasWord("php uwsgi", s.imageName()): // the image has the application's runtime too
		return partServer
	case s.isBalancer():
		return partProxy
	case !s.kind.IsNode():
		return partNone
	case s.isStore():
		return partStore
	case s.isWorker():
		return partWorker
	case s.Build == nil && hasWord(supportWords, s.imageName()), endsIn(supportWords, strings.TrimSuffix(strings.TrimSuffix(s.Name, "server"), "service")):
		return partSupport
	}
	return partServer
}

func withPart(services []*service, parts ...part) []*service {
	return filter(services, func(s *service) bool { return slices.Contains(parts, s.part) })
}

// isBalancer reports whether s runs a well-known proxy.
func (s *service) isBalancer() bool {
	if s.kind == treat.Bystander {
		return s.why.basis == onBalancer
	}
	return s.product == nil && slices.ContainsFunc(append([]string{s.imageName(), s.tellingName()}, s.script.programs...), func(name string) bool { return bystanderIn(name) == balancer })
}

func (s *service) isStore() bool {
	if s.product != nil || s.Build == nil && (endsIn(storeImages, s.imageName()) || strings.Contains(s.Image, "/mssql/")) {
		return true
	}
	ports := s.declaredPorts()
	return endsIn(storeNames, s.tellingName()) && !hasWord(workerWords, s.Name) || len(ports) == 1 && listedIn(storePorts, joinPorts(ports, ""))
}

// isWorker reports whether the command or the name of s is that of a program which takes no requests. In a
// name, the last telling word decides: task-api is a server, and api-worker is not.
func (s *service) isWorker() bool {
	operands := slices.DeleteFunc(slices.Clone(s.script.last), func(word string) bool { return strings.HasPrefix(word, "-") })
	if slices.ContainsFunc(operands, func(word string) bool { return listedIn(webServers, path.Base(word)) }) && !endsIn(workerWords, s.Name) {
		return false
	}
	saysWorker := func(name string) bool {
		for _, word := range slices.Backward(tokens(name)) {
			if listedIn(workerWords+" "+serverWords, word) {
				return listedIn(workerWords, word)
			}
		}
		return false
	}
	// The name of a program or a module says little about a service that has a port.
	return saysWorker(s.Name) || s.declaredPorts() == nil && slices.ContainsFunc(operands, func(word string) bool { return saysWorker(path.Base(word)) })
}

// isNamedAfterProduct reports whether s only has the name of a product that it uses, as redis-listener has.
func (s *service) isNamedAfterProduct() bool {
	const users = workerWords + " backend web service gateway bridge sink reader writer loader importer demo example seed seeder backup"
	if s.product == nil || s.server() != nil || len(common(s.product.ports, s.declaredPorts())) > 0 {
		return false
	}
	if productIn(s.imageName()) != nil {
		return endsIn(users+" backup-local backup-s", s.imageName())
	}
	runsScript := slices.ContainsFunc(s.script.programs, func(name string) bool { return hasWord("python node npm yarn ruby bundle php dotnet", name) })
	words := tokens(s.Name)
	if productIn(s.Name) == nil || len(words) < 2 { // its variables have identified it
		return false
	}
	last := words[len(words)-1]
	isMember := len(last) == 1 || productIn(last) != nil || listedIn("server "+memberWords, last)
	hasSettings := matches(s.product.sign, s.description())
	return !isMember && (runsScript || listedIn(users, last) && !hasSettings)
}

// task returns the words that choose what the image of s does: its last command, up to the first option.
func (s *service) task() []string {
	words := append(slices.Clone(s.script.last), "-")
	words = words[:slices.IndexFunc(words, func(word string) bool { return strings.HasPrefix(word, "-") })]
	if s.Build != nil {
		words = append(words, s.Build.Target)
	}
	return tokens(strings.Join(words, " ") + " " + s.WorkingDir)
}

// sameTask reports whether s and other have numbered names, or start the same program in the same mode.
func (s *service) sameTask(other *service) bool {
	return s.sameStem(other) || s.sameTier(other) && slices.Equal(s.task(), other.task()) && s.isWorker() == other.isWorker()
}

// mayShareRole is like sameTier, but tells the roles of one image apart if their commands and their ports differ.
func (s *service) mayShareRole(other *service) bool {
	otherRole := s.product == nil && !s.sameTask(other) && s.hasOtherPorts(other)
	return s.sameTier(other) && !otherRole
}

// sameRole reports whether s and other seem to be replicas of one part of an application. Variables
// may choose the role, so the same command is not enough.
func (s *service) sameRole(other *service) bool {
	if s.sameStem(other) {
		return true
	}
	if s.part != other.part || !s.sameTask(other) {
		return false
	}
	const identities = 2 // variables in which replicas may differ, such as a name and an address
	own := 0
	for _, v := range s.env {
		if _, shared := slices.BinarySearchFunc(other.env, v, compareVariables); !shared {
			own++
		}
	}
	differences := max(own, len(other.env)-len(s.env)+own)
	bothListen := s.declaredPorts() != nil && other.declaredPorts() != nil
	arePeers := s.mentions(other) && other.mentions(s)
	return arePeers || !s.hasOtherPorts(other) && (differences == 0 || bothListen && differences <= identities)
}

// compareVariables orders assignments as service.env does.
func compareVariables(a, b string) int {
	nameA, valueA, _ := strings.Cut(a, "=")
	nameB, valueB, _ := strings.Cut(b, "=")
	return cmp.Or(cmp.Compare(nameA, nameB), cmp.Compare(valueA, valueB))
}

// hasOtherPorts reports whether both s and other declare ports, but none in common.
func (s *service) hasOtherPorts(other *service) bool {
	own, others := s.declaredPorts(), other.declaredPorts()
	return own != nil && others != nil && !slices.ContainsFunc(own, func(port uint16) bool { return slices.Contains(others, port) })
}
