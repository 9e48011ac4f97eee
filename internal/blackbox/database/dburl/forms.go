package dburl

import (
	"errors"
	"net/url"
	"regexp"
	"strings"
)

// This file turns the connection strings that are no URLs into URLs. The drivers' own parsers cannot do that. They mix in
// variables and files, and package run must not link them. Tests compare their results with those of this package.

// keyword matches a setting of libpq's form, with its name and its value in quotes or without them.
const keyword = `(\w+)\s*=\s*(?:'((?:\\.|[^'\\])*)'|((?:\\.|[^\s'\\])(?:\\.|[^\s\\])*|$))\s*`

var (
	oneKeyword, onlyKeywords = regexp.MustCompile(keyword), regexp.MustCompile(`^(?:` + keyword + `)+$`)
	// libpqName tells libpq's form from other assignments.
	libpqName = regexp.MustCompile(`(?:^|\s)(?:host|hostaddr|port|dbname|user|service)\s*=[^;]*(?:\s|$)`)
	escaped   = regexp.MustCompile(`\\(.)`)
	// goForm matches the data source name of MySQL's Go driver, with its user, its password and its rest.
	goForm = regexp.MustCompile(`(?s)^([\w.@-]+)(?::(.*))?@((?:tcp[46]?\(|unix\()[^@]*|/[\w%-]*(?:\?[^@]*)?)$`)
	// listForm matches the form of StackExchange.Redis, which Azure prints, with its hosts and its settings.
	listForm = regexp.MustCompile(`^([\w.:,\[\]-]+)((?:,\s*\w+=[^,]*)+),?$`)
	// otherForm matches the forms of ADO.NET and PDO, and a variable with a URL. As shell commands, they would only set variables.
	otherForm = regexp.MustCompile(`(?:^|; ?)(?:Host|Server|Data Source)=[^;\s]*; ?[A-Za-z ]+=|^(?:\w+:)?(?:host|server)=[^;\s]*;[A-Za-z ]+=|^\w+=["']?[\w+:]+://[^\s;]*$`)
)

var errOtherForm = errors.New("torture does not read this form of a connection string. Pass only a URL, such as postgres://USER:PASSWORD@HOST:PORT/DATABASE?sslmode=require " +
	"or mysql://USER:PASSWORD@HOST:PORT/DATABASE?ssl-mode=REQUIRED")

// Is reports whether text is a connection string: it begins like a URL of any scheme, or has the form of a common driver.
// No useful shell command and no address is one.
func Is(text string) bool {
	converted, err := asURL(strings.TrimSpace(text))
	return err != nil || schemePrefix.MatchString(converted)
}

// asURL returns the URL for a driver's connection string. It returns any other text as it is.
func asURL(text string) (string, error) {
	switch {
	case schemePrefix.MatchString(text):
		return text, nil
	case otherForm.MatchString(text):
		return "", errOtherForm
	case goForm.MatchString(text):
		parts := goForm.FindStringSubmatch(text)
		return "mysql://" + url.UserPassword(parts[1], parts[2]).String() + "@" + parts[3], nil
	case listForm.MatchString(text):
		parts := listForm.FindStringSubmatch(text)
		u := New(Redis, false).At([]string{parts[1]})
		for setting := range strings.SplitSeq(parts[2][1:], ",") {
			name, value, _ := strings.Cut(strings.TrimSpace(setting), "=")
			u.Params.Set(strings.ToLower(name), value)
		}
		return u.String(), nil
	case onlyKeywords.MatchString(text) && libpqName.MatchString(text):
		u := New(Postgres, false)
		for _, parts := range oneKeyword.FindAllStringSubmatch(text, -1) {
			u.Params.Set(parts[1], escaped.ReplaceAllString(parts[2]+parts[3], "$1"))
		}
		return u.String(), nil
	}
	return text, nil
}
