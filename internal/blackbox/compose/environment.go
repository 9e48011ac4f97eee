package compose

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"

	"github.com/torture-harness/torture/internal/histories/secret"
)

const projectName = "COMPOSE_PROJECT_NAME"

// addEnvFiles adds the variables of the files that --env-file or COMPOSE_ENV_FILES names to r.env.
func (r *reader) addEnvFiles() error {
	origin := "--env-file"
	if len(r.envFiles) == 0 {
		origin, r.envFiles = "COMPOSE_ENV_FILES", distinct(strings.Split(os.Getenv("COMPOSE_ENV_FILES"), ","))
	}
	more, err := r.readEnvFiles(r.envFiles, r.env)
	if unreadable := (*fs.PathError)(nil); errors.As(err, &unreadable) {
		return fmt.Errorf("%s: %w. Name a file of variables, relative to the working directory", origin, err)
	}
	r.env.Merge(more)
	return err
}

// readEnvFiles is like readEnv for several files. A later file overrides an earlier one.
func (r *reader) readEnvFiles(paths []string, known types.Mapping) (types.Mapping, error) {
	all := types.Mapping{}
	for _, path := range paths {
		more, err := r.readEnv(path, known, all)
		if err != nil {
			return nil, err
		}
		all = more.Merge(all)
	}
	return all, nil
}

// readsDotEnv reports whether the file .env counts. Other files of variables replace it, and COMPOSE_DISABLE_ENV_FILE turns it off.
func (r *reader) readsDotEnv() bool {
	disabled, _ := strconv.ParseBool(os.Getenv("COMPOSE_DISABLE_ENV_FILE"))
	return len(r.envFiles) == 0 && !disabled
}

// addDotEnv adds the variables of the file .env in dir to r.env, once. The earlier variables prevail.
func (r *reader) addDotEnv(dir string) error {
	path := filepath.Join(dir, ".env")
	if !r.readsDotEnv() || missing(path) || isDir(path) || !r.first("variables of "+absolute(path)) {
		return nil
	}
	more, err := r.readEnv(path, r.env)
	r.env.Merge(more)
	return err
}

// assignment matches the next statement of a file of variables, as package dotenv reads it.
var assignment = regexp.MustCompile(`(?s)\A(?:[\s\v\x{85}\p{Z}]|#[^\n]*)*([^=:\n]*(?:[=:][ \t\v\f\x{85}\x{a0}]*(?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[^\n]*))?\n?)`)

// perStatement is the weight of a statement of a file of variables in bytes, besides its text.
const perStatement = 64

// readEnv returns the variables of a file. Its values may refer to those in known, of which the
// first one counts. Package dotenv gets one statement at a time, since it would hide how much the
// file's own variables expand.
func (r *reader) readEnv(path string, known ...types.Mapping) (types.Mapping, error) {
	text, err := readText(path)
	if err != nil {
		return nil, err
	}
	env, line, lacking := types.Mapping{}, 1, map[string]bool{}
	known = append(known, env)
	lookup := func(name string) (string, bool) {
		r.usedInEnvFiles[name] = true
		for _, m := range known {
			if value, ok := m[name]; ok && r.spend(path, line, weight{bytes: len(value)}) {
				return value, true
			}
		}
		lacking[name] = true
		return "", false
	}
	for r.spend(path, line, weight{bytes: len(text)}); text != "" && r.excess == nil; {
		at := assignment.FindStringSubmatchIndex(text)
		statement := text[at[2]:at[3]]
		line += strings.Count(text[:at[2]], "\n")
		if !r.spend(path, line, weight{bytes: perStatement + effort(statement)}) {
			break
		}
		one, err := dotenv.UnmarshalWithLookup(statement, lookup)
		if err != nil && r.excess == nil {
			err = secret.New(secret.Sources{Files: map[string]string{".env": statement}}).Error(err) // it may quote the value
			if m := lineInError.FindStringSubmatch(err.Error()); m != nil {
				return nil, fmt.Errorf("%s:%d: %s. Write NAME=value", path, line, m[2])
			}
			return nil, fmt.Errorf("%s:%d: %w", path, line, err)
		}
		if cut := strings.IndexAny(statement, "=:"); cut >= 0 && len(lacking) > 0 && r.excess == nil {
			key, value := strings.TrimSpace(strings.TrimPrefix(statement[:cut], "export ")), strings.TrimSpace(statement[cut+1:])
			names, hidden := unsetIn(key, value, nil, func(name string) bool { return !lacking[name] })
			r.noteNames(&entry{file: path, line: line}, key, names, hidden)
		}
		clear(lacking)
		maps.Copy(env, one)
		text, line = text[at[3]:], line+strings.Count(statement, "\n")
	}
	return env, r.excess
}

