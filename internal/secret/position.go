package secret

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// A span is the position of a secret in a text. The text from context to from shows that it is one, as "PASSWORD=" does.
type span struct{ context, from, to int }

// shellValue matches a word of a shell, or the rest of one.
const shellValue = `((?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s'"\\;&|<>()])+)`

// programOptions are the options and words after which well-known programs take a password.
var programOptions = []struct{ programs, option string }{
	{`mysql\w*|mariadb[\w-]*`, `-p`},
	{`(?:redis|valkey|keydb)-(?:cli|benchmark)`, `(?:-a|(?i:auth))\s+`},
	{`rabbitmqctl`, `(?:add_user|change_password|authenticate_user)\s+\S+\s+`},
	{`mongo\w*|cqlsh|sshpass|rabbitmqadmin`, `-p\s*`},
	{`sqlcmd|mosquitto_\w+`, `-P\s*`},
	{`curl`, `-[a-zA-Z]*u\s*['"]?[^\s:]*:`},
}

var (
	// urlPassword matches the password of a URL, and that of a data source name of MySQL. A password may contain an unescaped @.
	// It may also contain a slash, unless the text before that looks like a port.
	urlPassword = regexp.MustCompile(`://[^\s:/@"'\\[]*:(?:([^\s/"'\\]+)|(\d*[^\d\s/"'\\@$?#,][^\s"'\\@]*))@|\b\w+:([^\s/"'\\]+)@(?:tcp|unix)\(`)
	// assigned and separate match a name that may be followed by a secret. quotedValue then matches that secret.
	assigned    = regexp.MustCompile(`(-*[A-Za-z_][\w.-]*)=`)
	separate    = regexp.MustCompile(`(?:^|[\s'"=])(--?[A-Za-z][\w.-]*)`)
	quotedValue = regexp.MustCompile(`^` + shellValue)
	// member matches a member of an object in JSON or JavaScript, with its name and its string.
	member = regexp.MustCompile(`([A-Za-z_][\w.-]*)\\?['"]? *: *(?:\\"([^"\\]+)|"((?:[^"\\]|\\.)+)|'([^']+))`)
	// reference matches a variable that a shell replaces.
	reference = regexp.MustCompile(`^\$(?:[A-Z_]+|\{\w+\})$`)
	// phrases match a secret in their last group.
	phrases = append(programPhrases(),
		regexp.MustCompile(`--user[= ]['"]?\d*[^\s:\d][^\s:]*:([^\s'"]*[^\s'";])`),
		regexp.MustCompile(`\buser_\w+=\\?"([^"\\]+)`),                                            // JAAS
		regexp.MustCompile(`(?i)\b(?:set)?user +\S+ +(?:\S+ +)*?on +(?:\S+ +)*?['"]?>([^\s'"]+)`), // Redis
		regexp.MustCompile(`\.auth\([^,()]*, *\\?['"]([^'"\\]+)`),                                 // MongoDB
		regexp.MustCompile(`(?i)<\w*(?:password|secret)>([^<]+)`),
		regexp.MustCompile(`(?i)\b(?:authorization: *(?:bearer|basic|token)|x-[\w-]*(?:key|token):) +([^\s'"]+)`),
		regexp.MustCompile(`(?i)\b(?:identified(?: with \w+)? by|password) +'([^']+)'`),
		regexp.MustCompile(`\bAUTH +(?:\S+ +)?([^\s'"]+)\r?\n`),
	)
	// keyFile matches the path of a file with a secret, which options such as --tls-key take.
	keyFile = regexp.MustCompile(`^(?:/run/secrets/[\w./-]+|[\w./-]*/[\w.-]+\.(?:pem|key|crt|jks|p12|txt|json))$`)
)

func programPhrases() (all []*regexp.Regexp) {
	for _, p := range programOptions {
		all = append(all, regexp.MustCompile(`\b(?:`+p.programs+`)['"]?\s(?:[^;&|\n]*?\s)??`+p.option+`((?:'[^']*'|"[^"]*"|[^\s'";&|<>()])+)`))
	}
	return all
}

