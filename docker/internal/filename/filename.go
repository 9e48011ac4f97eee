// Package filename matches the paths of files with patterns, and groups them into kinds.
package filename

import (
	"path"
	"regexp"
	"strings"
)

var (
	word   = regexp.MustCompile(`[0-9A-Za-z]+`)
	digits = regexp.MustCompile(`[0-9]+`)
	// hexID matches numbers, and hexadecimal words that are unlikely to be English.
	hexID = regexp.MustCompile(`^(?:[0-9a-fA-F]*[0-9][0-9a-fA-F]*|[a-f]{8,}|[A-F]{4,})$`)
	// temporary matches a word such as tmpx8Fq2k, which ends in a random suffix.
	temporary = regexp.MustCompile(`^(tmp|temp)[0-9A-Za-z]{6,}$`)
	// wildcards matches what remains of a name with several ids, or of a UUID.
	wildcards = regexp.MustCompile(`\*(?:[-_.]?\*)+`)
	// special matches the characters of a name that have a meaning in a pattern.
	special = regexp.MustCompile(`[*?[\\]`)
)

// KindOf returns a pattern for the files that play the same part as the one at the path name.
// Numbers, hexadecimal ids and the random suffixes of temporary files become *, so
// wal/000017.log becomes wal/*.log. The result matches name.
func KindOf(name string) string {
	name = special.ReplaceAllString(strings.ToValidUTF8(name, "*"), "*")
	return wildcards.ReplaceAllString(word.ReplaceAllStringFunc(name, generalise), "*")
}

// generalise returns the pattern for one word of a path.
func generalise(w string) string {
	switch {
	case w == "db" || len(w) == 3 && strings.HasPrefix(w, "db"): // such as the extension db3
		return w
	case hexID.MatchString(w):
		return "*"
	case temporary.MatchString(w) && !strings.HasPrefix(w, "tempora"):
		return temporary.ReplaceAllString(w, "$1*")
	case looksRandom(w):
		return "*"
	}
	return digits.ReplaceAllString(w, "*")
}

// looksRandom reports whether a word resembles a suffix of mkstemp, or an id in base 32 or 62. Such
// words change between digits, capitals and small letters more often than names do.
func looksRandom(w string) bool {
	class := func(c byte) byte { return c >> 5 } // 1: digits, 2: capitals, 3: small letters
	capitalised := func(i int) bool { return i+2 < len(w) && class(w[i]) == 2 && class(w[i+1]) == 3 && class(w[i+2]) == 3 }
	changes := 0
	for i := 1; i < len(w); i++ {
		if class(w[i-1]) != class(w[i]) && !capitalised(i-1) && !capitalised(i) {
			changes++
		}
	}
	return len(w) >= 6 && changes >= 2 && changes >= len(w)/5
}

// Matches reports whether a pattern in the syntax of path.Match matches the path name, or its last
// segments. So *.log matches wal/1.log. An absolute pattern matches only a whole absolute path, and the
// empty pattern matches every path.
func Matches(pattern, name string) bool {
	for more := true; more && name != ""; _, name, more = strings.Cut(name, "/") {
		if ok, _ := path.Match(pattern, name); ok {
			return true
		}
	}
	return pattern == ""
}
