package kube

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// An object has those fields of a Job or a pod that a hunt reads.
type object struct {
	Kind     string
	Metadata struct {
		Name                string
		Labels, Annotations map[string]string
		DeletionTimestamp   string
	}
	Spec   struct{ Completions int }
	Status struct {
		Phase, Reason, Message                   string
		Conditions                               []condition
		InitContainerStatuses, ContainerStatuses []containerStatus
	}
}

type condition struct{ Type, Status, Reason, Message string }

type containerStatus struct {
	Name, Image      string
	State, LastState struct{ Waiting, Running, Terminated *containerState }
}

type containerState struct {
	Reason, Message string
	ExitCode        int
}

// A snapshot is the state of a hunt in the cluster.
type snapshot struct {
	job  *object // nil: it is gone
	pods []object
}

func (c *Cluster) snapshot(ctx context.Context, name string) (s snapshot, err error) {
	var list struct{ Items []object }
	err = c.get(ctx, &list, "get", "jobs,pods", "--selector", huntLabel+"="+name)
	for _, o := range list.Items {
		if o.Kind == "Job" {
			s.job = &o
		} else {
			s.pods = append(s.pods, o)
		}
	}
	return s, err
}

// condition returns the condition of that type and status, or nil.
func (o *object) condition(kind, status string) *condition {
	i := slices.IndexFunc(o.Status.Conditions, func(c condition) bool { return c.Type == kind && c.Status == status })
	if i < 0 {
		return nil
	}
	return &o.Status.Conditions[i]
}

// shard returns the number of a pod's shard, from 1.
func (o *object) shard() int {
	index, _ := strconv.Atoi(o.Metadata.Annotations["batch.kubernetes.io/job-completion-index"])
	return index + 1
}

func (o *object) deleted() bool { return o.Metadata.DeletionTimestamp != "" }

// running reports whether a pod hunts, or waits to be collected.
func (o *object) running() bool {
	return !o.deleted() && slices.ContainsFunc(o.Status.ContainerStatuses, func(c containerStatus) bool {
		return c.Name == huntContainer && c.State.Running != nil
	})
}

// pending reports whether a pod has yet to start.
func (o *object) pending() bool { return o.Status.Phase == "Pending" && !o.deleted() }

// ready reports whether a pod has results to collect. Its readiness probe succeeds once its shard has ended.
func (o *object) ready() bool { return o.condition("Ready", "True") != nil }

// An obstacle is a reason why a pod does not start.
type obstacle struct {
	kind    string // the same for obstacles that need only one message
	text    string
	lasting bool // waiting is unlikely to help
}

// messageLines is the number of lines of a container's last output that a message quotes.
const messageLines = 4

// obstacle returns the reason why a pod does not start, or nil if it knows none.
func (o *object) obstacle() *obstacle {
	if !o.pending() {
		return nil
	}
	if c := o.condition("PodScheduled", "False"); c != nil {
		return &obstacle{kind: "unschedulable", text: "no node can take a pod: " + c.Message + " Shards that wait make the hunt longer, even with --for: ask for fewer --pods or --workers"}
	}
	for _, c := range slices.Concat(o.Status.InitContainerStatuses, o.Status.ContainerStatuses) {
		waiting, last := c.State.Waiting, cmp.Or(c.State.Terminated, c.LastState.Terminated)
		switch {
		case last != nil && last.ExitCode != 0 && c.State.Running == nil:
			return &obstacle{c.Name + " fails", fmt.Sprintf("the container %s %s", c.Name, last.ending()), true}
		case waiting == nil || waiting.Reason == "PodInitializing" || waiting.Reason == "ContainerCreating":
		case strings.Contains(waiting.Reason, "Image"):
			const remedy = "The nodes must reach its registry, and the namespace's service account needs its imagePullSecrets"
			return &obstacle{c.Image, fmt.Sprintf("the image %s cannot be pulled: %s. %s", c.Image, waiting.Message, remedy), true}
		default:
			return &obstacle{waiting.Reason, fmt.Sprintf("the container %s cannot start: %s: %s", c.Name, waiting.Reason, waiting.Message), true}
		}
	}
	return nil
}

// ending returns a phrase about a container that has terminated.
func (s *containerState) ending() string {
	return fmt.Sprintf("has ended with exit code %d (%s): %s", s.ExitCode, s.Reason, lastLines(s.Message, messageLines))
}

// failure returns the reason why a pod has failed, or "". own is set if the cause lies in the
// pod, unlike an eviction, so that the next attempt is likely to fail too.
func (o *object) failure() (text string, own bool) {
	if o.Status.Phase != "Failed" || o.deleted() {
		return "", false
	}
	if o.Status.Reason != "" || o.condition("DisruptionTarget", "True") != nil {
		return fmt.Sprintf("%s: %s", cmp.Or(o.Status.Reason, "it was disrupted"), o.Status.Message), false
	}
	// The loop looks at the engine last, since Kubernetes ends it after any failure.
	all := slices.Concat(o.Status.InitContainerStatuses, o.Status.ContainerStatuses)
	for _, c := range slices.Backward(all) {
		if end := c.State.Terminated; end != nil && end.ExitCode != 0 {
			return fmt.Sprintf("the container %s %s", c.Name, end.ending()), true
		}
	}
	return "Kubernetes gives no reason", false
}

// warnings returns the obstacles that only the events of a hunt show, such as a quota. A user who may
// not list events gets none.
func (c *Cluster) warnings(ctx context.Context, name string) (found []obstacle) {
	var events struct {
		Items []struct {
			Reason, Message string
			InvolvedObject  struct{ Name string }
		}
	}
	for _, reason := range []string{"FailedCreate", "FailedCreatePodSandBox", "FailedMount"} {
		events.Items = nil
		_ = c.get(ctx, &events, "get", "events", "--field-selector", "reason="+reason)
		for _, e := range events.Items {
			lacksSecret := strings.Contains(e.Message, fmt.Sprintf("secret %q not found", name))
			if strings.HasPrefix(e.InvolvedObject.Name, name) && (reason != "FailedMount" || lacksSecret) {
				found = append(found, obstacle{reason, explainRefusal(e.Message), reason == "FailedCreate"})
				break
			}
		}
	}
	return found
}

// needsLimits matches the refusals of a pod without limits by a ResourceQuota or a LimitRange.
var needsLimits = regexp.MustCompile(`must specify limits\.|must be less than or equal to \S+ limit|(?i:no limit is specified)`)

// explainRefusal returns the text of an obstacle for the message of an event, with a remedy if it knows one.
func explainRefusal(message string) string {
	text := "Kubernetes cannot create a pod: " + strings.TrimPrefix(message, "Error creating: ")
	if needsLimits.MatchString(message) {
		text += ". The Job sets no limits: pass --print-job, add resources.limits to each container, and use kubectl apply"
	}
	if strings.Contains(message, "MountVolume") {
		text += ". The Job and its Secret must be in one namespace: see the messages of --print-job"
	}
	return text
}
