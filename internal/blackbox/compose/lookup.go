package compose

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// This file reads single settings of a database from its variables, its command and its files.

// word matches a value in a command or a configuration file.
const word = `("[^"\n]*"|'[^'\n]*'|\\?\$\([^)]*\)|[^\s"']+)`

// settingPatterns has a regular expression for service.settings, by the name of the setting. Its first group that matches has the value.
var settingPatterns = map[string]string{
	"requirepass":        `(?i)requirepass[= \t]+(?:['"](\\?\$[\w{}]+) +>|` + word + ")", // an echo may end its quotes before the variable
	"sentinel.monitor":   `(?i)sentinel monitor ` + word,
	"superuser.username": `\bsuperuser:[\s{]*(?:password: \S+\s+)?username: +` + word,
	"superuser.password": `\bsuperuser:[\s{]*(?:username: \S+\s+)?password: +` + word,
	"users.username":     `(?:mysql_users|\.users\.\w+\])(?s:.*?)\busername *= *` + word + `|^"(\w+)" +"`,
	"users.password":     `(?:mysql_users|\.users\.\w+\])(?s:.*?)\bpassword *= *` + word + `|^"\w+" +"(.*)"`,
	"url.user":           `^DATABASE_URLS?=\w+://([^:@/]+):`,
	"url.password":       `^DATABASE_URLS?=\w+://[^:@/]+:([^@]+)@`,
	"url.database":       `^DATABASE_URLS?=\w+://[^/]+/([\w-]+)`,
	"pool":               `^\[databases\]\s+(?:;.*\s+)*([\w-]+) *=|^\[pools\.([\w-]+)`,
}

// plainRedis matches the images that read no password from a variable.
const plainRedis = `^(docker\.io/)?((library/)?redis|valkey/valkey)([:@]|$)`

// lookUp returns the value and the name of the first of the settings that s has. A variable may also be in the file that NAME_FILE names.
func (s *service) lookUp(settings string) (value, name string) {
	for name := range strings.FieldsSeq(settings) {
		if pattern, ok := settingPatterns[name]; ok {
			value = s.configuredValue(name, pattern)
		} else if !matches(plainRedis, s.Image) {
			if value = s.variable(name); value == "" {
				name += "_FILE"
				value = s.fileText(s.variable(name))
			}
		}
		if value != "" {
			return value, name
		}
	}
	return "", ""
}

// shellReference matches a value that is a variable of the shell, or the content of a file.
var shellReference = regexp.MustCompile(`^\\?\$(?:\{?(\w+)(?::?[-?][^}]*)?\}?|\((?:cat +|< *)"?([^\s")]+)[^)]*\))\\?$`)

// configuredValue returns the value of a setting in the command or the configuration of s. It returns "" if only a shell could compute it.
func (s *service) configuredValue(name, pattern string) string {
	args := slices.Concat(s.Entrypoint, s.Command, []string{""})
	if i := slices.Index(args, "--"+name); i >= 0 {
		return args[i+1] // no shell reads it
	}
	script := strings.Join(args, " ") + s.script.mounted
	for range 3 { // a variable of the script may refer to another one, or to a file
		m := regexp.MustCompile("(?m)" + pattern).FindStringSubmatch(s.settings)
		if m == nil {
			return ""
		}
		value := cmp.Or(m[1:]...)
		inScript := strings.Contains(script, m[0])
		if _, rest, _ := strings.Cut(script, m[0]); matches(`\A["']?[\w$]`, rest) && strings.HasSuffix(m[0], value) { // the shell joins several parts
			return ""
		}
		if strings.HasPrefix(value, `"`) || strings.HasPrefix(value, "'") {
			value = value[1 : len(value)-1]
		} else {
			value, _, _ = strings.Cut(strings.TrimRight(value, ",;}"), `\n`)
		}
		ref := shellReference.FindStringSubmatch(value)
		switch {
		case ref == nil && (matches(`^\\?\$`, value) || inScript && strings.ContainsAny(value, "$`")):
			return ""
		case ref == nil:
			return value
		case ref[1] == "":
			if variable, ok := strings.CutPrefix(ref[2], "$"); ok {
				ref[2] = s.variable(strings.Trim(variable, "{}"))
			}
			return s.fileText(ref[2])
		case s.variable(ref[1]) != "":
			return s.variable(ref[1])
		}
		pattern = `\b` + ref[1] + "=" + word
	}
	return ""
}

func (s *service) variable(name string) string {
	for _, v := range s.env {
		if value, ok := strings.CutPrefix(v, name+"="); ok {
			return value
		}
	}
	return ""
}

// fileText returns the content of a file that s mounts, without the final line break, or "".
func (s *service) fileText(path string) string {
	for _, f := range s.node.Files {
		if f.Path == path {
			return strings.TrimRight(string(f.Content), "\r\n")
		}
	}
	return ""
}
