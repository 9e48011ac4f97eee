package realsystem

import (
	"encoding/json"
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/secret"
	"github.com/torture-harness/torture/internal/shell"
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
	outline.Secrets = nil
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

// IsPrivate reports whether a path within a run's directory has the declaration of a system, its files or its disks.
func IsPrivate(name string) bool {
	folder, _, inFolder := strings.Cut(name, "/")
	return name == store.SystemName || inFolder && (folder == filesFolder || folder == store.ClientName || path.Base(name) == store.DiskName)
}

// CheckRepeatable returns an error if the run in dir lacks the files with which its system starts.
func CheckRepeatable(dir string) error {
	if isOutlined(store.Dir(dir)) {
		return fmt.Errorf("%s is a shared copy, without the variables and files of its system. Use the original run, or the command after \"repeat\" in the copy's report", dir)
	}
	return nil
}

// RepeatCommand returns the command that repeats the run in dir. For a shared copy, which cannot be replayed, that is the
// run's own command line with its seed, or "" if the run was a replay itself.
func RepeatCommand(program, dir string) string {
	if !isOutlined(store.Dir(dir)) {
		return program + " replay " + shell.Path(dir)
	}
	var m struct {
		Args []string
		Seed uint64
	}
	if store.Dir(dir).Load(store.ManifestName, &m) != nil || len(m.Args) == 0 || m.Args[0] != "run" {
		return ""
	}
	args := slices.DeleteFunc(m.Args, func(arg string) bool { return arg == "--json" }) // a hunt adds it
	if !slices.Contains(args, "--seed") {
		args = shell.WithFlags(args, "--seed", fmt.Sprint(m.Seed))
	}
	for _, arg := range args {
		program += " " + shell.Word(arg)
	}
	return program
}
