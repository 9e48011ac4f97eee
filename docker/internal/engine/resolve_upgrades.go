package engine

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/internal/system/upgrade"
	"github.com/torture-harness/torture/system"
)

// resolveUpgrades gets the next images of the nodes and jobs of s, and stores their IDs in the elements of s. The present
// images must have been adopted. A next image is an error unless it has the volumes of the present one, and may write to them.
// declared is s without the settings of its images.
func resolveUpgrades(ctx context.Context, s, declared system.System, say func(string)) error {
	var old, next []*system.Node
	for _, group := range [][]system.Node{s.Nodes, s.Jobs} {
		for i, n := range group {
			if n.Upgrade != nil && n.Upgrade.Image != (system.Image{}) {
				old, next = append(old, &group[i]), append(next, new(upgrade.Next(n)))
			}
		}
	}
	if next == nil {
		return nil
	}
	cli, err := Connect()
	if err != nil {
		return err
	}
	defer cli.Close()
	for i, n := range old {
		if name := n.Upgrade.Local; name != "" && hasImage(ctx, cli, name) {
			next[i].Image.Ref = name
		}
	}
	missing := func(n system.Node, err error) error { return fmt.Errorf("the upgrade of %s: %w", title(s, n), err) }
	if err := adoptImages(ctx, next, say, missing); err != nil {
		return Condense(err)
	}
	for i, n := range old {
		if added := next[i].Data[len(n.Data):]; len(added) > 0 {
			return fmt.Errorf("the upgrade of %s: %s has a volume at %s, but %s has none. Declare a volume there, so that both versions have it",
				title(s, *n), upgrade.Version(*next[i]), strings.Join(added, ", "), upgrade.Version(*n))
		}
		n.Upgrade = new(*n.Upgrade) // the caller's declaration must not change
		n.Upgrade.Image, n.Upgrade.Local = next[i].Image, ""
		if own, isNode := declared.Node(n.Name); isNode {
			from, err := cli.ImageInspect(ctx, n.Image.ID)
			to, nextErr := cli.ImageInspect(ctx, next[i].Image.ID)
			if err := cmp.Or(err, nextErr); err != nil {
				return missing(*n, err)
			}
			err = checkVolumes(*n, own.Data, from, to)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// hasImage reports whether the engine has an image with that name or ID. The engine also takes a short number such
// as 17 for the start of an ID, which is a coincidence.
func hasImage(ctx context.Context, cli *client.Client, name string) bool {
	const shortID = 12
	i, err := cli.ImageInspect(ctx, name)
	byChance := len(name) < shortID && strings.Trim(name, "0123456789") == "" &&
		!slices.ContainsFunc(i.RepoTags, func(tag string) bool { return path.Base(tag) == name+":latest" })
	return err == nil && !byChance
}

// checkVolumes returns an error if the volumes of n would survive its upgrade under torture, but not in a real
// deployment, so that a valid run would be wrong. declared are the data directories that n has regardless of its image.
func checkVolumes(n system.Node, declared []string, from, to image.InspectResponse) error {
	if from.Config == nil || to.Config == nil {
		return nil
	}
	service, present, next := cmp.Or(n.Service, n.Role), upgrade.Version(n), upgrade.Version(upgrade.Next(n))
	kept := slices.AppendSeq(slices.Clone(declared), maps.Keys(to.Config.Volumes))
	dropped := slices.DeleteFunc(slices.Clone(n.Data), func(dir string) bool {
		return slices.ContainsFunc(kept, func(k string) bool { return path.Join("/", k) == dir })
	})
	if len(dropped) > 0 {
		return fmt.Errorf("the upgrade of %s drops a volume: %s has one at %s, but %s has none. "+
			"Docker Compose would start the new container without that data. Declare the volume in the compose file, or with --data",
			service, present, strings.Join(dropped, ", "), next)
	}
	was, is := userName(from.Config.User), userName(to.Config.User)
	if was != is && is != "root" && n.User == "" && len(n.Data)+len(n.Shared) > 0 {
		return fmt.Errorf("the upgrade of %s changes the user from %s to %s. A real volume keeps its owner, and torture cannot tell whether %[3]s "+
			"may write to it. Give the service one user for both versions, with the key user of a compose file", service, was, is)
	}
	return nil
}

// userName returns the user of an image without its group, with one spelling for root.
func userName(user string) string {
	if user, _, _ = strings.Cut(user, ":"); user == "" || user == "0" {
		return "root"
	}
	return user
}