// matchesOf returns the span of the last group that takes part in each match of pattern.
func matchesOf(pattern *regexp.Regexp, text string) (spans []span) {
	for _, at := range pattern.FindAllStringSubmatchIndex(text, -1) {
		last := len(at) - 2
		for at[last] < 0 {
			last -= 2
		}
		spans = append(spans, span{at[0], at[last], at[last+1]})
	}
	return spans
}

// inURLs returns the passwords of the URLs in any text.
func inURLs(text string) []span {
	if !strings.Contains(text, "@") {
		return nil
	}
	return slices.DeleteFunc(matchesOf(urlPassword, text), func(s span) bool { return reference.MatchString(text[s.from:s.to]) })
}

// inCommand returns the secrets of a shell command. It leaves out references such as $PASSWORD, which the shell replaces.
func inCommand(text string) []span {
	spans := inURLs(text)
	for _, name := range slices.Concat(matchesOf(assigned, text), matchesOf(separate, text)) {
		rest := text[name.to:]
		value := strings.TrimLeft(rest, " \t\n")
		if strings.HasPrefix(rest, "=") {
			value = rest[1:]
		} else if value == rest || strings.HasPrefix(value, "-") {
			continue
		}
		if from := len(text) - len(value); IsName(text[name.from:name.to]) {
			spans = append(spans, span{name.from, from, from + len(valueAt(text, from))})
		}
	}
	for _, s := range matchesOf(member, text) {
		if IsName(member.FindStringSubmatch(text[s.context:s.to])[1]) {
			spans = append(spans, s)
		}
	}
	for _, phrase := range phrases {
		spans = append(spans, matchesOf(phrase, text)...)
	}
	return slices.DeleteFunc(spans, func(s span) bool {
		value := text[s.from:s.to]
		isReference := strings.HasPrefix(strings.TrimPrefix(value, `"`), "$")
		return value == "" || isReference || strings.HasPrefix(value, Mask) || keyFile.MatchString(unquoted(value))
	})
}

// valueAt returns the word of a shell command that begins at from. Within quotes, as in 'host=db password=x', it ends with them.
func valueAt(command string, from int) string {
	var quote byte
	for i := 0; i < len(command) && (i < from || quote != 0); i++ {
		switch c := command[i]; {
		case c == quote && i > from:
			return quotedValue.FindString(command[from:i])
		case c == quote:
			quote = 0
		case quote == 0 && (c == '\'' || c == '"'):
			quote = c
		case c == '\\' && quote != '\'':
			i++
		}
	}
	return quotedValue.FindString(command[from:])
}

// unquoted returns the value of a word of a shell.
func unquoted(word string) string {
	var value strings.Builder
	var quote byte
	for i := 0; i < len(word); i++ {
		switch c := word[i]; {
		case c == quote:
			quote = 0
		case quote == 0 && (c == '\'' || c == '"'):
			quote = c
		case c == '\\' && quote != '\'' && i+1 < len(word):
			i++
			value.WriteByte(word[i])
		default:
			value.WriteByte(c)
		}
	}
	return value.String()
}

// inVariable returns the secrets of a text NAME=value, whose value is not quoted.
func inVariable(text string) []span {
	name, value, _ := strings.Cut(text, "=")
	if IsName(name) && value != "" && !keyFile.MatchString(value) {
		return append(inCommand(text), span{0, len(name) + 1, len(text)})
	}
	return inCommand(text)
}

