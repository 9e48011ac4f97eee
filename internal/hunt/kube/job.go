package kube

import (
	"bytes"
	"context"
	"crypto/rand"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"text/template"
	"time"

	oci "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/torture-harness/torture/internal/hunt/kube/pod"
	"github.com/torture-harness/torture/internal/hunt/kube/registry"
)

// Keys of the label of all objects of a hunt, and of the annotations of its Job.
const (
	huntLabel     = "torture/hunt"
	commandKey    = "torture/command"
	repositoryKey = "torture/registry"
	seedsKey      = "torture/seeds"
	hasSecretKey  = "torture/secret"
)

const (
	huntContainer = "hunt"
	socketDir     = "/run/engine"
	readyPort     = 8642
	// imageUser runs simulated hunts, unless the cluster chooses a user.
	imageUser = "65532:65532"
)

// A Hunt is a hunt in a cluster. Its Job has all of these facts, so that any machine can collect it.
type Hunt struct {
	Name       string // of the Job, and the tag of its image
	Command    string // as the user has typed it, without the flags that may have passwords, and with other secrets masked
	Repository registry.Repository
	Pods       int // each has one shard
	Seeds      int
	HasSecret  bool // the pods need a Secret with the Job's name
}

// Job is the description of a new hunt.
type Job struct {
	Hunt
	Arch    string
	Workers int // runs at once in each pod
	// EngineImage has the Docker Engine that each pod runs with privileges. It is "" for a simulated hunt.
	EngineImage string
	// PodImage is the image in which torture and the user's programs run beside that engine.
	PodImage string
	// Secret is the archive from pod.Bundle.Withdraw. Manifest leaves it out.
	Secret []byte
}

var officialEngine = regexp.MustCompile(`(^|/)docker([:@][^/]*)?$`)

// OfficialEngine reports whether EngineImage is named like Docker's official image, in any registry.
// Only that image is known to have the shell that engineScript needs.
func (j Job) OfficialEngine() bool { return officialEngine.MatchString(j.EngineImage) }

var notInNames = regexp.MustCompile(`[^a-z0-9]+`)

// NewName returns a random name for a hunt of the target, such as torture-raft-k3x9ab.
func NewName(target string) string {
	name := fmt.Sprintf("torture-%.20s-%.6s", target, rand.Text())
	return notInNames.ReplaceAllString(strings.ToLower(name), "-")
}

// Image returns the name of the image with the hunt's bundle.
func (h Hunt) Image() string { return h.Repository.Image(h.Name) }

// Push stores the bundle as the job's image.
func (j Job) Push(ctx context.Context, b pod.Bundle) error {
	config := oci.ImageConfig{Labels: map[string]string{huntLabel: j.Name}} // no two hunts share an image, so each can remove its own
	if j.EngineImage == "" {
		config.User = imageUser
	}
	return j.Repository.Push(ctx, j.Name, registry.Content{Arch: j.Arch, Layers: b.Layers(), Config: config})
}

//go:embed job.yaml
var jobTemplate string

// engineScript starts the engine of a pod. It must contain neither $$ nor $(NAME), which Kubernetes expands.
//
//go:embed engine.sh
var engineScript string

// Manifest returns the Job as YAML. It names no namespace.
func (j Job) Manifest() ([]byte, error) {
	quote := func(v any) (string, error) {
		text, err := json.Marshal(v)
		return string(text), err
	}
	functions := template.FuncMap{
		"quote":  quote,
		"action": func(name string) (string, error) { return quote(podCommand(name)) },
		"indent": func(columns int, text string) string {
			return strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n"+strings.Repeat(" ", columns))
		},
	}
	for name, value := range map[string]any{
		"huntLabel": huntLabel, "commandKey": commandKey, "repositoryKey": repositoryKey, "seedsKey": seedsKey,
		"huntContainer": huntContainer, "readyVariable": pod.ReadyVariable, "readyPort": readyPort,
		"socketDir": socketDir, "socket": "unix://" + socketDir + "/docker.sock", "engineScript": engineScript,
		"bundleDir": pod.BundleDir, "scratchDir": pod.ScratchDir, "copyDir": pod.CopyDir, "secretDir": pod.SecretDir, "hasSecretKey": hasSecretKey,
	} {
		functions[name] = func() any { return value }
	}
	var out bytes.Buffer
	err := template.Must(template.New("job").Funcs(functions).Parse(jobTemplate)).Execute(&out, j)
	return out.Bytes(), err
}

// podCommand returns the command line of an action in a pod.
func podCommand(action string, args ...string) []string {
	return append([]string{pod.Executable, pod.Command, action}, args...)
}

// Start creates the Job and its Secret. After an error, the caller must remove both.
func (c *Cluster) Start(ctx context.Context, j Job) error {
	manifest, err := j.Manifest()
	if err != nil {
		return err
	}
	if err := c.CreateSecret(ctx, j); err != nil {
		return err
	}
	uid, err := c.output(ctx, bytes.NewReader(manifest), "create", "--filename", "-", "--output", "jsonpath={.metadata.uid}")
	if err != nil {
		return fmt.Errorf("create the Job %s in %s: %w", j.Name, c, err)
	}
	if j.HasSecret {
		c.adoptSecret(ctx, j.Hunt, string(uid))
	}
	return nil
}

// Hunts returns the hunts that have a Job in the cluster.
func (c *Cluster) Hunts(ctx context.Context) (all []Hunt, err error) {
	var jobs struct{ Items []object }
	if err := c.get(ctx, &jobs, "get", "jobs", "--selector", huntLabel); err != nil {
		return nil, fmt.Errorf("list the hunts in %s: %w", c, err)
	}
	for _, job := range jobs.Items {
		notes := job.Metadata.Annotations
		h := Hunt{Name: job.Metadata.Labels[huntLabel], Command: notes[commandKey], Pods: job.Spec.Completions, HasSecret: notes[hasSecretKey] != ""}
		if h.Name == "" || notInNames.ReplaceAllString(h.Name, "-") != h.Name { // it becomes the name of a folder
			continue
		}
		// Without these, the hunt can still be collected.
		h.Repository, _ = registry.Parse(notes[repositoryKey])
		h.Seeds, _ = strconv.Atoi(notes[seedsKey])
		all = append(all, h)
	}
	return all, nil
}

// podsEndTime is the time in which the pods of a deleted Job end, unless their node is lost.
const podsEndTime = 20 * time.Second

// Remove deletes the Job and the pods of a hunt, and verifies that they are gone.
func (c *Cluster) Remove(ctx context.Context, h Hunt) error {
	label := huntLabel + "=" + h.Name
	jobs, pods := []string{"jobs", "--selector", label}, []string{"pods", "--selector", label}
	err := c.delete(ctx, jobs)
	if err == nil {
		err = c.awaitGone(ctx, jobs)
	}
	if err != nil {
		return fmt.Errorf("%w. Remove the hunt with kubectl delete job %s", err, h.Name)
	}
	for began := time.Now(); time.Since(began) < podsEndTime; time.Sleep(time.Second) {
		if left, err := c.objects(ctx, pods); err == nil && len(left) == 0 {
			return nil
		}
	}
	// A lost node never confirms the end of its pods.
	if err = c.delete(ctx, pods, "--force", "--grace-period=0"); err == nil {
		err = c.awaitGone(ctx, pods)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("pods of the Job %s are left", h.Name), err)
	}
	return nil
}
