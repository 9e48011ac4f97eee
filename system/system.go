// Package system declares a system that was not written for torture: a container for each
// node, probes in the system's own protocol, and clients. A declaration is plain data. A
// compose file fills it as well as Go code does, and a run's directory keeps it.
package system

import (
	"cmp"
	"encoding/json"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
)

// System is one cluster of a system, with all of its settings decided.
type System struct {
	Name  string `json:"name"`
	Nodes []Node `json:"nodes"` // n1, n2, …; nodes of one role are adjacent
	// Jobs run to their end, which must have the exit code 0, before the run begins. Bystanders run
	// beside the nodes, as a web page does. Neither kind gets operations or faults, or counts for
	// a budget. Their names differ from those of the nodes.
	Jobs       []Node `json:"jobs,omitempty"`
	Bystanders []Node `json:"bystanders,omitempty"`
	// Networks connect the containers. Without any, all containers share one.
	Networks []Network `json:"networks,omitempty"`
	// Egress has the addresses outside the run to which containers may connect, by their Role. All others are blocked.
	// An address is a host name, an IPv4 address or a CIDR range, with an optional :PORT. docs/reference/compose.md has the details.
	Egress map[string][]string `json:"egress,omitempty"`
	// Client is the program that performs the operations. If it is nil, the target's own
	// client does.
	Client *Program `json:"client,omitempty"`
	// Database is a URL that selects a built-in client, such as postgres://app@/app. It counts only if Client is nil.
	// docs/reference/databases.md has its forms.
	Database string `json:"database,omitempty"`
	// Generator supplies the operations of a user's system in place of a workload, and Judge judges
	// its history. Each may be nil. docs/reference/clients.md#your-own-workload has their protocols.
	Generator *Program `json:"generator,omitempty"`
	Judge     *Program `json:"judge,omitempty"`
	// Secrets are texts that reports and shared logs must not show. They need not include the values of variables
	// and options with names such as PASSWORD, or the passwords of URLs: see docs/reference/secrets.md.
	Secrets []string `json:"secrets,omitempty"`
}

