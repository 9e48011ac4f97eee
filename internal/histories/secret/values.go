package secret

import (
	"regexp"
	"strings"
)

// This file tells secrets from the other values that stand in their positions.

var (
	// reference matches a variable or a command that a shell or a template replaces. A password may begin with $ too, so a
	// name without braces may have only capitals and underscores.
	reference = regexp.MustCompile(`^\$(?:[A-Z_]+|\{.*\}|\(.*\))$`)
	// shellReference also matches the forms that are usual in commands. In a URL or a setting, these forms are more
	// likely passwords.
	shellReference = regexp.MustCompile(reference.String() + `|^\$\$?(?:` + strings.Join([]string{
		`[A-Z]*|\d|[A-Z\d]*_[A-Z\d_]+|PASSWORD\d`,                  // $$PW, $1, $S3_SECRET, and the $ of $(command)
		`(?:[a-z\d]+_)*(?:pass(?:word|wd)?|pwd?|token|secret|key)`, // $db_password
		`(?:[A-Z_]+|\{\w+\})/[\w./-]+`,                             // $HOME/server.key
		`\{\w+(?:\}|:?[-=?+].*)|\(.*`,                              // $${PW}, and the first word of ${PW:?set it} or $(cat file)
	}, "|") + `)$`)
	// withDefault matches a reference to a variable, with its name and its default.
	withDefault = regexp.MustCompile(`\$\{(\w+):?[-=]([^${}]+)\}`)

	// keyFile matches the path of a file with a secret, which options such as --tls-key take.
	keyFile = regexp.MustCompile(`^(?:/run/secrets/[\w./-]+|[\w./-]*/[\w.-]+\.(?:pem|key|creds|crt|jks|p12|txt|json))$`)
	// serverURL matches a URL that has no more than a host and a port, as in AUTH=http://auth:8080.
	serverURL = regexp.MustCompile(`^(?:https?|grpcs?|tcp)://[\w.-]+(?::\d+)?/?$`)
	// boolean matches the value of a switch, as in "auth: true".
	boolean = regexp.MustCompile(`^(?i:true|false|yes|no|on|off)$`)

	// irregular matches a text that has a digit beside a letter, or a capital after a small letter.
	irregular = regexp.MustCompile(`[A-Za-z][_-]?\d|\d[A-Za-z]|[a-z][A-Z]`)
	// ordinary matches a text with spaces, a path, a URL, a number with its unit, and the name of a host or a class.
	ordinary = regexp.MustCompile(`\s|^[.~]*/|://|^[\d.]+[A-Za-z]+$|^[a-z\d-]+(?:(?:\.[a-z\d-]+)+(?:\.\w+)?(?::\d+)?|:\d+)$`)
)

// isHarmless reports whether value is no secret, even after a name that marks one.
func isHarmless(value string) bool {
	return value == "" || keyFile.MatchString(value) || serverURL.MatchString(value) || boolean.MatchString(value)
}

// generatedMin is the length of the shortest value that looks generated.
const generatedMin = 8

// looksGenerated reports whether value looks like a token or a password, and not like a setting.
func looksGenerated(value string) bool {
	return len(value) >= generatedMin && irregular.MatchString(value) && !ordinary.MatchString(value)
}

// IsVariable reports whether a variable with this name and this value is a secret as a whole.
func IsVariable(name, value string) bool {
	return (IsName(name) || mayBeName(name) && looksGenerated(value)) && !isHarmless(value)
}

// Defaults returns the secrets that text gives as the defaults of variables, as in ${DB_PASSWORD:-…}.
func Defaults(text string) (secrets []string) {
	for _, m := range withDefault.FindAllStringSubmatch(text, -1) {
		if IsVariable(m[1], m[2]) {
			secrets = append(secrets, m[2])
		}
	}
	return secrets
}

// withoutReferences returns the spans of text that pattern does not match. In place of a reference, it returns its default.
// A shell replaces nothing within the single quotes of curl -u 'user:$X', so such a span stays.
func withoutReferences(text string, spans []span, pattern *regexp.Regexp) (kept []span) {
	for _, s := range spans {
		value := text[s.from:s.to]
		inSingleQuotes := strings.Count(text[s.context:s.from], "'")%2 == 1
		if inSingleQuotes || !pattern.MatchString(strings.Trim(value, `"`)) {
			kept = append(kept, s)
		} else {
			kept = append(kept, shifted(matchesOf(withDefault, value), s.from)...)
		}
	}
	return kept
}
