// Package compose reads the declaration of a system from compose files. It decides which services
// are nodes, jobs and bystanders. A feature that torture does not support is an error with its
// line. docs/reference/compose.md lists the supported ones.
//
// In this package, a member is a service that becomes nodes, and a helper is a job or a bystander. A
// product is a well-known system, such as Kafka. A tier is a group of members that run the same program.
// The services are either a cluster, or an application with an entry that takes all clients.
//
// Guesses trust a service's settings and command more than its name. They first assume a cluster, and are
// revised if the file turns out to be an application. Each heuristic has a case in testdata/guesses.
// A wrong guess for one product gets no rule of its own. Instead, torture prints the flag that corrects it.
//
// With a built-in client, an unknown server counts as an application, unless the database depends on it.
// A wrong refusal costs the user one flag, whereas a wrong choice tests the wrong system.
package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/compose-spec/compose-go/v2/types"
	"go.yaml.in/yaml/v3"

	"github.com/torture-harness/torture/internal/blackbox/treat"
	"github.com/torture-harness/torture/system"
)

// Options name the files for Load, and say what the files leave open. The strings have the forms of
// the flags of torture run, and take precedence over x-torture.
type Options struct {
	// Files are a compose file and its override files. A directory stands for the files that docker
	// compose finds in it. For the first path, the variable COMPOSE_FILE may name these.
	Files     []string
	EnvFiles  []string // files of variables in place of .env; by default, those of COMPOSE_ENV_FILES
	Profiles  []string // the active ones; by default, those of COMPOSE_PROFILES
	Treat     []string // NAME=KIND
	Ports     []string // PORT or NAME=PORT
	Data      []string // DIR or NAME=DIR
	Alive     []string // PATH or NAME=PATH
	FatalLogs []string // regular expressions
	// Database asks for a built-in client, whose complete URL Load puts into System.Database. It is a URL, or
	// "auto" if the files must show the protocol. If it is empty, a program is the client.
	Database string
	// Volumes returns the directories of the volumes of an image, which get no old data of the host.
	// It is called only for services that bind a directory with files. It may be nil.
	Volumes func(system.Image) []string
}

// Project is the result of Load.
type Project struct {
	System  system.System // without a client program
	Notes   []string      // where torture differs from docker compose, each as FILE:LINE: …
	Summary string        // a table of the services, with the reason for each guess
	// Reasons has the reason for the kind of each active service, and of each node whose own kind --treat sets.
	Reasons map[string]string
	Advice  []string // the lines below the table of Summary
	// Services are the names of all services of the files, also of those that the run leaves out.
	Services []string
	// Settings are the variables of x-torture.settings that hunts draw, with their possible values. Given are
	// the other ones, with the values that the environment or the file .env gives them.
	Settings map[string][]string
	Given    map[string]string

	inputs loadInputs
}

// loadInputs are the options and caches that the systems of one Project share.
type loadInputs struct {
	Options
	contents     map[string]system.Bytes // see reader
	imageVolumes map[string][]string
}

// Load returns the project that the files declare. The error has a line FILE:LINE: … for each
// mistake. With an error, the project has at most a Summary. Load writes no file and needs no engine.
func Load(ctx context.Context, o Options) (Project, error) {
	return loadInputs{o, map[string]system.Bytes{}, map[string][]string{}}.load(ctx, nil)
}

// load implements Load. values take precedence over the environment.
func (o loadInputs) load(ctx context.Context, values map[string]string) (Project, error) {
	settings, err := treat.Flags{Treat: o.Treat, Port: o.Ports, Data: o.Data, Alive: o.Alive, FatalLog: o.FatalLogs}.Parse()
	if err != nil {
		return Project{}, err
	}
	defer silenceLibrary()()
	r := &reader{
		settings: settings, volumes: o.Volumes, envFiles: o.EnvFiles, profiles: o.Profiles,
		files: map[string]*entry{}, scopes: map[string]*scope{}, said: map[string]bool{},
		contents: o.contents, substituted: map[string][]substitution{}, noted: map[*yaml.Node]bool{},
		imageVolumes: o.imageVolumes, closures: map[string]map[string]bool{},
		overrides: values, drawn: map[string]drawnVariable{}, usedInEnvFiles: map[string]bool{}, secrets: map[string]bool{},
	}
	if r.client, err = newClient(o.Database); err != nil {
		return Project{}, err
	}
	if err := r.openAll(o.Files); err != nil {
		return Project{}, err
	}
	p := Project{inputs: o}
	var ofFlags error
	services := r.load(ctx)
	if r.project != nil {
		r.classify(services)
		p.System = r.system(services)
		r.completeClient(&p.System, services)
		p.System.Secrets = r.allSecrets()
		p.System.Egress = r.egress(p.System, services)
		p.Settings, p.Given = r.declaredSettings()
		p.Summary, p.Advice = r.summary(p.System, services)
		ofFlags = errors.Join(r.checkProfiles(), settings.Check(p.System.Nodes, r.serviceNames(services)))
	}
	r.checkSupport(services)
	if c := r.client; c != nil && c.refusal != "" && (c.offers != nil || len(r.mistakes) == 0 && ofFlags == nil) { // a mistake may have hidden the database
		r.wrong(r.roots[0].near("services"), "%s", r.client.refusal)
	}
	if len(r.mistakes) == 0 && ofFlags == nil && len(p.System.Serving()) == 0 {
		r.wrong(r.roots[0].near("services"), "no service serves clients. Name one with --treat SERVICE=node")
	}
	var errs []error
	for _, text := range texts(r.mistakes) {
		errs = append(errs, errors.New(text))
	}
	if err := cmp.Or(ctx.Err(), r.excess); err != nil {
		return Project{}, err
	}
	if err := errors.Join(append(errs, ofFlags)...); err != nil {
		return Project{Summary: p.Summary}, err
	}
	p.Notes, p.Reasons = texts(r.notes), map[string]string{}
	for _, s := range services {
		p.Reasons[s.Name] = s.why.text
		for _, node := range s.nodes {
			if s.kind.IsNode() && r.settings.Treat.Named(node, s.handles()...) != "" {
				p.Reasons[node] = byTreatFlag.text
			}
		}
	}
	p.Services = slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.project.ServiceNames(), r.project.DisabledServiceNames()))))
	return p, nil
}

