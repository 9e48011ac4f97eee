package secret

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// ConfigMax is the size of the largest file that is searched for secrets.
const ConfigMax = 256 << 10

var configName = regexp.MustCompile(`(?i)^\.?env\b|\.(?:env|conf|cnf|cfg|config|ini|properties|ya?ml|json|toml|hcl|xml|acl|sql|sh)$`)

// IsConfig reports whether a file of this name is searched for secrets. Source code is not, since it
// assigns expressions to names such as password.
func IsConfig(name string) bool { return configName.MatchString(path.Base(name)) }

// searched has the result of inConfig for the content of each file, since each report of a run asks for the same files.
var searched sync.Map

// inFile returns the secrets in a file of variables or a configuration, and none for other files.
func inFile(name, content string) []span {
	if !IsConfig(name) || len(content) > ConfigMax {
		return nil
	}
	spans, ok := searched.Load(content)
	if !ok {
		spans, _ = searched.LoadOrStore(content, inConfig(content))
	}
	return spans.([]span)
}

// hints has a part of each name and each phrase that marks a secret. A line without one needs no slow search.
var hints = strings.Fields("pass pw secret cred token auth cookie salt key identified user -u @ mysql mariadb -cli mongo cqlsh sqlcmd curl mosquitto rabbitmq")

func inConfig(content string) (spans []span) {
	start := 0
	for line := range strings.Lines(joinedLines(content)) {
		lower := strings.ToLower(line)
		if slices.ContainsFunc(hints, func(hint string) bool { return strings.Contains(lower, hint) }) {
			spans = append(spans, shifted(inSetting(line), start)...)
		}
		start += len(line)
	}
	return spans
}

// settings match a name and a value. The first one matches a line such as "password: two words" or "requirepass x", and
// the second one a member of a mapping within a line.
var settings = []*regexp.Regexp{
	regexp.MustCompile(`^[ \t-]*(?:export )?["']?([A-Za-z_][\w.-]*)["']?(?:[ \t]*[=:][ \t]*|[ \t]+)("[^"\n]*"|'[^'\n]*'|\S+(?:[ \t]+[^\s#]\S*)*)`),
	regexp.MustCompile(`[{,][ \t]*["']?([A-Za-z_][\w.-]*)["']?[ \t]*[=:][ \t]*("[^"\n]*"|'[^'\n]*'|[^\s,}]+)`),
}

// inSetting returns the secrets in a line of a configuration.
func inSetting(line string) []span {
	spans := inCommand(line)
	for _, setting := range settings {
		for _, at := range setting.FindAllStringSubmatchIndex(line, -1) {
			if IsVariable(line[at[2]:at[3]], unquoted(line[at[4]:at[5]])) {
				spans = append(spans, withoutReferences(line, []span{{at[2], at[4], at[5]}}, reference)...)
			}
		}
	}
	return spans
}