// inArgument returns the secrets of args[i], which is an argument of a program. An argument with spaces may be a shell command.
func inArgument(args []string, i int) []span {
	word, previous := args[i], ""
	if i > 0 {
		previous = args[i-1]
	}
	if rest, joined := strings.CutPrefix(word, "--env="); joined {
		return shifted(inVariable(rest), len(word)-len(rest))
	}
	name, _, assigns := strings.Cut(word, "=")
	isVariable := assigns && !strings.ContainsAny(name, " \t\n") && (previous == "--env" || strings.HasPrefix(name, "-") || !strings.ContainsAny(word, " \t\n"))
	if word == "" || keyFile.MatchString(word) {
		return nil
	}
	spans := inCommand(word)
	if isVariable {
		spans = inVariable(word)
	}
	// The options before the word decide whether it has a secret. The placeholder stands for characters that a shell would need quoted.
	plain := strings.Map(func(r rune) rune {
		if strings.ContainsRune(" \t\n'\"\\;&|<>()$", r) {
			return '_'
		}
		return r
	}, word)
	before := strings.Join(args[max(0, i-optionsBefore):i], " ") + " "
	for _, s := range shifted(inCommand(before+plain), -len(before)) {
		if s.from >= 0 && s.context < 0 {
			spans = append(spans, span{0, s.from, len(word)})
		}
	}
	return spans
}

// optionsBefore is the number of arguments between a program and its password that inArgument looks at.
const optionsBefore = 20

func shifted(spans []span, by int) []span {
	for i, s := range spans {
		spans[i] = span{s.context + by, s.from + by, s.to + by}
	}
	return spans
}

var (
	configName = regexp.MustCompile(`(?i)^\.?env\b|\.(?:env|conf|cnf|cfg|config|ini|properties|ya?ml|json|toml|hcl|xml|acl|sql|sh)$`)
	// setting matches a line of a configuration, such as password: "x" or requirepass x.
	setting = regexp.MustCompile(`(?m)(?:^[ \t-]*(?:export )?|[{,][ \t]*)["']?([A-Za-z_][\w.-]*)["']?(?:[ \t]*[=:][ \t]*|[ \t]+)("[^"\n]*"|'[^'\n]*'|[^\s,}]+)`)
)

// configMax is the size of the largest file that is searched for secrets.
const configMax = 256 << 10

// inFile returns the secrets in a file of variables or a configuration. It returns none for other files,
// since source code has assignments to names such as password, too.
func inFile(name, content string) []span {
	if !configName.MatchString(path.Base(name)) || len(content) > configMax {
		return nil
	}
	spans, ok := searched.Load(content)
	if !ok {
		spans, _ = searched.LoadOrStore(content, inConfig(content))
	}
	return spans.([]span)
}

// searched has the result of inConfig for the content of each file, since each report of a run asks for the same files.
var searched sync.Map

// hints has a part of each name and each phrase that marks a secret. A line without one needs no slow search.
var hints = strings.Fields("pass pw secret credential token auth cookie salt key identified user @ mysql mariadb -cli mongo cqlsh sqlcmd curl mosquitto rabbitmq")

func inConfig(content string) (spans []span) {
	start := 0
	for line := range strings.Lines(content) {
		lower := strings.ToLower(line)
		if slices.ContainsFunc(hints, func(hint string) bool { return strings.Contains(lower, hint) }) {
			spans = append(spans, shifted(inSetting(line), start)...)
		}
		start += len(line)
	}
	return spans
}

// inSetting returns the secrets in a line of a configuration.
func inSetting(line string) []span {
	spans := inCommand(line)
	for _, at := range setting.FindAllStringSubmatchIndex(line, -1) {
		value := unquoted(line[at[4]:at[5]])
		if IsName(line[at[2]:at[3]]) && !strings.HasPrefix(value, "$") && !keyFile.MatchString(value) {
			spans = append(spans, span{at[2], at[4], at[5]})
		}
	}
	return spans
}

// masked returns text with Mask in place of each of the spans, which may overlap.
func masked(text string, spans []span) string {
	if len(spans) == 0 {
		return text
	}
	slices.SortFunc(spans, func(a, b span) int { return a.from - b.from })
	var b strings.Builder
	done := 0
	for i, s := range spans {
		if s.from > done || i == 0 {
			b.WriteString(text[done:s.from] + Mask)
		}
		done = max(done, s.to)
	}
	return b.String() + text[done:]
}
