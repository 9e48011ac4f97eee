package kube

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"
)

// Statuses of pods, as Kubernetes reports them.
const (
	runningStatus = `{"phase": "Running", "containerStatuses": [{"name": "hunt", "state": {"running": {}}}]}`
	pullingStatus = `{"phase": "Pending", "containerStatuses": [{"name": "hunt", "state": {"waiting": {"reason": "ContainerCreating"}}}]}`
	noImageStatus = `{"phase": "Pending", "containerStatuses": [{"name": "hunt", "image": "a:1", "state": {"waiting": {"reason": "ErrImagePull", "message": "not found"}}}]}`
	noRoomStatus  = `{"phase": "Pending", "conditions": [{"type": "PodScheduled", "status": "False", "message": "3 Insufficient cpu."}]}`
	engineStatus  = `{"phase": "Pending", "initContainerStatuses": [{"name": "engine", "state": {"waiting": {"reason": "CrashLoopBackOff"}},
		"lastState": {"terminated": {"exitCode": 1, "reason": "Error", "message": "iptables not found\n"}}}]}`
	crashedStatus = `{"phase": "Failed", "initContainerStatuses": [{"name": "engine", "state": {"terminated": {"exitCode": 137}}}],
		"containerStatuses": [{"name": "hunt", "state": {"terminated": {"exitCode": 137, "reason": "OOMKilled"}}}]}`
	evictedStatus = `{"phase": "Failed", "reason": "Evicted", "message": "The node was low on resource: memory."}`
)

func TestTroubles(t *testing.T) {
	quota := []obstacle{{"FailedCreate", "exceeded quota", true}}
	for _, c := range []struct {
		name     string
		statuses []string
		events   []obstacle
		begun    bool
		says     string
		endsAt   time.Duration // -1: never
	}{
		{"slow pull", []string{pullingStatus}, nil, false, "", -1},
		{"no image", []string{noImageStatus, noImageStatus}, nil, false, "the image a:1 cannot be pulled: not found", patienceShort},
		{"no image on one node", []string{noImageStatus, runningStatus}, nil, false, "cannot be pulled", -1},
		{"no room", []string{noRoomStatus}, nil, false, "Insufficient cpu", patienceLong},
		{"engine", []string{engineStatus}, nil, false, "engine has ended with exit code 1 (Error): iptables not found", patienceShort},
		{"quota", nil, quota, false, "exceeded quota", patienceShort},
		{"quota after some shards", nil, quota, true, "exceeded quota", patienceLong},
		{"quota for some pods", []string{pullingStatus}, quota, false, "exceeded quota", patienceStarting},
		{"quota, and no room", []string{noRoomStatus}, quota, false, "exceeded quota", patienceLong},
		{"no image on one node, and a slow pull", []string{noImageStatus, pullingStatus}, nil, false, "cannot be pulled", patienceStarting},
		{"two crashes long ago", []string{crashedStatus, crashedStatus, runningStatus}, nil, true, "OOMKilled", -1},
		{"one crash", []string{crashedStatus}, nil, true, "hunt has ended with exit code 137 (OOMKilled)", -1},
		{"two crashes", []string{crashedStatus, crashedStatus}, nil, true, "OOMKilled", 0},
		{"two evictions", []string{evictedStatus, evictedStatus}, nil, true, "low on resource", -1},
	} {
		s := snapshot{job: new(object), pods: make([]object, len(c.statuses))}
		for i, status := range c.statuses {
			if err := json.Unmarshal(fmt.Appendf(nil, `{"metadata": {"name": "p%d"}, "status": %s}`, i, status), &s.pods[i]); err != nil {
				t.Fatal(err)
			}
		}
		var said []string
		watch := troubles{begun: c.begun, say: func(line string) { said = append(said, line) }}
		endedAt := time.Duration(-1)
		for at := time.Duration(0); at < time.Hour && endedAt < 0; at += pollMin {
			if watch.review(s, time.Unix(0, 0).Add(at), true, func() []obstacle { return c.events }); watch.fatal != nil {
				endedAt = at
			}
		}
		if text := strings.Join(said, "\n"); endedAt != c.endsAt || !strings.Contains(text, c.says) || c.says == "" && text != "" || strings.Count(text, "pulled") > 1 {
			t.Errorf("%s: ends at %v with %v, and says %q", c.name, endedAt, watch.fatal, said)
		}
	}
}

func TestRemedyForLimits(t *testing.T) {
	for message, want := range map[string]bool{
		`failed quota: team: must specify limits.cpu for: hunt; limits.memory for: hunt`:                   true,
		`resources.requests: Invalid value: "1Gi": must be less than or equal to memory limit of 512Mi`:    true,
		`maximum cpu usage per Pod is 4.  No limit is specified`:                                           true,
		`exceeded quota: few, requested: requests.cpu=1, used: requests.cpu=0, limited: requests.cpu=500m`: false,
	} {
		if text := explainRefusal(message); strings.Contains(text, "--print-job") != want || !strings.Contains(text, message) {
			t.Errorf("%s: want a remedy: %v", text, want)
		}
	}
}

func TestManifest(t *testing.T) {
	job := Job{Hunt: Hunt{Name: NewName("My_Store.v2"), Command: "hunt --client 'a: \"b\"\n# c'", Pods: 3}, Arch: "arm64", Workers: 2}
	for image, argument := range map[string]string{"": "", "docker:dind": engineScript, "mirror.example/library/docker:29": engineScript, "docker:5000/bare": "dockerd"} {
		job.EngineImage = image
		text, err := job.Manifest()
		if err != nil {
			t.Fatal(err)
		}
		var parsed struct {
			Metadata struct {
				Name        string
				Annotations map[string]string
			}
			Spec struct {
				Template struct {
					Spec struct {
						Init []struct{ Args []string } `yaml:"initContainers"`
					}
				}
			}
		}
		if err := yaml.Unmarshal(text, &parsed); err != nil {
			t.Fatalf("%v:\n%s", err, text)
		}
		privileged := strings.Contains(string(text), "privileged: true")
		if m := parsed.Metadata; !strings.HasPrefix(m.Name, "torture-my-store-v2-") || m.Annotations[commandKey] != job.Command || privileged != (job.EngineImage != "") {
			t.Errorf("manifest:\n%s", text)
		}
		if privileged && !slices.Contains(parsed.Spec.Template.Spec.Init[0].Args, argument) {
			t.Errorf("the engine lacks the argument %q:\n%s", argument, text)
		}
	}
}
