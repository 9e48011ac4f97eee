package compose

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/mattn/go-shellwords"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/treat"
	"github.com/torture-harness/torture/internal/system/upgrade"
	"github.com/torture-harness/torture/system"
)

// service is an active service of the file.
type service struct {
	types.ServiceConfig
	layers []*entry                     // its entries, and those that they extend; the first one prevails
	items  map[string]map[string]*entry // results of reader.mentions, by key
	role   string
	linked []string // its names in the links of other services

	// Results of classify.
	kind    treat.Kind
	why     reason   // for kind; without a text, it is a node by default
	stated  bool     // a flag or x-torture has decided kind
	product *product // nil: not a well-known system
	script  script
	env     []string        // NAME=value
	words   map[string]bool // of its command and the values of env

	seemsHelper bool // without its stated kind, it would be no member of a cluster
	isWitness   bool // it runs its product's server without the data
	part        part
	calls       map[string]uint16 // see reader.addresses

	// Results of identifyDatabase.
	pooler   *product
	isTool   bool   // it matches databaseTools; only with a built-in client
	settings string // its description, its arguments and its configuration files

	// Results of system.
	nodes []string    // the names of its replicas
	node  system.Node // what its replicas have in common
	port  choice

	allowed, denied []string // addresses outside the run, from x-torture
}

// get returns the entry at a path of keys in s, or nil.
func (s *service) get(path ...string) *entry {
	for _, layer := range s.layers {
		if e := layer.get(path...); e != nil {
			return e
		}
	}
	return nil
}

// at returns the entry at path, or else its closest ancestor.
func (s *service) at(path ...string) *entry {
	if e := s.get(path...); e != nil {
		return e
	}
	return s.at(path[:len(path)-1]...)
}

// item returns the element of a key of s that mentions word, or else the key.
func (r *reader) item(s *service, key, word string) *entry {
	if s.items == nil {
		s.items = map[string]map[string]*entry{}
	}
	if s.items[key] == nil {
		s.items[key] = r.mentions(s, key)
	}
	return cmp.Or(s.items[key][word], s.at(key))
}

// mentions returns, for each word, the first element of a key of s that mentions it.
func (r *reader) mentions(s *service, key string) map[string]*entry {
	first := map[string]*entry{}
	for _, layer := range s.layers {
		for _, e := range layer.get(key).all() {
			words := []string{e.key}
			for _, value := range append([]*entry{e}, e.children...) {
				for part := range strings.SplitSeq(r.text(value), ":") {
					words = append(words, path.Clean(part), path.Base(part))
				}
			}
			for _, word := range words {
				first[word] = cmp.Or(first[word], e)
			}
		}
	}
	return first
}

// container returns what all replicas of s have in common, except for their ports and dependencies.
func (r *reader) container(s *service, all []*service) system.Node {
	n := system.Node{
		Role: s.role, Hostname: s.Hostname, Image: system.Image{Ref: s.Image, Platform: s.Platform}, Entrypoint: s.Entrypoint, Command: s.Command,
		Env: s.env, WorkingDir: s.WorkingDir, User: s.User, Init: s.Init != nil && *s.Init, StopSignal: s.StopSignal,
	}
	if s.StopGracePeriod != nil {
		if n.Grace = histories.Duration(*s.StopGracePeriod); n.Grace == 0 {
			r.noteOnce("no grace", s.at("stop_grace_period"), "a stop_grace_period of 0s is ignored, since the fault stop would then be a kill")
		} else if n.Grace < 0 {
			r.wrong(s.at("stop_grace_period"), "stop_grace_period is %v: want a positive duration, such as 1s", s.StopGracePeriod)
		}
	}
	switch policy := s.restartPolicy(); policy {
	case "", "no", "none":
	case "always", "unless-stopped", "any", "on-failure":
		n.Restart, n.OnFailure = true, policy == "on-failure"
	default:
		r.wrong(cmp.Or(s.get("deploy", "restart_policy"), s.at("restart")), "restart is %q: want no, always, unless-stopped or on-failure", policy)
	}
	r.checkCommand(s.get("entrypoint"))
	r.checkCommand(s.get("command"))
	r.healthcheck(s, &n, all)
	if s.kind == treat.Job {
		n.Boot = 0 // it would replace the time in which a job must end, which follows from that of the nodes
	}
	r.extend(s, &n)
	if r.image(s, &n); n.Upgrade != nil {
		upgrade.ResolveTag(n.Upgrade, n.Image)
	}
	r.mount(s, &n, all)
	n.Engine = r.engine(s)
	return n
}

// restartPolicy returns the value of restart or of its equivalent in deploy, without a number of attempts.
func (s *service) restartPolicy() string {
	if s.Deploy != nil && s.Deploy.RestartPolicy != nil {
		return cmp.Or(s.Deploy.RestartPolicy.Condition, "any")
	}
	policy, _, _ := strings.Cut(s.Restart, ":")
	return policy
}

func (r *reader) image(s *service, n *system.Node) {
	switch {
	case s.Build != nil:
		n.Image.Ref = cmp.Or(s.Image, strings.ToLower(r.project.Name+"-"+s.Name))
		if n.Image.Recipe == nil {
			n.Image.Build = r.build(s, n.Image.Ref)
		}
	case s.Image != "" || s.get(extension, "recipe") != nil:
	case s.get("image") != nil && !s.get("image").invalid && r.unset(s.get("image")) != nil:
		r.wrong(s.at("image"), "service %s has no image, since %s is not set. Export it, or add it to .env", s.Name, strings.Join(r.unset(s.get("image")), " or "))
	case !slices.ContainsFunc([]string{"image", "build", "extends"}, func(key string) bool { return s.at(key).invalid }):
		r.wrong(s.at("image"), "service %s has no image. Set image, build or x-torture.recipe", s.Name)
	}
	if n.Image.Ref == "" && n.Image.Recipe != nil && s.get("command") == nil && s.get("entrypoint") == nil {
		r.wrong(s.at(), "service %s has no command, and the image of a recipe has none. Set command", s.Name)
	}
}

func (r *reader) build(s *service, ref string) *system.Build {
	b := &system.Build{Context: s.Build.Context, Dockerfile: s.Build.Dockerfile, Inline: s.Build.DockerfileInline, Target: s.Build.Target}
	if len(s.Build.Args) > 0 {
		b.Args = s.Build.Args.ToMapping()
	}
	for _, key := range []string{"secrets", "ssh", "additional_contexts", "network", "extra_hosts", "privileged", "entitlements"} {
		if at := s.get("build", key); at != nil && !b.Prebuilt {
			b.Prebuilt = true
			r.note(at, "torture cannot build image %s with %s. Run docker compose build after each change", ref, key)
		}
	}
	return b
}

// checkCommand notes if the command in e contains a shell operator, such as && or >. No shell runs the
// command, and compose-go silently drops the operator and all that follows it.
func (r *reader) checkCommand(e *entry) {
	if e == nil {
		return
	}
	p := shellwords.NewParser()
	if _, err := p.Parse(r.text(e)); err == nil && p.Position >= 0 {
		r.note(e, `%s ends before its first operator such as && or >, as in docker compose. To run all of it, write sh -c "…"`, e.key)
	}
}
