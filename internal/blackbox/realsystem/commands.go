package realsystem

import (
	"maps"

	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/system"
)

// SecretsOfCommands returns the secrets in shell commands that no declaration has, and in the files that these name.
// The commands run in the working directory. Unlike Secrets, it leaves out the environment, so a run may store the values.
func SecretsOfCommands(commands ...string) *secret.Set {
	from := secret.Sources{Commands: commands, Files: map[string]string{}}
	for _, command := range commands {
		p := system.Program{Command: command}
		from.Values = append(from.Values, inPasswordFiles(system.System{Client: &p})...)
		maps.Copy(from.Files, configsOf(p))
	}
	return secret.New(from)
}