// Node is the container of one node. Besides Env, its process has the variables TORTURE_NODE,
// with Name, and TORTURE_NODES, with the names of all nodes between commas.
type Node struct {
	Name     string   `json:"name"`               // n1, n2, …; all nodes resolve it
	Role     string   `json:"role"`               // declared role, such as the service of a compose file
	Hostname string   `json:"hostname,omitempty"` // "": Name
	Aliases  []string `json:"aliases,omitempty"`  // further names that all nodes resolve
	// Service is the name of the node's service as its compose file spells it, if that is not Role.
	Service string `json:"service,omitempty"`
	// Quorum names the nodes among which this one decides by majority, such as etcd. By default, faults
	// spare a majority of each quorum. Nodes with the same Role have the same Quorum.
	Quorum string `json:"quorum,omitempty"`
	// Address is the host:port of a node that already runs. Such a node has no container.
	Address string `json:"address,omitempty"`

	Image      Image    `json:"image"`
	Entrypoint []string `json:"entrypoint,omitzero"` // nil: that of the image; empty: none
	Command    []string `json:"command,omitempty"`   // nil: that of the image
	Env        []string `json:"env,omitempty"`       // NAME=value
	WorkingDir string   `json:"working-dir,omitempty"`
	User       string   `json:"user,omitempty"` // "": that of the image
	Init       bool     `json:"init,omitempty"` // the engine's init process forwards signals
	// Engine has further settings of the container, such as {"ShmSize":1048576}. It is a JSON object
	// with fields of HostConfig in the engine's API. Those that would defeat faults are an error.
	Engine json.RawMessage `json:"engine,omitempty"`
	// Networks are those of System.Networks that the container joins. nil: the first one.
	Networks []Attachment `json:"networks,omitempty"`

	// Files are copied into the container before its first start.
	Files []File `json:"files,omitempty"`
	// Data are the directories in which the node keeps its state, besides the volumes of
	// its image. A power loss discards unsynced writes there, and only there. Every user
	// may write to one that the image does not have.
	Data []string `json:"data,omitempty"`
	// Shared are volumes whose files other containers see too. They are no data directories, so
	// faults of disks spare them. A run's directory does not keep their files.
	Shared []SharedVolume `json:"shared,omitempty"`
	// Scratch are directories that are empty at each start.
	Scratch []string `json:"scratch,omitempty"`
	// Inherits are directories that a job has filled. The container gets a copy of each before its
	// first start, which waits for the end of that job.
	Inherits []Inheritance `json:"inherits,omitempty"`

	// Port is the TCP port for clients. 0 stands for the only port that the image exposes.
	Port uint16 `json:"port,omitempty"`
	// Portless means that the node listens at no port, even if its image exposes one. It must be Internal.
	// It counts as alive while its process runs.
	Portless bool `json:"portless,omitempty"`
	// Ports are further TCP ports that clients can reach.
	Ports []uint16 `json:"ports,omitempty"`
	// ReadOnly means that only operations which change nothing are addressed to the node.
	ReadOnly bool `json:"read-only,omitempty"`
	// Internal means that no operation is addressed to the node. Faults still strike it.
	Internal bool `json:"internal,omitempty"`

	// Alive succeeds whenever the node's process runs, with or without a quorum. It
	// verifies faults and their cures. It has no Exec.
	Alive Probe `json:"alive,omitzero"`
	// Ready succeeds once the node serves. It is awaited only before the run begins.
	Ready *Probe `json:"ready,omitempty"`
	// Healthcheck means that the image's health check, if it has one, stands in for a nil Ready.
	// A Boot of 0 then becomes the time that this check allows for a start, or DefaultBoot if that is longer.
	Healthcheck bool `json:"healthcheck,omitempty"`
	// Health is the container's health check, for which the steps of an upgrade wait. nil stands for that of the
	// present image. A probe without Exec means that the container has none.
	Health *Probe `json:"health,omitempty"`
	// Leader succeeds while the node considers itself the leader. It is polled, for
	// --aim and for reports; no checker relies on it.
	Leader *Probe `json:"leader,omitempty"`
	// Replica asks for the node's position and digest, which are compared with those of other nodes.
	Replica *Replica `json:"replica,omitempty"`
	// FatalLogs are regular expressions. A line of the node's log that matches one is an anomaly.
	FatalLogs []string `json:"fatal-logs,omitempty"`
	// Events maps the names of events that a test should reach, such as snapshot, to regular expressions.
	// Each line of the node's log that matches one is an occurrence of that event.
	Events map[string]string `json:"events,omitempty"`
	// Survives are kinds of faults that the system promises to survive, such as clock. The promise
	// of one node holds for all.
	Survives []string `json:"survives,omitempty"`
	// AnswersWithin is the time within which the node promises to answer or refuse each request, even while
	// other services are away. 0: it promises none.
	AnswersWithin histories.Duration `json:"answers-within,omitempty"`
	// Writebacks are the models of a power loss that a node of a user's system survives. Hunts draw only those
	// that all nodes with such a list have. Without any list, they draw all but WritebackStrict.
	Writebacks []Writeback `json:"writebacks,omitempty"`

	// Members and Admin have the commands of the faults membership and maintenance.
	Members *Members `json:"members,omitempty"`
	Admin   []Admin  `json:"admin,omitempty"`
	// Upgrade is the next version of a node or a job, for the fault upgrade. nil: it keeps its version.
	Upgrade *Upgrade `json:"upgrade,omitempty"`

	After []Dependency `json:"after,omitempty"` // conditions for the first start
	// Restart means that the process may end by itself, and is started again. Otherwise
	// such an end is an anomaly.
	Restart bool `json:"restart,omitempty"`
	// OnFailure limits Restart to exit codes other than 0.
	OnFailure  bool               `json:"on-failure,omitempty"`
	StopSignal string             `json:"stop-signal,omitempty"` // "": that of the image, else SIGTERM
	Grace      histories.Duration `json:"grace,omitempty"`       // time to end after StopSignal; 0: DefaultGrace
	Boot       histories.Duration `json:"boot,omitempty"`        // time from a start until the probes succeed; 0: DefaultBoot
}

