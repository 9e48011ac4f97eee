package compose

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/mattn/go-shellwords"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// service is an active service of the file.
type service struct {
	types.ServiceConfig
	layers []*entry                     // its own entry, and those that it extends
	nodes  []string                     // the names of its replicas
	items  map[string]map[string]*entry // results of reader.mentions, by key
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

// container returns what all replicas of s have in common.
func (r *reader) container(s *service) system.Node {
	n := system.Node{
		Hostname: s.Hostname, Image: system.Image{Ref: s.Image}, Entrypoint: s.Entrypoint, Command: s.Command,
		Env: r.variables(s), WorkingDir: s.WorkingDir, User: s.User, Init: s.Init != nil && *s.Init, StopSignal: s.StopSignal,
	}
	if s.StopGracePeriod != nil {
		if n.Grace = histories.Duration(*s.StopGracePeriod); n.Grace <= 0 {
			r.wrong(s.at("stop_grace_period"), "stop_grace_period is %v: want a positive duration, such as 1s", s.StopGracePeriod)
		}
	}
	switch policy, _, _ := strings.Cut(s.Restart, ":"); policy {
	case "", "no":
	case "always", "unless-stopped", "on-failure":
		n.Restart = true
	default:
		r.wrong(s.at("restart"), "restart is %q: want no, always, unless-stopped or on-failure", s.Restart)
	}
	r.checkCommand(s.get("entrypoint"))
	r.checkCommand(s.get("command"))
	r.healthcheck(s, &n)
	r.extend(s, &n)
	r.image(s, &n)
	r.mount(s, &n)
	if n.Port == 0 && s.get(extension, "port") == nil {
		n.Port = r.port(s)
	}
	return n
}

func (r *reader) image(s *service, n *system.Node) {
	switch {
	case s.Build != nil:
		n.Image.Ref = cmp.Or(s.Image, strings.ToLower(r.project.Name+"-"+s.Name))
		r.note(s.at("build"), "torture does not build image %s. Run docker compose build after each change", n.Image.Ref)
	case s.Image != "" || s.get(extension, "recipe") != nil:
	case !slices.ContainsFunc([]string{"image", "build", "extends"}, func(key string) bool { return s.at(key).invalid }):
		r.wrong(s.at("image"), "service %s has no image. Set image, build or x-torture.recipe", s.Name)
	}
	if n.Image.Ref == "" && n.Image.Recipe != nil && s.get("command") == nil && s.get("entrypoint") == nil {
		r.wrong(s.at(), "service %s has no command, and the image of a recipe has none. Set command", s.Name)
	}
}

func (r *reader) healthcheck(s *service, n *system.Node) {
	h := s.HealthCheck
	switch {
	case h == nil || h.Disable || len(h.Test) > 0 && h.Test[0] == "NONE" || s.at("healthcheck", "test").invalid:
		return
	case len(h.Test) > 1 && h.Test[0] == "CMD":
		n.Ready = &system.Probe{Exec: h.Test[1:]}
	case len(h.Test) > 1 && h.Test[0] == "CMD-SHELL":
		n.Ready = &system.Probe{Exec: append([]string{"/bin/sh", "-c"}, h.Test[1:]...)}
	default:
		r.wrong(s.at("healthcheck", "test"), "healthcheck has no command. Set test to a string, or to a list that starts with CMD or CMD-SHELL")
	}
	if h.StartPeriod != nil && *h.StartPeriod > 0 {
		n.Boot = histories.Duration(*h.StartPeriod) + histories.Duration(system.DefaultBoot)
	}
}

// port returns the container's only TCP port in ports, or else in expose. It returns 0 if there is none.
func (r *reader) port(s *service) uint16 {
	key, all := "ports", []string(nil)
	for _, p := range s.Ports {
		if cmp.Or(p.Protocol, "tcp") == "tcp" {
			all = append(all, strconv.Itoa(int(p.Target)))
		}
	}
	if all == nil {
		key = "expose"
		for _, p := range s.Expose {
			if number, protocol, _ := strings.Cut(p, "/"); cmp.Or(protocol, "tcp") == "tcp" {
				all = append(all, number)
			}
		}
	}
	if all == nil {
		return 0
	}
	slices.Sort(all)
	port, err := strconv.ParseUint(all[0], 10, 16)
	if all = slices.Compact(all); len(all) > 1 || strings.Contains(all[0], "-") {
		r.wrong(s.at(key), "%s has several TCP ports. Name the one for clients with x-torture: {port: NUMBER}", key)
	} else if err != nil || port == 0 {
		r.wrong(s.at(key), "%s has the port %q: want a number from 1 to 65535", key, all[0])
	}
	return uint16(port)
}

// checkCommand reports an error if the command in e contains a shell operator, such as && or >. No
// shell runs the command, and compose-go would silently drop the operator and all that follows it.
func (r *reader) checkCommand(e *entry) {
	if e == nil {
		return
	}
	p := shellwords.NewParser()
	if _, err := p.Parse(r.text(e)); err == nil && p.Position >= 0 {
		r.wrong(e, `%s has an operator such as && or >, but no shell runs it. Write sh -c "…"`, e.key)
	}
}
