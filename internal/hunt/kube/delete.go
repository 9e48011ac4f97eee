package kube

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
)

// deletionTime is the time in which the finalizers of a deleted object must release it.
const deletionTime = 20 * time.Second

// delete asks the cluster to delete the objects that the arguments select. It does not wait for their end.
func (c *Cluster) delete(ctx context.Context, selection []string, flags ...string) error {
	_, err := c.output(ctx, nil, slices.Concat([]string{"delete"}, selection, flags, []string{"--ignore-not-found", "--wait=false"})...)
	return err
}

// awaitGone returns an error unless the cluster has none of the selected objects any more. The exit code of kubectl
// delete does not show that. It waits only for objects whose deletion has begun.
func (c *Cluster) awaitGone(ctx context.Context, selection []string) error {
	for began := time.Now(); ; time.Sleep(time.Second) {
		left, err := c.objects(ctx, selection)
		if err != nil {
			return fmt.Errorf("verify the deletion of %s: %w", strings.Join(selection, " "), err)
		}
		if len(left) == 0 {
			return nil
		}
		kept := slices.IndexFunc(left, func(o object) bool { return !o.deleted() })
		if o := left[max(kept, 0)]; kept >= 0 || time.Since(began) > deletionTime {
			return fmt.Errorf("the %s %s is still in %s after its deletion", o.Kind, o.Metadata.Name, c)
		}
	}
}

// objects returns the objects that the arguments select, by a name or by a label.
func (c *Cluster) objects(ctx context.Context, selection []string) ([]object, error) {
	out, err := c.output(ctx, nil, slices.Concat([]string{"get"}, selection, []string{"--ignore-not-found", "--output", "json"})...)
	if err != nil || len(out) == 0 {
		return nil, err
	}
	var found struct {
		object
		Items []object
	}
	if err := json.Unmarshal(out, &found); err != nil || found.Metadata.Name == "" {
		return found.Items, err
	}
	return []object{found.object}, nil
}
