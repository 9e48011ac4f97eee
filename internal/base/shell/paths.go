package shell

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// WithFlags returns the arguments of a command with more flags, which precede the argument "--".
func WithFlags(args []string, flags ...string) []string {
	end := slices.Index(args, "--")
	if end < 0 {
		end = len(args)
	}
	return slices.Concat(args[:end], flags, args[end:])
}

// quotedWord matches a word of a command that may have spaces.
var quotedWord = regexp.MustCompile(`"([^"]*)"|'([^']*)'`)

// PathsIn returns the parts of a shell command that may be paths, as in --config=my.conf or -cp a.jar:b.jar.
func PathsIn(command string) []string {
	all := strings.FieldsFunc(command, func(r rune) bool { return strings.ContainsRune(" \t\n\"'=:;&|<>()*", r) })
	for _, quoted := range quotedWord.FindAllStringSubmatch(command, -1) {
		all = append(all, quoted[1]+quoted[2])
	}
	for i := range all {
		all[i] = path.Clean(all[i])
	}
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(all))), func(name string) bool { return name == "." })
}