// Defaults of Node.Grace and Node.Boot.
const (
	DefaultGrace = 10 * time.Second
	DefaultBoot  = 30 * time.Second
)

// GraceTime returns Grace or its default.
func (n Node) GraceTime() time.Duration { return cmp.Or(time.Duration(n.Grace), DefaultGrace) }

// BootTime returns Boot or its default.
func (n Node) BootTime() time.Duration { return cmp.Or(time.Duration(n.Boot), DefaultBoot) }

// Upgrade describes the container that replaces a node in a rolling upgrade. That container has the node's data,
// names, addresses and other settings. A job with an Upgrade runs once more, before the first node is replaced.
type Upgrade struct {
	Image   Image    `json:"image,omitzero"`    // zero: Node.Image
	Command []string `json:"command,omitempty"` // nil: Node.Command
	Env     []string `json:"env,omitempty"`     // NAME=value; each replaces the entry of Node.Env with that name
	// Local is a name that replaces Image.Ref if the engine already has an image of that name.
	Local string `json:"local,omitempty"`
}

// Dependency is a node, job or bystander that must have started before another one starts.
type Dependency struct {
	Node  string `json:"node"`
	Ready bool   `json:"ready,omitempty"` // its probes Alive and Ready must have succeeded too
	Done  bool   `json:"done,omitempty"`  // it is a job, and must have ended
}

// Inheritance is a directory that a container gets from a job.
type Inheritance struct {
	Job  string `json:"job"`
	From string `json:"from"` // path in the job's container
	To   string `json:"to"`   // path in the container that gets the copy
}

// SharedVolume is the mount of a volume that several containers have. It is new in each run, and starts
// with the files that the image of its first container has at Path.
type SharedVolume struct {
	Name     string `json:"name"` // equal in all mounts of the volume
	Path     string `json:"path"`
	ReadOnly bool   `json:"read-only,omitempty"`
}

// Network is a network of the containers.
type Network struct {
	Name    string `json:"name"`
	Subnet  string `json:"subnet,omitempty"`  // such as 172.28.0.0/16; "": the engine chooses one
	Gateway string `json:"gateway,omitempty"` // "": the engine chooses one
}

// Attachment is the membership of a container in a Network.
type Attachment struct {
	Network string `json:"network"`
	Address string `json:"address,omitempty"` // IPv4 address in the Subnet; "": the engine chooses one
}

// File is a file or a directory in a container.
type File struct {
	Path    string `json:"path"`           // absolute; that of a directory ends with a slash
	Mode    uint32 `json:"mode,omitempty"` // permissions; 0: 0644, and 0755 for a directory
	Content Bytes  `json:"content,omitempty"`
	UID     uint32 `json:"uid,omitempty"` // of the owner; 0: root
	GID     uint32 `json:"gid,omitempty"`
	// Hides means that a directory hides the image's files at its path, as a bind mount does.
	Hides bool `json:"hides,omitempty"`
}

// Probe is a question to a node in the system's own protocol. At most one of Path, Send, Exec and
// Op is set. Without any, the probe only opens a TCP connection.
type Probe struct {
	Port uint16   `json:"port,omitempty"` // 0: Node.Port
	Path string   `json:"path,omitempty"` // of an HTTP GET, which must have a status 2xx
	Send Bytes    `json:"send,omitempty"` // sent over a new TCP connection, which must answer
	Exec []string `json:"exec,omitempty"` // command in the node's container, which must exit with 0
	Want Bytes    `json:"want,omitempty"` // part of the answer to Path or Send
	// Op is an operation of the system's Client in Go, which must return true. Only Node.Leader may have one.
	Op string `json:"op,omitempty"`
}

// Speaks reports whether the node's process must answer p. Otherwise its kernel does, even
// for a paused process.
func (p Probe) Speaks() bool { return p.Path != "" || p.Send != "" || p.Want != "" }