// readRawEnv is like readEnv for the format raw, which is that of docker run --env-file. A value is the rest of its line,
// with all quotes and dollar signs.
func (r *reader) readRawEnv(path string, known ...types.Mapping) (types.Mapping, error) {
	text, err := readText(path)
	if err != nil {
		return nil, err
	}
	env, number := types.Mapping{}, 0
	for line := range strings.SplitSeq(text, "\n") {
		number++
		name, value, set := strings.Cut(strings.TrimLeftFunc(line, unicode.IsSpace), "=")
		isEmpty := name == "" && !set || strings.HasPrefix(name, "#")
		if !isEmpty && (name == "" || strings.ContainsAny(name, " \t")) {
			return nil, fmt.Errorf("%s:%d: the name of the variable is empty or has a space. Write NAME=value", path, number)
		}
		for i := 0; i < len(known) && !set && !isEmpty; i++ { // a name alone stands for its value
			value, set = known[i][name]
			r.usedInEnvFiles[name] = true
		}
		if !r.spend(path, number, weight{bytes: perStatement + len(line) + len(value)}) {
			break
		}
		if set && !isEmpty {
			env[name] = value
		}
	}
	return env, r.excess
}

// variables returns the environment of a service's process.
func (r *reader) variables(s *service) (all []string) {
	outer := r.scopes[s.at().file].env
	own := s.Environment.Resolve(outer.Resolve)
	env, set := types.Mapping{}, own.ToMapping()
	for _, file := range s.EnvFiles {
		read := r.readEnv
		if file.Format == "raw" {
			read = r.readRawEnv
		} else if file.Format != "" {
			r.wrong(r.item(s, "env_file", filepath.Base(file.Path)), "the format of env_file is %q: want raw, or no format", file.Format)
			continue
		}
		more, err := read(file.Path, outer, set, env)
		if r.excess != nil {
			return nil
		}
		if err != nil && (bool(file.Required) || !errors.Is(err, fs.ErrNotExist)) {
			if at := r.item(s, "env_file", filepath.Base(file.Path)); r.first("env_file " + file.Path) {
				r.wrong(at, "env_file cannot be read: %v", err)
				r.suggestTemplate(at)
			}
		}
		maps.Copy(env, more)
	}
	for name, value := range own {
		if delete(env, name); value != nil {
			env[name] = *value
		}
	}
	for _, name := range slices.Sorted(maps.Keys(env)) {
		all = append(all, name+"="+env[name])
	}
	return all
}

// A substitution is the result of interpolating a text.
type substitution struct {
	text  string
	added int // bytes of the values of its variables
	err   error
	read  map[string]variable // the variables that decided the result
}

type variable struct {
	value string
	set   bool
}

// known returns the result of an earlier substitution in text whose variables had the same values.
func (r *reader) known(text string, lookup template.Mapping) (substitution, bool) {
	for _, s := range r.substituted[text] {
		same := true
		for name, v := range s.read {
			value, set := lookup(name)
			same = same && v == variable{value, set}
		}
		if same {
			return s, true
		}
	}
	return substitution{}, false
}

// substitute returns text with the values of its variables. It does not repeat its work, since aliases
// repeat a text, and compose-go reads it several times. The result is cut short if the variables add
// more than growthMax bytes.
func (r *reader) substitute(text string, lookup template.Mapping) substitution {
	if !strings.Contains(text, "$") {
		return substitution{text: text}
	}
	s, ok := r.known(text, lookup)
	if !ok {
		s.read = map[string]variable{}
		s.text, s.err = template.SubstituteWithOptions(text, func(name string) (string, bool) {
			value, set := lookup(name)
			s.read[name] = variable{value, set}
			if s.added += len(value); s.added > growthMax {
				return "", true
			}
			return value, set
		}, template.WithoutLogging)
		r.substituted[text] = append(r.substituted[text], s)
	}
	return s
}

// interpolate returns the interpolated value of e, and a bound of the bytes that this adds. It spends
// the effort of doing so.
func (r *reader) interpolate(e *entry) (text string, added int) {
	text, lookup := e.node.Value, r.scopes[e.file].env.Resolve
	if !strings.Contains(text, "$") {
		return text, 0
	}
	if _, known := r.known(text, lookup); !known && !r.spend(e.file, e.line, weight{bytes: effort(text)}) {
		return text, 0
	}
	s := r.substitute(text, lookup)
	return s.text, s.added + nameMax*strings.Count(text, projectName)
}

// text returns the interpolated value of e. Mistakes in it are reported by sift.
func (r *reader) text(e *entry) string {
	return r.substitute(e.node.Value, r.scopes[e.file].env.Resolve).text
}

// reference matches an escaped dollar sign, or a variable without a default. It has the name of a variable without
// braces in its first group, and that of one with braces in its second.
var reference = regexp.MustCompile(`\$(?:\$|([A-Za-z_]\w*)|\{(\w+)\})`)

// Names that users choose for variables. Other ones may be parts of passwords.
var (
	usualName = regexp.MustCompile(`^(?:[A-Z]+|[A-Z\d]*_[A-Z\d_]*)$`)
	mixedCase = regexp.MustCompile(`[a-z].*[A-Z]|[A-Z].*[a-z]`)
	wordEnd   = regexp.MustCompile(`[A-Za-z\d]$`)
)

