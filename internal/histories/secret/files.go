package secret

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// fileSuffix matches the end of a name that takes the path of a file, as in --password-file or PGPASSFILE.
	fileSuffix = regexp.MustCompile(`(?i)[-_.]?(?:file|path)$`)
	// fileContent matches a substitution of a shell by the content of a file, with its path.
	fileContent = regexp.MustCompile("^\"?(?:\\$\\(|`)(?:cat +|< *)([^)`;|]+)")
)

// NamesFile reports whether a variable of this name has the path of a file of secrets, as TOKEN_FILE does.
func NamesFile(name string) bool {
	bare := fileSuffix.ReplaceAllString(name, "")
	return bare != name && IsName(bare)
}

// FilesIn returns the paths of the files that a shell command names as those of secrets. The forms are
// --password-file PATH, TOKEN_FILE=PATH, PASSWORD=$(cat PATH), and --creds PATH for the credentials of NATS.
func FilesIn(text string) (paths []string) {
	c := parse(joinedLines(text))
	for _, n := range c.names() {
		word := c.text[n.from:n.to]
		bare := fileSuffix.ReplaceAllString(word, "")
		if !IsName(bare) {
			continue
		}
		s := c.secretAt(n.from, n.value)
		value := unquoted(c.text[s.from:s.to])
		if m := fileContent.FindStringSubmatch(c.text[s.from:]); m != nil && bare == word {
			paths = append(paths, unquoted(strings.TrimSpace(m[1])))
		} else if bare != word || strings.HasSuffix(value, ".creds") {
			paths = append(paths, value)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(paths)))
}
