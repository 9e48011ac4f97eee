package compose

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/torture-harness/torture/internal/blackbox/treat"
)

// hostAddress matches a host with a port, the host of a URL, and the value of a variable such as API_HOST.
var hostAddress = regexp.MustCompile(`(?m)(?:^|[^\w.-])([A-Za-z][\w.-]*):(\d{2,5})\b|//([\w.-]+)(?:[/;\s"']|$)|(?:HOST|HOSTNAME|SERVER|ADDR|ADDRESS)=([\w.-]+)$`)

// addresses returns the hosts in the command and the variables of s, and in its configuration if it is a
// proxy. Each has its first port there, or 0.
func (r *reader) addresses(s *service) map[string]uint16 {
	texts := slices.Concat(s.Entrypoint, s.Command, s.env)
	if s.part == partProxy {
		texts = append(texts, r.configurationFiles(s, proxyFiles)...)
	}
	hosts := map[string]uint16{}
	for _, text := range texts {
		for _, m := range hostAddress.FindAllStringSubmatch(text, servicesMax) {
			if host := m[1] + m[3] + m[4]; hosts[host] == 0 {
				hosts[host] = treat.Number(m[2])
			}
		}
	}
	return hosts
}

var comment = regexp.MustCompile(`(?m)^\s*#.*$`)

// A fileFilter selects configuration files.
type fileFilter struct {
	extensions string // of the files in a directory
	bytesMax   int64
	// onlyNamed leaves out the other files of a directory if the command names some. The directory may have those of all members.
	onlyNamed bool
}

var (
	proxyFiles    = fileFilter{".conf .cfg .template", 32 << 10, false}
	databaseFiles = fileFilter{".conf .cfg .template .cnf .ini .toml .yml .yaml .txt", 256 << 10, true}
)

// configurationFiles returns the first few configuration files that s mounts, or has in the context of its build.
func (r *reader) configurationFiles(s *service, f fileFilter) (texts []string) {
	const few = 8
	command := strings.Join(slices.Concat(s.Entrypoint, s.Command), " ")
	isUnnamed := func(file string) bool { return !strings.Contains(command, filepath.Base(file)) }
	var sources []string
	for _, v := range s.Volumes {
		if v.Type == types.VolumeTypeBind && !r.ofMachine(v) {
			sources = append(sources, v.Source)
		}
	}
	for _, ref := range s.Configs {
		config := r.project.Configs[ref.Source]
		sources, texts = append(sources, config.File), append(texts, config.Content)
	}
	if s.Build != nil && s.Build.Context != r.dir {
		sources = append(sources, s.Build.Context)
	}
	for _, source := range sources[:min(len(sources), few)] {
		files := []string{source}
		if info, err := os.Stat(source); err == nil && info.IsDir() {
			entries, _ := os.ReadDir(source) // the copy of the mount reports errors
			for _, e := range entries {
				if listedIn(f.extensions, path.Ext(e.Name())) || listedIn("Caddyfile envoy.yaml", e.Name()) {
					files = append(files, filepath.Join(source, e.Name()))
				}
			}
			if named := slices.DeleteFunc(slices.Clone(files[1:]), isUnnamed); f.onlyNamed && len(named) > 0 {
				files = named
			}
		}
		for _, file := range files {
			if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() && info.Size() < f.bytesMax && len(texts) < few {
				text, _ := readText(file)
				texts = append(texts, comment.ReplaceAllString(text, ""))
			}
		}
	}
	return texts
}

// calledAt reports whether s has an address of other, and returns its port there, or 0.
func (s *service) calledAt(other *service) (port uint16, found bool) {
	for _, name := range other.names() {
		if p, ok := s.calls[name]; ok && s != other {
			port, found = max(port, p), true
		}
	}
	return port, found
}

// calledPorts returns the ports of s in the addresses that the other services have.
func (s *service) calledPorts(all []*service) (ports []uint16) {
	for _, other := range all {
		if port, _ := other.calledAt(s); port != 0 {
			ports = append(ports, port)
		}
	}
	return ports
}

// uses reports whether s depends on other, or has its address. The name of a store counts wherever it
// stands, but that of an application is often also the name of its database, its user or its module.
func (s *service) uses(other *service) bool {
	_, calls := s.calledAt(other)
	// The variables of a store often have the name of its product, as in POSTGRES_USER=postgres.
	isNamesake := s.part == partStore && len(tokens(other.Name)) == 1 && productIn(other.Name) != nil && s.sameTier(other)
	return s.dependsOn(other) || calls || other.part == partStore && s != other && !isNamesake && s.mentions(other)
}

func (s *service) dependsOn(other *service) bool {
	_, depends := s.DependsOn[other.Name]
	return depends
}

func (s *service) usesAny(others []*service) bool { return slices.ContainsFunc(others, s.uses) }

func (s *service) usedByAny(others []*service) bool {
	return slices.ContainsFunc(others, func(other *service) bool { return other.uses(s) })
}

// routedByLabels reports whether s has the labels or the variable by which a proxy finds it in the engine.
func (s *service) routedByLabels() bool {
	for key := range s.Labels {
		if strings.HasPrefix(key, "traefik.http.") {
			return true
		}
	}
	return slices.ContainsFunc(s.env, func(v string) bool { return strings.HasPrefix(v, "VIRTUAL_HOST=") })
}
