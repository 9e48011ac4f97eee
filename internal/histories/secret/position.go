package secret

import (
	"regexp"
	"slices"
	"strings"
)

// A span is the position of a secret in a text. The text from context to from shows that it is one, as "PASSWORD=" does.
type span struct{ context, from, to int }

// programOptions are the options and words after which well-known programs take a password.
var programOptions = []struct{ programs, option string }{
	{`mysql\w*|mariadb[\w-]*`, `-p`},
	{`(?:redis|valkey|keydb)-(?:cli|benchmark)`, `(?:-a|(?i:auth))\s+`},
	{`(?:redis|valkey|keydb)-cli`, `(?i:auth2|hello\s+\d\s+auth)\s+\S+\s+`},
	{`(?:redis|valkey|keydb)-cli`, `(?i:acl\s+setuser)\s(?:[^;&|\n]*?\s)??(?:['"]|\\)>`},
	{`mysqladmin|mariadb-admin`, `password\s+`},
	{`rabbitmqctl`, `(?:add_user|change_password|authenticate_user)\s+\S+\s+`},
	{`mongo\w*|cqlsh|sshpass|rabbitmqadmin`, `-p\s*`},
	{`sqlcmd|mosquitto_\w+`, `-P\s*`},
	{`sqlplus|sqlldr|rman|(?:exp|imp)dp`, `['"]?(?:userid=)?\w+/`},
	{`curl`, `-[a-zA-Z]*u\s*['"]?[^\s:]*:`},
}

var (
	// urlPassword matches the password of a URL, and that of a data source name of MySQL. A password may contain an unescaped @.
	// It may also contain a slash, unless the text before that looks like a port.
	urlPassword = regexp.MustCompile(`://[^\s:/"'\\[]*:(?:((?:[^\s/"'\\]|\\[$!&])+)|(\d*[^\d\s/"'\\@$?#,][^\s"'\\@]*))@|\b\w+:([^\s/"'\\]+)@(?:(?:tcp[46]?|unix)?\(|/)`)
	// urlLogin matches a URL whose login is a single word, with its scheme and that word.
	urlLogin = regexp.MustCompile(`(\w*)://([^\s:/?#@"'\\]+)@`)
	// tokenScheme matches the schemes in which such a word is a token or a password. In other ones, it is usually a user.
	tokenScheme = regexp.MustCompile(`^(?i:https?|wss?|nats|tls|(?:redis|valkey)s?|sentinel|cluster)$`)
	// header matches an option with a header of HTTP, with the header's name and its value.
	header = regexp.MustCompile(`(?:^|\s)(?:-H|--header)[= ]*['"]?([A-Za-z][\w-]*): *([^\s'"]+)`)
	// cookies matches the cookies of a header, and cookie matches the value of one.
	cookies = regexp.MustCompile(`(?i)\bcookie: *([^\r\n'"]+)`)
	cookie  = regexp.MustCompile(`(?:^|; *)[\w.-]+=([^\s;]+)`)
	// assigned and separate match a name that may be followed by a secret, and nameGap matches the text between both.
	assigned = regexp.MustCompile(`(-*[A-Za-z_][\w.-]*)=`)
	separate = regexp.MustCompile(`(?:^|[\s'"=])(--?[A-Za-z][\w.-]*)`)
	nameGap  = regexp.MustCompile(`^(?:=|['"],?\s+|\s+)`)
	// firstName matches the name in a match of member or withDefault.
	firstName = regexp.MustCompile(`[A-Za-z_][\w.-]*`)
	// member matches a member of an object in JSON or JavaScript, with its name and its string.
	member = regexp.MustCompile(`([A-Za-z_][\w.-]*)\\?['"]? *: *(?:\\"([^"\\]+)|"((?:[^"\\]|\\.)+)|'([^']+))`)
	// phrases match a secret in their last group.
	phrases = []*regexp.Regexp{
		regexp.MustCompile(`\buser_\w+=\\?"([^"\\]+)`),                                            // JAAS
		regexp.MustCompile(`(?i)\b(?:set)?user +\S+ +(?:\S+ +)*?on +(?:\S+ +)*?['"]?>([^\s'"]+)`), // Redis
		regexp.MustCompile(`\.auth\([^,()]*, *\\?['"]([^'"\\]+)`),                                 // MongoDB
		regexp.MustCompile(`(?i)<\w*(?:password|secret)>([^<]+)`),
		regexp.MustCompile(`(?i)\b(?:authorization:(?: *(?:bearer|basic|token))?|x-[\w-]*(?:key|token):) +([^\s'"]+)`),
		regexp.MustCompile(`(?i)\b(?:bearer|authorization\\?['"]?[=:] *\\?['"]?[a-z-]+)(?: +|%20)(\w[\w.~+/=-]{7,})`),
		regexp.MustCompile(`\b(?:machine|login) +\S+ +(?:\S+ +)*?password +(\S+)`), // .netrc
		regexp.MustCompile(`(?i)\b(?:identified(?: with \w+)? by|password) +'([^']+)'`),
		regexp.MustCompile(`(?i)password(?: +for +\S+)? += *'([^']+)'`), // SQL
		regexp.MustCompile(`(?i)\bsentinel +auth-pass +\S+ +['"]?([^\s'"]+)`),
		regexp.MustCompile(`\bAUTH +(?:\S+ +)?([^\s'"]+)\r?\n`),
	}
	// setter matches a command that takes the names and values of settings as words, with these words.
	setter = regexp.MustCompile(`(?i)\b(?:config(?:ure)?|sentinel)['"]?\s+['"]?set['"]?(\s(?:'[^'\n]*'|"[^"\n]*"|[^;&|\n])*)`)
	// settingName matches such a name, and the text up to its value.
	settingName = regexp.MustCompile(`([A-Za-z_][\w.-]*)(?:\\?['"])?[ \t]+`)
	// schemeOnly matches a header's name and the scheme before its token.
	schemeOnly = regexp.MustCompile(`^(?i:[\w.-]*authorization[=:] *(?:bearer|basic|token) )$`)
)

