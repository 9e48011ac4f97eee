// Package envsecret finds the secrets of torture's environment, which the programs that it starts inherit.
package envsecret

import (
	"os"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/torture-harness/torture/internal/histories/secret"
)

// Sources returns the variables of this process, and the password files that they name, as TOKEN_FILE does.
func Sources() secret.Sources {
	from := secret.Sources{Variables: os.Environ()}
	for _, variable := range from.Variables {
		name, file, _ := strings.Cut(variable, "=")
		if !secret.NamesFile(name) {
			continue
		}
		content := SmallText(file)
		if content != "" && utf8.ValidString(content) {
			from.Values = append(from.Values, content)
		}
	}
	return from
}

// Set returns the secrets that the Sources had at its first call.
var Set = sync.OnceValue(func() *secret.Set { return secret.New(Sources()) })

// SmallText returns the content of a regular file that is small enough to be searched for secrets, or else "".
func SmallText(file string) string {
	info, err := os.Stat(file)
	if err != nil || !info.Mode().IsRegular() || info.Size() > secret.ConfigMax {
		return ""
	}
	content, _ := os.ReadFile(file) // the program cannot read it either
	return string(content)
}
