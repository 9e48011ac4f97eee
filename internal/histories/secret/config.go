package secret

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"
)

// ConfigMax is the size of the largest file that is searched for secrets.
const ConfigMax = 256 << 10

var configName = regexp.MustCompile(`(?i)^\.?env\b|^[._]\w+rc$|^cqlshrc$|^userlist\.txt$|\.(?:env|conf|cnf|cfg|config|ini|properties|ya?ml|json|toml|hcl|xml|acl|sql|sh)$`)

// IsConfig reports whether a file of this name is searched for secrets. Source code is not, since it
// assigns expressions to names such as password.
func IsConfig(name string) bool { return configName.MatchString(path.Base(name)) || holdsSecrets(name) }

// holdsSecrets reports whether the name of a file marks a secret, as .pgpass, password.txt and server.key do.
// If the name has an extension, that decides, so that passwords.py does not count.
func holdsSecrets(name string) bool {
	base := strings.TrimSuffix(path.Base(name), ".txt")
	if ext := path.Ext(base); ext != "" && ext != ".key" {
		base = ext
	}
	return IsName(base)
}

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
	if !holdsSecrets(name) || strings.HasPrefix(content, "#!") || !utf8.ValidString(content) {
		return spans.([]span)
	}
	return slices.Concat(spans.([]span), matchesOf(bareSecret, content))
}

var (
	// bareSecret matches a line of a file of secrets that is a single word, or a user and a password.
	bareSecret = regexp.MustCompile(`(?m)^(?:[\w.@-]+[: ]([^\s:]+)|([^\s#\[]\S*))\r?$`)
	// loginLine matches a line of PostgreSQL's .pgpass or PgBouncer's list of users, with its password.
	loginLine = regexp.MustCompile(`^(?:[^\s:#]+:(?:\d+|\*):[^\s:]+:[^\s:]+:([^\r\n]+)|"[^"]+" +"([^"]+)"\s*$)`)
)

// hints has a part of each name and each phrase that marks a secret. A line without one needs no slow search.
var hints = strings.Fields("pass pw secret cred token auth cookie salt identified bearer login sqlplus user -u @ mysql mariadb -cli mongo cqlsh sqlcmd curl mosquitto rabbitmq")

// hasHint reports whether a line may have a secret. The word "key" alone marks none, and is frequent in logs.
func hasHint(line string) bool {
	lower := strings.ToLower(line)
	for before, rest, found := strings.Cut(lower, "key"); found; before, rest, found = strings.Cut(rest, "key") {
		if before != "" && !strings.ContainsAny(before[len(before)-1:], ` "':{,`) {
			return true
		}
	}
	return slices.ContainsFunc(hints, func(hint string) bool { return strings.Contains(lower, hint) })
}

func inConfig(content string) (spans []span) {
	start := 0
	for line := range strings.Lines(joinedLines(content)) {
		if hasHint(line) {
			spans = append(spans, shifted(inSetting(line), start)...)
		}
		spans = append(spans, shifted(matchesOf(loginLine, line), start)...)
		start += len(line)
	}
	return append(spans, belowNames(content)...)
}

var (
	// blockHead matches the line before a block of YAML, with its indentation and its name.
	blockHead = regexp.MustCompile(`(?m)^([ -]*)["']?([A-Za-z_][\w.-]*)["']?: *[|>][+\d-]* *\r?\n`)
	// listedVariable matches a variable of Kubernetes, with its name and its value.
	listedVariable = regexp.MustCompile(`\bname: *["']?([\w.-]+)["']? *\r?\n *value: *([^\s|>][^\r\n]*)`)
)

// belowNames returns the secrets of YAML that are not on the line of their names.
func belowNames(content string) (spans []span) {
	for _, at := range blockHead.FindAllStringSubmatchIndex(content, -1) {
		if !IsName(content[at[4]:at[5]]) {
			continue
		}
		end, indent := at[1], strings.Repeat(" ", at[3]-at[2]+1)
		for line := range strings.Lines(content[end:]) {
			if !strings.HasPrefix(line, indent) {
				break
			}
			end += len(line)
		}
		spans = append(spans, span{at[1], at[1], end})
	}
	for _, at := range listedVariable.FindAllStringSubmatchIndex(content, -1) {
		if IsVariable(content[at[2]:at[3]], unquoted(content[at[4]:at[5]])) {
			spans = append(spans, withoutReferences(content, []span{{at[4], at[4], at[5]}}, reference)...)
		}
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
			name, value := line[at[2]:at[3]], line[at[4]:at[5]]
			if IsVariable(name, unquoted(value)) {
				spans = append(spans, withoutReferences(line, []span{{at[2], at[4], at[5]}}, reference)...)
			} else if m := userPrefix.FindStringSubmatch(value); m != nil && namesUser(name) {
				if password := strings.TrimRight(value[len(m[0]):], `"'`); isLogin(m[1], password) {
					from := at[4] + len(m[0])
					spans = append(spans, withoutReferences(line, []span{{at[2], from, from + len(password)}}, reference)...)
				}
			}
		}
	}
	return spans
}
