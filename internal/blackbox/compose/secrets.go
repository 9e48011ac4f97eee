package compose

import (
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/torture-harness/torture/internal/histories/secret"
)

// secretMax is the size of the largest secret of a compose file whose text reports mask.
const secretMax = 64 << 10

// addSecret notes the content of a secret that a service mounts.
func (r *reader) addSecret(content string) {
	if content != "" && len(content) <= secretMax && utf8.ValidString(content) {
		r.secrets[content] = true
	}
}

// allSecrets returns the mounted secrets, and the values of those interpolated variables that are secrets by their
// names. After the interpolation, a command no longer shows which of its words came from such a variable.
func (r *reader) allSecrets() []string {
	addVariable := func(name, value string) {
		if secret.IsVariable(name, value) {
			r.addSecret(value)
		}
	}
	for text, substitutions := range r.substituted {
		for _, value := range secret.Defaults(text) {
			r.addSecret(value)
		}
		for _, s := range substitutions {
			for name, v := range s.read {
				addVariable(name, v.value)
			}
		}
	}
	for name := range r.usedInEnvFiles {
		addVariable(name, r.env[name])
	}
	return slices.Sorted(maps.Keys(r.secrets))
}

// withoutSecrets returns a message about e, which may quote its value, without the secrets in that value.
func withoutSecrets(message string, e *entry) string {
	if e.node == nil || e.node.Value == "" || !strings.Contains(message, e.node.Value) {
		return message
	}
	assignment := e.node.Value
	if e.key != "" {
		assignment = e.key + "=" + assignment
	}
	return secret.New(secret.Sources{Variables: []string{assignment}}).Text(message)
}

// outsideSecrets returns the references to variables that a value still has after its secrets are masked. key is the name of
// the value, and before are the arguments before it.
func outsideSecrets(key, value string, before []string) map[string]bool {
	visible := map[string]bool{}
	if len(value) > secretMax || secret.IsVariable(key, value) {
		return visible
	}
	masked := secret.New(secret.Sources{}).Args(append(slices.Clip(before), value))
	for _, text := range reference.FindAllString(masked[len(before)], -1) {
		visible[text] = true
	}
	return visible
}