// Read returns the system and the notes that Load finds for one path, without further options.
func Read(ctx context.Context, path string) (s system.System, notes []string, err error) {
	return ReadWithVolumes(ctx, path, nil)
}

// ReadWithVolumes is like Read, with Options.Volumes.
func ReadWithVolumes(ctx context.Context, path string, volumes func(system.Image) []string) (s system.System, notes []string, err error) {
	p, err := Load(ctx, Options{Files: []string{path}, Volumes: volumes})
	return p.System, p.Notes, err
}

// reader is the state of one call of Load.
type reader struct {
	settings treat.Settings
	volumes  func(system.Image) []string
	envFiles []string // see Options; openAll adds the default
	profiles []string // see Options

	dir     string            // absolute directory of the first file
	env     types.Mapping     // for the interpolation of roots
	roots   []*entry          // the compose file and its override files
	merged  []*entry          // roots and the included files; a later one overrides an earlier one
	files   map[string]*entry // all files, by path
	scopes  map[string]*scope // by path
	project *types.Project    // nil: the files cannot be loaded

	client *client // nil: a program is the client

	application bool   // see isApplication
	entryDoubt  string // a line for the summary, if another service could be the application's entry

	shares  map[string]bool // the storage that services really share; see reader.storage
	private map[string]bool // the storage that the user has made a data directory

	overrides      map[string]string        // see Project.With
	drawn          map[string]drawnVariable // by name
	usedInEnvFiles map[string]bool          // variables to which files of variables refer
	secrets        map[string]bool          // see allSecrets

	// Caches, since YAML aliases and replicas would repeat the same work.
	contents     map[string]system.Bytes    // of the host's files, by path
	substituted  map[string][]substitution  // by text
	noted        map[*yaml.Node]bool        // values that noteUnset has seen
	imageVolumes map[string][]string        // by Image.Ref
	said         map[string]bool            // topics that have had a note or a mistake
	closures     map[string]map[string]bool // results of awaited

	spent  weight // size of the files after their expansion, so far
	sifted int    // see siftedMax
	excess error  // the first limit that the files exceed

	mistakes, notes []remark
}

// remark is a message about a line.
type remark struct {
	file string
	line int
	text string
}

func (r *reader) wrong(at *entry, format string, args ...any) {
	r.mistakes = append(r.mistakes, remark{at.file, at.line, withoutSecrets(fmt.Sprintf(format, args...), at)})
}

func (r *reader) note(at *entry, format string, args ...any) {
	r.notes = append(r.notes, remark{at.file, at.line, fmt.Sprintf(format, args...)})
}

// noteOnce is like note, but says nothing if the topic has had a note.
func (r *reader) noteOnce(topic string, at *entry, format string, args ...any) {
	if r.first(topic) {
		r.note(at, format, args...)
	}
}

// first reports whether this is its first call for the topic.
func (r *reader) first(topic string) bool {
	said := r.said[topic]
	r.said[topic] = true
	return !said
}

// texts returns the remarks in the order of their lines. A remark about an anchor appears
// once, however many services use it.
func texts(remarks []remark) (all []string) {
	slices.SortFunc(remarks, func(a, b remark) int {
		return cmp.Or(cmp.Compare(a.file, b.file), cmp.Compare(a.line, b.line), cmp.Compare(a.text, b.text))
	})
	for _, m := range slices.Compact(remarks) {
		all = append(all, fmt.Sprintf("%s:%d: %s", m.file, m.line, m.text))
	}
	return all
}
