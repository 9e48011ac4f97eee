package compose

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/internal/blackbox/egress"
	"github.com/torture-harness/torture/internal/blackbox/treat"
	"github.com/torture-harness/torture/system"
)

// extension is the key of a service that has torture's own settings.
const extension = "x-torture"

// setting is a value in or below x-torture. Its methods report a value of the wrong form.
type setting struct {
	r     *reader
	s     *service
	path  []string
	value any
}

// statedKind returns the kind that the x-torture of s gives it, and the reason. The kind is "" if there
// is none. The keys clients and port are about clients, so they show that the author of the file means a node.
func (s *service) statedKind() (treat.Kind, reason) {
	keys, _ := s.Extensions[extension].(map[string]any)
	if kind := treat.Kind(fmt.Sprint(keys["treat"])); kind.Valid() {
		return kind, byTreatKey
	}
	if clients, err := strconv.ParseBool(fmt.Sprint(keys["clients"])); err == nil && !clients {
		return treat.Internal, because("clients: false")
	}
	if s.statesNoPort() {
		return treat.Internal, hasNoPort
	}
	if s.hasKey("clients port") {
		return treat.Node, byNodeKeys
	}
	return "", reason{}
}

// These keys of x-torture describe a node, and leave open whether it takes clients.
const (
	replicationKeys = "leader replica members"
	nodeKeys        = "alive ready data admin " + replicationKeys
)

// hasKey reports whether the x-torture of s has one of the keys in the list.
func (s *service) hasKey(list string) bool {
	keys, _ := s.Extensions[extension].(map[string]any)
	return slices.ContainsFunc(strings.Fields(list), func(key string) bool { return keys[key] != nil })
}

// extend applies the x-torture of s to n, except for its kind.
func (r *reader) extend(s *service, n *system.Node) {
	all := setting{r, s, []string{extension}, s.Extensions[extension]}
	if all.value == nil {
		return
	}
	for key, v := range all.members("port", "alive", "ready", "leader", "replica", "data", "shared", "clients", "treat", "boot", "fatal-log", "events", "survives", "writebacks", "settings", "recipe", "members", "admin", "answers-within", "upgrade", egress.AllowKey, egress.DenyKey) {
		switch key {
		case "port":
			if !s.statesNoPort() {
				n.Port = v.port()
			}
		case "alive":
			n.Alive = *v.probe()
		case "ready":
			n.Ready = v.probe()
		case "leader":
			n.Leader = v.leader()
		case "replica":
			n.Replica = v.replica()
		case "members":
			n.Members = v.membership()
		case "admin":
			n.Admin = v.admin()
		case "upgrade":
			n.Upgrade = v.upgrade()
		case "data":
			n.Data = v.directories()
		case "clients":
			_, err := strconv.ParseBool(fmt.Sprint(v.value))
			v.want(err == nil, "true or false")
		case "treat":
			v.want(treat.Kind(fmt.Sprint(v.value)).Valid(), treat.Kinds)
		case "fatal-log":
			n.FatalLogs = v.list()
			for _, pattern := range n.FatalLogs {
				_, err := regexp.Compile(pattern)
				v.want(err == nil, "regular expressions, such as 'panic:|FATAL'")
			}
		case "events":
			n.Events = v.events()
		case "survives":
			n.Survives = v.survived()
		case "writebacks":
			n.Writebacks = v.writebacks()
		case "settings":
			v.declareVariables()
		case "answers-within":
			n.AnswersWithin = v.duration()
		case "boot":
			n.Boot = v.duration()
		case egress.AllowKey:
			s.allowed = v.addresses()
		case egress.DenyKey:
			s.denied = v.addresses()
		case "recipe":
			n.Image.Recipe = v.recipe()
		}
	}
}

func (v setting) want(ok bool, what string) {
	if !ok {
		v.r.wrong(v.s.at(v.path...), "%s is invalid: want %s", strings.Join(v.path, "."), what)
	}
}

// members returns the members of a mapping that have known keys.
func (v setting) members(known ...string) map[string]setting {
	mapping, ok := v.value.(map[string]any)
	v.want(ok, "a mapping with keys among "+strings.Join(known, ", "))
	members := map[string]setting{}
	for key, value := range mapping {
		m := setting{v.r, v.s, append(slices.Clip(v.path), key), value}
		if slices.Contains(known, key) {
			members[key] = m
		} else {
			v.r.wrong(v.s.at(m.path...), "%s is unknown: want one of %s", strings.Join(m.path, "."), strings.Join(known, ", "))
		}
	}
	return members
}

func (v setting) text() string {
	text, _ := v.value.(string)
	v.want(text != "", "a string that is not empty; put a number or a boolean in quotes")
	return text
}

// list returns a list of strings. One string stands for a list of one.
func (v setting) list() (all []string) {
	elements, ok := v.value.([]any)
	if !ok {
		elements = []any{v.value}
	}
	for _, v.value = range elements {
		if text := v.text(); text != "" {
			all = append(all, text)
		}
	}
	return all
}

func (v setting) directories() (all []string) {
	for _, dir := range v.list() {
		dir = path.Clean(dir)
		v.want(path.IsAbs(dir) && dir != "/", "absolute directories of the container, such as /data")
		all = append(all, dir)
	}
	return all
}

func (v setting) port() uint16 {
	port, err := strconv.ParseUint(fmt.Sprint(v.value), 10, 16)
	v.want(err == nil && port > 0, "a number from 1 to 65535")
	return uint16(port)
}

func (v setting) httpPath() string {
	text, _ := v.value.(string)
	v.want(strings.HasPrefix(text, "/") && !strings.ContainsAny(text, " \t\r\n"), "the path of an HTTP GET, such as /health")
	return text
}

func (v setting) probe() *system.Probe {
	if _, short := v.value.(string); short {
		return &system.Probe{Path: v.httpPath()}
	}
	var p system.Probe
	for key, m := range v.members("port", "path", "send", "want") {
		switch key {
		case "port":
			p.Port = m.port()
		case "path":
			p.Path = m.httpPath()
		case "send":
			p.Send = system.Bytes(m.text())
		case "want":
			p.Want = system.Bytes(m.text())
		}
	}
	v.want(p.Path == "" || p.Send == "", "path or send, but not both")
	return &p
}

func (v setting) recipe() *system.Recipe {
	var p system.Recipe
	before := len(v.r.mistakes)
	texts := map[string]*string{"suite": &p.Suite, "module": &p.Module, "version": &p.Version, "package": &p.Package, "binary": &p.Binary}
	for key, m := range v.members("suite", "packages", "module", "version", "package", "binary") {
		if key == "packages" {
			p.Packages = m.list()
		} else {
			*texts[key] = m.text()
		}
	}
	debian := p.Suite != "" && p.Module+p.Version+p.Package+p.Binary == ""
	module := p.Module != "" && p.Version != "" && p.Binary != "" && p.Suite == "" && p.Packages == nil
	v.want(debian || module || len(v.r.mistakes) > before, "either suite and packages, or module, version, binary and optionally package")
	return &p
}
