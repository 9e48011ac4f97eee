package secret

import (
	"regexp"
	"slices"
	"strings"
)

// This file finds the passwords that follow the name of their user, as in NAME:PASSWORD.

var (
	// shortUser matches the text up to the password in -u NAME:PASSWORD, with the name.
	shortUser = regexp.MustCompile(`(?:^|\s)-u(?:=| +)['"]?([A-Za-z_][\w.@-]*|\$\w+|\$\{\w+\}):`)
	// noLogin matches the other values of -u that have a colon: a URL, a socket, a host with its port, and a user with the group nogroup.
	noLogin = regexp.MustCompile(`^(?:jdbc:|[^:]*:(?:/|\d{1,5}(?:$|[/,])|nogroup$))`)
	// changesUser matches the text before an option -u that takes USER:GROUP. After any word but an option, the -u
	// may belong to another program.
	changesUser = regexp.MustCompile(`\b(?:(?:docker|podman) +(?:run|exec|create)|chpst)(?: +-\S+)* *$`)
	// userPrefix matches the text up to the password in a value NAME:PASSWORD.
	userPrefix = regexp.MustCompile(`^['"]?([A-Za-z_][\w.@-]*|\$\w+|\$\{\w+\}):`)
	// userWord matches the last word of a variable or an option that takes a user.
	userWord = regexp.MustCompile(`^(?:user(?:name|id|info|pwd)?|login)$`)

	// addressed matches NAME:PASSWORD@ADDRESS, and Oracle's NAME/PASSWORD@ADDRESS. Its groups are the name in either form, the password and the address.
	addressed = regexp.MustCompile(`(?:^|[\s'"=]|jdbc:oracle:\w+:)(?:([A-Za-z_][\w.-]*):|(\w+)/)([^\s/"'\\]+)@([\w/(\[$][^\s"'@]*)`)
	// noAddress matches what follows the @ of an image, a package or a principal of Kerberos.
	noAddress = regexp.MustCompile(`^(?:sha\d+:|v\d|(?:\d+(?:\.\d+){0,2}|latest|main|master|[A-Z]+(?:\.[A-Z]+)+)$)`)
	// portFirst matches the text between a host and an @ in a list of peers, as in n1:9093,2@n2:9093.
	portFirst = regexp.MustCompile(`^\d{1,5}(?:$|[,;])`)
)

// namesUser reports whether a variable or an option of this name takes a user, as ETCDCTL_USER and --proxy-user do.
func namesUser(name string) bool {
	words := wordsOf(name)
	n := len(words)
	return n > 0 && userWord.MatchString(words[n-1]) || n > 1 && words[n-2] == "user" && userWord.MatchString("user"+words[n-1])
}

// isLogin reports whether user:rest may be a user with a password, and not a user with a group, or an address.
func isLogin(user, rest string) bool {
	return rest != "" && rest != user && !noLogin.MatchString(user+":"+rest)
}

// afterUsers returns the passwords in NAME:PASSWORD, after an option -u of any program, or after a name that takes a user.
func (c command) afterUsers() (spans []span) {
	add := func(context, from int, user string) {
		if s := c.secretAt(context, from); isLogin(user, c.text[s.from:s.to]) {
			spans = append(spans, s)
		}
	}
	for _, at := range shortUser.FindAllStringSubmatchIndex(c.text, -1) {
		if !changesUser.MatchString(c.text[:at[0]]) {
			add(at[0], at[1], c.text[at[2]:at[3]])
		}
	}
	for _, n := range c.names() {
		if m := userPrefix.FindStringSubmatch(c.text[n.value:]); m != nil && namesUser(c.text[n.from:n.to]) {
			add(n.from, n.value+len(m[0]), m[1])
		}
	}
	return spans
}

// beforeAddresses returns the passwords of the logins that precede an address without being part of a URL.
func beforeAddresses(text string) (spans []span) {
	if !strings.Contains(text, "@") {
		return nil
	}
	for _, at := range addressed.FindAllStringSubmatchIndex(text, -1) {
		name, password, address := max(at[2], at[4]), text[at[6]:at[7]], text[at[8]:at[9]]
		hasScheme := slices.ContainsFunc([]string{"mailto:", "sip:", "jdbc:"}, func(scheme string) bool { return strings.HasPrefix(text[name:], scheme) })
		if !hasScheme && !portFirst.MatchString(password) && !noAddress.MatchString(address) {
			spans = append(spans, span{name, at[6], at[7]})
		}
	}
	return spans
}