// unsetIn returns the variables of a value that have no default, and for which isSet is false. It leaves out each name that may
// be the part of a password after a $, and then sets hidden. key is the name of the value, and before are the arguments before it.
func unsetIn(key, value string, before []string, isSet func(string) bool) (names []string, hidden bool) {
	visible := sync.OnceValue(func() map[string]bool { return outsideSecrets(key, value, before) })
	for _, at := range reference.FindAllStringIndex(value, -1) {
		text := value[at[0]:at[1]]
		name, braced := strings.Trim(text, "${}"), strings.HasSuffix(text, "}")
		if name == "" || isSet(name) {
			continue
		}
		whole, usual := text == strings.Trim(value, `"`), usualName.MatchString(name)
		switch {
		case braced && (whole || usual), whole && usual:
			names = append(names, name)
		case !braced && (mixedCase.MatchString(name) || wordEnd.MatchString(value[max(0, at[0]-1):at[0]])), !visible()[text]:
			hidden = true
		default:
			names = append(names, name)
		}
	}
	return distinct(names), hidden
}

// unsetOf is like unsetIn for the value of e. before are the elements of its list before it.
func (r *reader) unsetOf(e *entry, before []*entry) (names []string, hidden bool) {
	if !strings.Contains(e.node.Value, "$") {
		return nil, false
	}
	const few = 10 // between a program and its password
	var args []string
	for _, c := range before[max(0, len(before)-few):] {
		args = append(args, c.node.Value)
	}
	key, value := keyAndValue(e)
	return unsetIn(key, value, args, func(name string) bool {
		_, set := r.scopes[e.file].env[name]
		return set
	})
}

// keyAndValue returns the key and the value of e, also if e is an element NAME=value of a list.
func keyAndValue(e *entry) (key, value string) {
	if name, rest, assigns := strings.Cut(e.node.Value, "="); e.key == "" && assigns && !strings.ContainsAny(name, " $") {
		return name, rest
	}
	return e.key, e.node.Value
}

// noteUnset notes the variables in and below e that have neither a value nor a default. before are as for unsetOf.
func (r *reader) noteUnset(e *entry, before ...*entry) {
	if !r.noted[e.node] { // aliases repeat it
		r.noted[e.node] = true
		key, _ := keyAndValue(e)
		names, hidden := r.unsetOf(e, before)
		r.noteNames(e, key, names, hidden)
	}
	for i, c := range e.children {
		r.noteUnset(c, e.children[:i]...)
	}
}

// noteNames notes a result of unsetIn for the value of key.
func (r *reader) noteNames(at *entry, key string, names []string, hidden bool) {
	for _, name := range names {
		r.noteOnce("$"+name, at, "variable %s is not set, so it is empty. For a variable of the container, write $$%[1]s", name)
	}
	if hidden {
		r.note(at, "the value of %s has a $ before a name that is not set, so that part is dropped. For the character itself, write $$", cmp.Or(key, "an element"))
	}
}

// unset returns the first few variables in and below e that have neither a value nor a default. before are as for unsetOf.
func (r *reader) unset(e *entry, before ...*entry) []string {
	const few = 3
	names, _ := r.unsetOf(e, before)
	for i, c := range e.children {
		if len(names) < few {
			names = append(names, r.unset(c, e.children[:i]...)...)
		}
	}
	names = distinct(names)
	return names[:min(len(names), few)]
}

// quiet counts the calls of silenceLibrary that have not ended, and has the level of logrus before the first one.
var quiet struct {
	sync.Mutex
	calls int
	level logrus.Level
}

// silenceLibrary discards the warnings of compose-go until end is called. They quote the name after each $ that is not set,
// which no masking can recognize as a part of a password. compose-go has no other logger than the global one of logrus.
func silenceLibrary() (end func()) {
	quiet.Lock()
	defer quiet.Unlock()
	if quiet.calls++; quiet.calls == 1 {
		quiet.level = logrus.GetLevel()
		logrus.SetLevel(min(quiet.level, logrus.ErrorLevel))
	}
	return func() {
		quiet.Lock()
		defer quiet.Unlock()
		if quiet.calls--; quiet.calls == 0 {
			logrus.SetLevel(quiet.level)
		}
	}
}

// suggestTemplate reports once that the file of e has no .env beside it, but a template for one.
func (r *reader) suggestTemplate(e *entry) {
	dir := r.scopes[e.file].dir
	template := firstIn(dir, ".env.example", ".env.sample", ".env.template", ".env.dist", ".env-example", ".env_example", "example.env", "sample.env", "env.example")
	if template != "" && r.readsDotEnv() && firstIn(dir, ".env") == "" && r.first(template) {
		r.wrong(r.files[e.file], "the directory has no .env. Copy %s to .env, and check its values", template)
	}
}
