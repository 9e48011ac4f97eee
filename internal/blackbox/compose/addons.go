package compose

import (
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/blackbox/treat"
)

const aTool = "a tool"

// addOns lists the endings of the images and services that developers run beside an application. Unlike
// bystanders, they count only if the file has a service of its own, since a file may test Loki itself.
var addOns = []struct{ what, images, names string }{
	{"a mail catcher", "mailpit mailhog mailcatcher maildev mailslurper mailcrab smtp4dev smtp-dev inbucket greenmail papercut smtp postfix exim", "mail mailserver"},
	{"a monitor", `loki tempo mimir alloy pyroscope otel-lgtm jaegertracing-all-in-one jaeger-all-in-one jaeger-agent jaeger-collector jaeger-query zipkin-slim
		seq graylog vector victoria-metrics vmagent apm-server statsd graphite netdata datadog-agent uptime-kuma glitchtip`, "monitor monitoring metrics tracing otel collector turbine"},
	{"a user interface", `flower bull-board bullboard arena asynqmon rq-dashboard sidekiq-web pghero pgadmin dbgate redis-insight mongo-gui dynamodb-admin
		swagger swagger-editor redoc storybook metabase jupyter notebook studio`, "docs admin-server boot-admin"},
	{aTool, `autoheal watchtower certbot acme-companion ngrok cloudflared ofelia stripe-cli admin-tools backup backup-local backups
		locust grafana-k load-test loadtest loadgen loadgenerator load-generator cypress playwright`,
		"test tests e2e lint cli shell tools composer npm yarn artisan assets webpack tailwind css js watcher"},
}

// commonWords are the add-ons whose names may as well be those of an application's own services.
const commonWords = "smtp tempo alloy seq vector graphite arena notebook studio"

// addOnImage returns the sort of add-on that the image or the command of s suggests, or "".
func (s *service) addOnImage() string {
	repository, _, _ := strings.Cut(s.Image, "@")
	if i := strings.LastIndex(repository, ":"); i > strings.LastIndex(repository, "/") {
		repository = repository[:i]
	}
	if s.isTool {
		return aTool
	}
	if slices.Contains(s.script.last, "flower") { // a subcommand of Celery and of Airflow
		return "a user interface"
	}
	for _, a := range addOns {
		if s.Build == nil && s.server() == nil && endsIn(a.images, repository) {
			return a.what
		}
	}
	return ""
}

// addOnName returns the sort of add-on that the name of s suggests, or "".
func (s *service) addOnName() string {
	name := strings.TrimSuffix(s.tellingName(), "server")
	if what := bystanderIn(name); what != "" && what != balancer {
		return what
	}
	for _, a := range addOns {
		// The application's own code may be called mail or monitor, and a server may be called tools.
		isOwn := a.what != aTool && s.Build != nil && len(s.DependsOn) > 0 || a.what == aTool && s.published() != nil
		isProduct := endsIn(a.images, name) && !endsIn(commonWords, name)
		if isProduct || !isOwn && (endsIn(a.images, name) || endsIn(a.names, s.tellingName())) {
			return a.what
		}
	}
	return ""
}

// spareAddOns makes bystanders of the single containers that run a well-known add-on.
func (r *reader) spareAddOns(services []*service) {
	members := filter(services, func(s *service) bool { return s.kind.IsNode() })
	isOwn := func(s *service) bool { return s.addOnImage() == "" && !s.isStore() }
	if !slices.ContainsFunc(members, isOwn) {
		return
	}
	for _, s := range members {
		isSingle := containers(filter(members, s.sameTask)) == 1
		if what := s.addOnImage(); what != "" && isSingle && !s.stated && !r.portChooses(s, members) {
			r.makeBystander(s, "it runs "+what)
		}
	}
}

// portChooses reports whether --port names s, or a port that s alone has among all. s is then no add-on.
func (r *reader) portChooses(s *service, all []*service) bool {
	offering := filter(all, func(other *service) bool { return other.kind.IsNode() && r.hasAskedPort(other) })
	return r.settings.Port.Named("", s.handles()...) != "" || slices.Equal(offering, []*service{s})
}

// makeBystander makes s a bystander, or turns it off if it needs the engine's machine.
func (r *reader) makeBystander(s *service, why string) {
	s.kind, s.why, s.part = treat.Bystander, because(why), partNone
	if need := r.needsMachine(s); need != "" {
		s.kind, s.why = treat.Off, because(why+", and it needs "+need)
	}
}

var (
	stepWord = regexp.MustCompile(`^(seeds?|seeder|fixtures|migrator|dbmate|goose|alembic|flyway|liquibase|bootstrap|prestart|collectstatic|install|installer|create(db|buckets?|topics?))$`)
	// stepCommand matches the last command of a service that prepares a database or files.
	stepCommand = regexp.MustCompile(`(?:^|[\s/:])(?:migrate|migrations?|seed|collectstatic|loaddata|createsuperuser)(?:$|\s|:\D|\.(?:sh|py|js|ts)\b)|\balembic .*upgrade|\bdb[: ](?:upgrade|init|push|prepare|setup|create)\b|\bgoose .*\bup\b`)
)

func isStepWord(word string) bool { return setupWord.MatchString(word) || stepWord.MatchString(word) }

// setUpStep returns the reason why s seems to prepare an application and then end, or "".
func (s *service) setUpStep() string {
	hasLastingName := endsIn(workerWords+" "+serverWords, s.Name) && !endsIn("job task", s.Name)
	seemsToLast := s.declaredPorts() != nil || s.GetScale() > 1 || s.server() != nil || hasLastingName || s.runsWorker()
	switch {
	case seemsToLast:
	case slices.ContainsFunc(tokens(s.Name), isStepWord) && (s.product == nil || s.script.programs != nil && !strings.HasPrefix(s.script.programs[0], "-")):
		return "its name suggests a set-up step"
	case s.Build == nil && listedIn("migrate dbmate goose atlas sqitch", s.imageName()):
		return "its image is a tool"
	case s.product == nil && stepCommand.MatchString(strings.Join(s.script.last, " ")):
		return "its command is a set-up step"
	}
	return ""
}