// options match the text up to a password.
var options = append(programPatterns(), regexp.MustCompile(`--(?:user|login)[= ]['"]?\d*[^\s:\d][^\s:]*:`))

func programPatterns() (all []*regexp.Regexp) {
	for _, p := range programOptions {
		all = append(all, regexp.MustCompile(`\b(?:`+p.programs+`)['"]?\s(?:[^;&|\n]*?\s)??`+p.option))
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

// inURLs returns the passwords and tokens of the URLs in any text.
func inURLs(text string) []span {
	if !strings.Contains(text, "@") {
		return nil
	}
	spans := matchesOf(urlPassword, text)
	for _, at := range urlLogin.FindAllStringSubmatchIndex(text, -1) {
		if word := text[at[4]:at[5]]; tokenScheme.MatchString(text[at[2]:at[3]]) || len(word) > userMax && looksGenerated(word) {
			spans = append(spans, span{at[4], at[4], at[5]}) // a scheme as its context would also precede hosts
		}
	}
	return withoutReferences(text, spans, reference)
}

// userMax is the length of the longest login of a URL that is taken for a user's name, however it looks.
const userMax = 12

// inHeaders returns the values of cookies, and those of the headers whose names mark a secret.
func inHeaders(text string) (spans []span) {
	for _, list := range matchesOf(cookies, text) {
		spans = append(spans, shifted(matchesOf(cookie, text[list.from:list.to]), list.from)...)
	}
	for _, at := range header.FindAllStringSubmatchIndex(text, -1) {
		name := strings.ToLower(text[at[2]:at[3]])
		hasParts := strings.HasSuffix(name, "authorization") || strings.HasSuffix(name, "cookie")
		if !hasParts && IsVariable(name, text[at[4]:at[5]]) {
			spans = append(spans, span{at[0], at[4], at[5]})
		}
	}
	return spans
}

// inCommand returns the secrets of a shell command. It leaves out references such as $PASSWORD, which the shell replaces.
func inCommand(text string) []span {
	text = joinedLines(text)
	c := parse(text)
	spans := slices.Concat(c.afterNames(), c.afterSetters(), c.afterUsers(), beforeAddresses(text), inHeaders(text))
	for _, option := range options {
		for _, at := range option.FindAllStringIndex(text, -1) {
			spans = append(spans, c.secretAt(at[0], at[1]))
		}
	}
	for _, named := range []*regexp.Regexp{member, withDefault} {
		for _, s := range matchesOf(named, text) {
			if IsVariable(firstName.FindString(text[s.context:]), text[s.from:s.to]) {
				spans = append(spans, s)
			}
		}
	}
	for _, phrase := range phrases {
		spans = append(spans, matchesOf(phrase, text)...)
	}
	return slices.DeleteFunc(slices.Concat(inURLs(text), withoutReferences(text, spans, shellReference)), func(s span) bool {
		value := text[s.from:s.to]
		return strings.HasPrefix(value, Mask) || isHarmless(unquoted(value)) || schemeOnly.MatchString(text[s.context:min(s.to+1, len(text))])
	})
}

// A namedValue is the position of a variable or an option that has a value.
type namedValue struct{ from, to, value int }

// names returns the variables and options that have a value.
func (c command) names() (all []namedValue) {
	for _, s := range slices.Concat(matchesOf(assigned, c.text), matchesOf(separate, c.text)) {
		gap := nameGap.FindString(c.text[s.to:])
		value := s.to + len(gap)
		if gap == "=" || gap != "" && !isOption(c.text[value:]) {
			all = append(all, namedValue{s.from, s.to, value})
		}
	}
	return all
}

// isOption reports whether text begins with an option, and not with a password whose first character is a dash.
func isOption(text string) bool {
	word, _, _ := strings.Cut(shellWord.FindString(text), "=")
	return strings.HasPrefix(text, "--") || strings.HasPrefix(text, "-") && !looksGenerated(word[1:])
}

// afterNames returns the values of the variables and options whose names mark a secret.
func (c command) afterNames() (spans []span) {
	for _, n := range c.names() {
		if word := c.text[n.from:n.to]; IsName(word) || mayBeName(word) {
			if s := c.secretAt(n.from, n.value); IsVariable(word, unquoted(c.text[s.from:s.to])) {
				spans = append(spans, s)
			}
		}
	}
	return spans
}

// afterSetters returns the values of the settings whose names mark a secret, as in Redis's CONFIG SET requirepass X.
func (c command) afterSetters() (spans []span) {
	for _, words := range matchesOf(setter, c.text) {
		for _, at := range settingName.FindAllStringSubmatchIndex(c.text[words.from:words.to], -1) {
			name, value := words.from+at[2], words.from+at[1]
			isValue := len(spans) > 0 && name < spans[len(spans)-1].to
			if !isValue && IsName(c.text[name:words.from+at[3]]) {
				spans = append(spans, c.secretAt(name, value))
			}
		}
	}
	return spans
}

// inVariable returns the secrets of a text NAME=value, whose value is not quoted.
func inVariable(text string) []span {
	name, value, _ := strings.Cut(text, "=")
	if IsVariable(name, value) {
		return append(inCommand(text), span{0, len(name) + 1, len(text)})
	}
	if user, password, _ := strings.Cut(value, ":"); namesUser(name) && userPrefix.FindString(value) == user+":" && isLogin(user, password) {
		return append(inCommand(text), withoutReferences(text, []span{{0, len(text) - len(password), len(text)}}, shellReference)...)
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
	if isHarmless(word) {
		return nil
	}
	spans := inCommand(word)
	if isVariable {
		spans = inVariable(word)
	}
	// The options before the word decide whether it has a secret. Its special characters become _, so that
	// inCommand sees one word.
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
