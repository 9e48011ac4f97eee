package secret

import (
	"regexp"
	"slices"
	"strings"
)

// ofService matches the text before the name in a value such as --treat auth=internal. In these flags of torture, the
// name is that of a service or an option, and does not mark a secret.
var ofService = regexp.MustCompile(`(?:^| )--(?:treat|port|data|alive|budget|option|rename)[= ]'?(?:\S*,)?$`)

// inCommandLine is like inArgument for the arguments of torture itself.
func inCommandLine(args []string, i int) []span {
	spans := append(inArgument(args, i), inDatabaseURL(args[i])...)
	if slices.Contains(args[:i], "--") { // the command of a container
		return spans
	}
	previous := ""
	if i > 0 {
		previous = args[i-1] + " "
	}
	return slices.DeleteFunc(spans, func(s span) bool { return ofService.MatchString(previous + args[i][:s.context]) })
}

// firstPieces returns the part of each secret before a comma. A flag that takes a list splits its value there, and
// an error may quote one piece.
func firstPieces(arg string, spans []span) (pieces []span) {
	for _, s := range spans {
		if comma := strings.IndexByte(arg[s.from:s.to], ','); comma > 0 {
			pieces = append(pieces, span{s.context, s.from, s.from + comma})
		}
	}
	return pieces
}

var (
	// databaseURL matches the start of an argument that is the URL of a database, or of the next one in its list.
	databaseURL = regexp.MustCompile(`(?i)(?:^(?:--[\w-]+=)?|,)\s*(?:(?:jdbc|r2dbc):(?:[\w-]+:)?)?(?:post|pg|cockroach|mysql|mariadb|trilogy|redis|valkey|sentinel|etcd)[\w+:-]*://`)
	// wholeLogin matches the rest of such a URL, with its password.
	wholeLogin = regexp.MustCompile(`(?s)^[^:/@]*:(.+)@`)
	// A login without a colon is a password if the URL is one of Redis.
	redisScheme  = regexp.MustCompile(`(?i)redis|valkey|sentinel`)
	lonePassword = regexp.MustCompile(`(?s)^([^:]+)@`)
)

// inDatabaseURL returns the passwords of an argument that is the URL of a database. Unlike in other text, the end
// of such a URL is known, so its password may contain any character.
func inDatabaseURL(arg string) (spans []span) {
	starts := databaseURL.FindAllStringIndex(arg, -1)
	if starts == nil || starts[0][0] > 0 {
		return inConnectionString(arg)
	}
	end := len(arg)
	for _, start := range slices.Backward(starts) {
		rest := arg[start[1]:end]
		found := matchesOf(wholeLogin, rest)
		if len(found) == 0 && redisScheme.MatchString(arg[start[0]:start[1]]) {
			found = matchesOf(lonePassword, rest)
		}
		spans = append(spans, shifted(found, start[1])...)
		end = start[0]
	}
	return spans
}

var (
	// goLogin matches an argument that is a data source name of MySQL's Go driver, with its password.
	goLogin = regexp.MustCompile(`(?s)^(?:--[\w-]+=)?\s*[\w.@-]+:(.+)@(?:tcp[46]?\(|unix\(|/)`)
	// settingsStart matches the start of an argument with the settings of libpq or StackExchange.Redis, and passwordSetting matches one of them.
	settingsStart   = regexp.MustCompile(`^(?:--[\w-]+=)?\s*(?:(?:host|hostaddr|port|dbname|user|password|ssl\w+)\s*=|[\w.:,\[\]-]+,\s*\w+=)`)
	passwordSetting = regexp.MustCompile(`(?i)password\s*=\s*(?:'((?:\\.|[^'\\])+)'|((?:\\.|[^\s'])(?:\\.|\S)*))`)
)

// inConnectionString returns the passwords of an argument that is a connection string, but no URL. The rules of a shell do not end them.
func inConnectionString(arg string) []span {
	if settingsStart.MatchString(arg) {
		return append(matchesOf(passwordSetting, arg), matchesOf(goLogin, arg)...)
	}
	return matchesOf(goLogin, arg)
}

// Args returns a copy of the arguments of torture, masked as by Command.
func (s *Set) Args(args []string) []string {
	shown := slices.Clone(args)
	for i := 0; s != nil && i < len(args); i++ {
		shown[i] = s.Text(masked(args[i], inCommandLine(args, i)))
	}
	return shown
}

// CommandLine is like Args for arguments that are quoted for a shell, and joined.
func (s *Set) CommandLine(line string) string {
	if s == nil {
		return line
	}
	spans := slices.DeleteFunc(inCommand(line), func(s span) bool { return ofService.MatchString(line[:s.context]) })
	return s.Text(masked(line, spans))
}
