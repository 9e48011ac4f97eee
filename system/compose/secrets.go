package compose

import (
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/torture-harness/torture/internal/secret"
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

// partOfSecret reports whether e sets a variable that is a secret by its name, and whether part is less than its whole
// value. It also returns that name.
func partOfSecret(e *entry, part string) (name string, ok bool) {
	name, value, assigns := e.key, e.node.Value, true
	if name == "" {
		name, value, assigns = strings.Cut(value, "=")
	}
	return name, assigns && !strings.Contains(name, " ") && secret.IsName(name) && value != part
}