// Image is the image of a container. It is the first of these that can be had: the engine's
// image ID, the engine's image Ref, an earlier build of Recipe, Ref from a registry, or a
// new build of Recipe. An image with a Build is the engine's image ID, the engine's image Ref
// unless torture has built it, or else a new build.
type Image struct {
	Ref      string  `json:"ref,omitempty"`
	Recipe   *Recipe `json:"recipe,omitempty"`
	Build    *Build  `json:"build,omitempty"`
	Platform string  `json:"platform,omitempty"` // such as linux/amd64; "": that of the engine
	ID       string  `json:"id,omitempty"`       // of the image that a run has used
	// Packages has the versions of the Recipe's Debian packages in that image, as in "redis-server 5:7.0.15-1, gunicorn 20.1.0-6".
	// It is "" if the image does not record them.
	Packages string `json:"packages,omitempty"`
}

// Build builds an image from a Dockerfile, and tags it with Image.Ref. That name is never pulled.
type Build struct {
	Context    string            `json:"context"`              // absolute path of a directory, or the URL of a Git repository
	Dockerfile string            `json:"dockerfile,omitempty"` // path, absolute or relative to Context; "": Dockerfile
	Inline     string            `json:"inline,omitempty"`     // text of the Dockerfile, instead of a path
	Args       map[string]string `json:"args,omitempty"`
	Target     string            `json:"target,omitempty"` // stage; "": the last one
	// Prebuilt means that the build has settings which these fields cannot express, such as
	// secrets. torture then does not build, and needs the engine's image Ref.
	Prebuilt bool `json:"prebuilt,omitempty"`
}

// Recipe builds an image from a Go module or from Debian packages. It needs a registry only if the
// machine lacks the tools for that. The image has no entry point and no command.
// It has a writable /tmp, and the usual PATH.
type Recipe struct {
	// Module and Version name a Go module. Package is the import path of its command, which
	// becomes the static executable /usr/local/bin/Binary.
	Module  string `json:"module,omitempty"`
	Version string `json:"version,omitempty"`
	Package string `json:"package,omitempty"` // "": Module
	Binary  string `json:"binary,omitempty"`

	// Suite is a release of Debian, such as bookworm. The image has its Packages with their
	// dependencies, sh and coreutils. It has the users root and app, whose id is 1000.
	Suite    string   `json:"suite,omitempty"`
	Packages []string `json:"packages,omitempty"`
}

// Program is a client program.
type Program struct {
	Command string `json:"command"` // for the shell
	Dir     string `json:"dir"`     // working directory
	// In is a container on all networks of the system, in which the program runs. It gets the files of
	// Dir that Command names. Only its Image, Env, WorkingDir, User, Files, Shared, After and Inherits apply,
	// and Role names it in messages. If In is nil, the program runs on torture's own machine.
	In *Node `json:"in,omitempty"`
}

// Node returns the node with that name, and whether there is one.
func (s System) Node(name string) (Node, bool) {
	i := slices.IndexFunc(s.Nodes, func(n Node) bool { return n.Name == name })
	if i < 0 {
		return Node{}, false
	}
	return s.Nodes[i], true
}

// Serving returns the names of the nodes to which operations are addressed.
func (s System) Serving() (names []string) {
	for _, n := range s.Nodes {
		if !n.Internal {
			names = append(names, n.Name)
		}
	}
	return names
}

// Names returns all names of n without duplicates, its host name first.
func (n Node) Names() (names []string) {
	for _, name := range append([]string{cmp.Or(n.Hostname, n.Name), n.Name}, n.Aliases...) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// Shares reports whether n has a shared volume at dir.
func (n Node) Shares(dir string) bool {
	return slices.ContainsFunc(n.Shared, func(v SharedVolume) bool { return path.Clean(v.Path) == path.Clean(dir) })
}

// Inside reports whether f lies in one of the directories.
func (f File) Inside(dirs []string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return strings.HasPrefix(f.Path, path.Clean(dir)+"/") })
}
