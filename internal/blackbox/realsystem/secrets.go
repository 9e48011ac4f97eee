package realsystem

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/system/envsecret"
	"github.com/torture-harness/torture/internal/system/upgrade"
	"github.com/torture-harness/torture/system"
)

// secretsFolder is the folder of a container in which compose mounts secrets by default.
const secretsFolder = "/run/secrets/"

// Secrets returns the secrets of s, of a command line of torture, and of the environment, which the user's
// programs inherit. s may be nil.
func Secrets(s *system.System, args []string) *secret.Set {
	from := envsecret.Sources()
	from.Own, from.Files = args, map[string]string{}
	if s == nil {
		return secret.New(from)
	}
	from.Values, from.Public = slices.Concat(from.Values, s.Secrets, inPasswordFiles(*s)), []string{s.Name}
	if u, ok := DatabaseOf(s); ok {
		from.Values, from.Commands = append(from.Values, u.Passwords()...), []string{s.Database}
	}
	for _, p := range Programs(*s) {
		from.Commands = append(from.Commands, p.Command)
		maps.Copy(from.Files, configsOf(*p))
	}
	for _, n := range containersOf(*s) {
		addSources(&from, n)
	}
	slices.Sort(from.Variables) // replicas repeat them
	from.Variables = slices.Compact(from.Variables)
	return secret.New(from)
}

// SecretsIn returns the Secrets of the run in dir, or nil unless that is the run of a real system.
func SecretsIn(dir string) *secret.Set {
	if dir == "" {
		return nil
	}
	s, err := loadDeclaration(store.Dir(dir))
	if err != nil {
		return nil
	}
	return Secrets(&s, nil)
}

// configsOf returns the contents of the configurations that the command of p names, by their paths.
func configsOf(p system.Program) map[string]string {
	configs := map[string]string{}
	for _, name := range shell.PathsIn(p.Command) {
		if secret.IsConfig(name) {
			file := pathFor(p, name)
			configs[filepath.ToSlash(file)] = envsecret.SmallText(file)
		}
	}
	return configs
}

// inPasswordFiles returns the contents of the files from which the programs of s read secrets, as with --password-file.
func inPasswordFiles(s system.System) (contents []string) {
	for _, p := range Programs(s) {
		for _, name := range secret.FilesIn(p.Command) {
			if content := envsecret.SmallText(pathFor(*p, name)); content != "" && utf8.ValidString(content) && !slices.Contains(s.Secrets, content) {
				contents = append(contents, content)
			}
		}
	}
	return contents
}

// pathFor returns the path of a file that the command of p names.
func pathFor(p system.Program, name string) string {
	if rest, ok := strings.CutPrefix(name, "~/"); ok {
		name = "$HOME/" + rest
	}
	file := filepath.FromSlash(os.ExpandEnv(name))
	if filepath.IsAbs(file) {
		return file
	}
	return filepath.Join(p.Dir, file)
}

// containersOf returns the nodes, the jobs, the bystanders and the container of the clients.
func containersOf(s system.System) []system.Node {
	all := slices.Concat(s.Nodes, s.Jobs, s.Bystanders)
	if s.Client != nil && s.Client.In != nil {
		all = append(all, *s.Client.In)
	}
	return all
}

func addSources(to *secret.Sources, n system.Node) {
	to.Public = slices.Concat(to.Public, n.Names(), []string{n.Role, n.Service, n.Image.Ref})
	to.Variables = append(to.Variables, n.Env...)
	to.Args = append(to.Args, slices.Concat(n.Entrypoint, n.Command))
	for name := range n.Events {
		to.Public = append(to.Public, name)
	}
	for _, a := range n.Admin {
		to.Public = append(to.Public, a.Name)
	}
	var passwordFiles []string
	if len(n.Files) > 0 {
		passwordFiles = secret.FilesIn(strings.Join(slices.Concat(n.Env, n.Entrypoint, n.Command), " "))
	}
	for _, f := range n.Files {
		isPasswordFile := slices.Contains(passwordFiles, f.Path) && len(f.Content) <= secret.ConfigMax
		if strings.HasPrefix(f.Path, secretsFolder) || isPasswordFile {
			to.Values = append(to.Values, string(f.Content))
		}
		to.Files[n.Role+f.Path] = string(f.Content)
	}
	for _, p := range probesOf(&n) {
		to.Commands, to.Args = append(to.Commands, p.Path, string(p.Send)), append(to.Args, p.Exec)
	}
	for _, c := range commandsOf(&n) {
		to.Args = append(to.Args, c.Exec)
	}
	if m := n.Members; m != nil && m.Rejoin != nil {
		to.Variables, to.Args = append(to.Variables, m.Rejoin.Env...), append(to.Args, m.Rejoin.Command)
	}
	if n.Upgrade != nil {
		addSources(to, upgrade.Next(n))
	}
	if b := n.Image.Build; b != nil {
		to.Commands = append(to.Commands, b.Context, b.Inline)
		for name, value := range b.Args {
			to.Variables = append(to.Variables, name+"="+value)
		}
	}
}

func probesOf(n *system.Node) []*system.Probe {
	all := []*system.Probe{&n.Alive, n.Ready, n.Health, n.Leader}
	if n.Replica != nil {
		all = append(all, &n.Replica.Probe)
	}
	return slices.DeleteFunc(all, func(p *system.Probe) bool { return p == nil })
}

func commandsOf(n *system.Node) (all []*system.Command) {
	if m := n.Members; m != nil {
		all = append(all, &m.List, &m.Remove, &m.Add)
	}
	for i := range n.Admin {
		all = append(all, &n.Admin[i].Run, n.Admin[i].Undo)
	}
	return slices.DeleteFunc(all, func(c *system.Command) bool { return c == nil })
}

// Inherited returns those secrets of the environment that s or the command line args contains, such as a password that
// the shell has put into --client. Later commands and pods have another environment, and must still mask them.
func Inherited(s system.System, args []string) []string {
	declared := string(histories.Encode([]any{s, args}))
	return slices.DeleteFunc(Secrets(nil, nil).Values(), func(value string) bool {
		quoted := string(histories.Encode(value))
		return !strings.Contains(declared, quoted[1:len(quoted)-1]) || slices.Contains(s.Secrets, value)
	})
}
