package kube

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"

	"github.com/torture-harness/torture/internal/hunt/kube/pod"
)

// SecretManifest returns the Secret of the job as JSON. It has the job's name, and names no namespace.
func (j Job) SecretManifest() []byte {
	manifest, _ := json.Marshal(map[string]any{ // these types always marshal
		"apiVersion": "v1", "kind": "Secret", "immutable": true,
		"metadata": map[string]any{"name": j.Name, "labels": map[string]string{"app.kubernetes.io/managed-by": "torture", huntLabel: j.Name}},
		"data":     map[string][]byte{pod.SecretKey: j.Secret},
	})
	return append(manifest, '\n')
}

// CreateSecret creates the Secret of the job, if it has one.
func (c *Cluster) CreateSecret(ctx context.Context, j Job) error {
	if !j.HasSecret {
		return nil
	}
	if _, err := c.output(ctx, bytes.NewReader(j.SecretManifest()), "create", "--filename", "-"); err != nil {
		return fmt.Errorf("create the Secret %s in %s: %w", j.Name, c, err)
	}
	return nil
}

// adoptSecret makes the Job with that UID the owner of its Secret, so that Kubernetes deletes both together.
func (c *Cluster) adoptSecret(ctx context.Context, h Hunt, uid string) {
	const patch = `{"metadata":{"ownerReferences":[{"apiVersion":"batch/v1","kind":"Job","name":%q,"uid":%q}]}}`
	_, _ = c.output(ctx, nil, "patch", "secret", h.Name, "--patch", fmt.Sprintf(patch, h.Name, uid)) // RemoveSecret deletes it in any case
}

// RemoveSecret deletes the Secret of a hunt, if it has one. It verifies that the Secret is gone, if the user may read it.
func (c *Cluster) RemoveSecret(ctx context.Context, h Hunt) error {
	if !h.HasSecret {
		return nil
	}
	selection := []string{"secret", h.Name}
	err := c.delete(ctx, selection)
	if err == nil && c.authorize(ctx, "get secrets") == nil {
		err = c.awaitGone(ctx, selection)
	}
	if err != nil {
		return fmt.Errorf("%w. Remove the hunt's Secret with kubectl delete secret %s", err, h.Name)
	}
	return nil
}
