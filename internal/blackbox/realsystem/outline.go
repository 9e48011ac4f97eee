package realsystem

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/system"
)

// OutlineName is the file that replaces system.json in the shared copy of a run.
const OutlineName = "outline.json"

// Outline returns as much of s as a check of its run needs. The result has no variables, files, or commands of
// containers, since a secret there may have gone unnoticed. It shares no memory with s.
func Outline(s system.System, secrets *secret.Set) (outline system.System, err error) {
	if err := json.Unmarshal(histories.Encode(s), &outline); err != nil {
		return outline, err
	}
	outline = withoutLogin(outline)
	outline.Secrets, outline.Egress = nil, nil
	for _, p := range Programs(outline) {
		p.Command = secrets.Command(p.Command)
		if p.In != nil {
			outlineNode(p.In, secrets)
		}
	}
	for _, group := range [][]system.Node{outline.Nodes, outline.Jobs, outline.Bystanders} {
		for i := range group {
			outlineNode(&group[i], secrets)
		}
	}
	return outline, nil
}

func outlineNode(n *system.Node, secrets *secret.Set) {
	n.Env, n.Entrypoint, n.Command, n.Files, n.Engine, n.Image.Build = nil, nil, nil, nil, nil, nil
	// Checkers ask only whether a node has a probe or a command, and of which kind.
	for _, p := range probesOf(n) {
		if p.Path != "" {
			p.Path = "/" + secret.Mask
		}
		if p.Send != "" {
			p.Send = secret.Mask
		}
		if p.Want != "" {
			p.Want = secret.Mask
		}
		if p.Exec != nil {
			p.Exec = []string{secret.Mask}
		}
	}
	for _, c := range commandsOf(n) {
		if c.Exec != nil {
			c.Exec = []string{secret.Mask}
		}
	}
	if m := n.Members; m != nil && m.Rejoin != nil {
		m.Rejoin = &system.Rejoin{}
	}
	if u := n.Upgrade; u != nil {
		u.Command, u.Env, u.Image.Build = nil, nil, nil
	}
	revealing := func(pattern string) bool {
		return slices.ContainsFunc(secrets.Values(), func(value string) bool {
			return strings.Contains(pattern, value) || strings.Contains(pattern, regexp.QuoteMeta(value))
		})
	}
	n.FatalLogs = slices.DeleteFunc(n.FatalLogs, revealing)
	for name, pattern := range n.Events {
		if revealing(pattern) { // the history has the occurrences
			n.Events[name] = regexp.QuoteMeta(secret.Mask)
		}
	}
}

// isOutlined reports whether dir is the shared copy of a run of a real system.
func isOutlined(dir store.Dir) bool {
	_, noDeclaration := os.Lstat(dir.Path(store.SystemName))
	_, noOutline := os.Lstat(dir.Path(OutlineName))
	return noDeclaration != nil && noOutline == nil
}
