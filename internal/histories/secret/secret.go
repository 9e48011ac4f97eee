// Package secret finds passwords and tokens in commands, variables and files, and masks them in the texts that users share.
//
// It finds a secret by its position, as in PASSWORD=… or in a URL. Commands and URLs are masked at these positions,
// even if the secret is short. Any other text is masked by the values that were found, except short and common ones.
// docs/reference/secrets.md says what it cannot find.
package secret

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Mask replaces a secret.
const Mask = "***"

// Sources are the texts in which New looks for secrets.
type Sources struct {
	Values    []string          // each is a secret as a whole
	Variables []string          // NAME=value
	Commands  []string          // for a shell
	Args      [][]string        // programs with their arguments
	Own       []string          // the arguments of torture itself
	Files     map[string]string // contents by path
	Public    []string          // names that reports need, such as those of services; no part of one is masked by its value
}

// A Set masks the secrets of some Sources. It is safe for concurrent use. A nil Set masks nothing.
type Set struct {
	values    []string          // the secrets that are masked wherever they occur, the longest first
	byValue   *strings.Replacer // masks values
	inContext *strings.Replacer // masks the short and common secrets, but only after their names
}

// New returns the Set of the secrets in from.
func New(from Sources) *Set {
	f := found{public: from.Public, values: map[string]string{}, phrases: map[string]string{}}
	for _, value := range from.Values {
		f.addValue(value)
		f.add(value, inConfig(value))
	}
	for _, variable := range from.Variables {
		f.add(variable, inVariable(variable))
	}
	for _, command := range from.Commands {
		f.add(command, inCommand(command))
	}
	for _, args := range from.Args {
		for i := range args {
			f.addArgument(args, i, inArgument(args, i))
		}
	}
	for i := range from.Own {
		spans := inCommandLine(from.Own, i)
		f.addArgument(from.Own, i, append(spans, firstPieces(from.Own[i], spans)...))
	}
	for name, content := range from.Files {
		f.add(content, inFile(name, content))
	}
	return &Set{longestFirst(f.values), replacer(f.values), replacer(f.phrases)}
}

func longestFirst(m map[string]string) []string {
	return slices.SortedFunc(maps.Keys(m), func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
}

// found collects the secrets for New.
type found struct {
	public  []string
	values  map[string]string // maps each secret to Mask
	phrases map[string]string // maps a short or common secret with its context to the masked form
}

// add adds the secrets at the spans of text. A short or common one is masked only after its context, as in PASSWORD=postgres.
func (f found) add(text string, spans []span) {
	for _, s := range spans {
		value := text[s.from:s.to]
		for _, form := range []string{value, unquoted(value), unquoted(unquoted(value)), percentDecoded(value)} {
			f.addValue(form)
		}
		context := text[s.context:s.from]
		f.addLogin(context, unquoted(value))
		if context == "" || !isCommon(unquoted(value), f.public) {
			continue
		}
		f.phrases[context+value] = context + Mask
		if name, assigns := strings.CutSuffix(context, "="); assigns {
			for _, separator := range []string{": ", `":"`, `": "`, "': '"} { // as in a dump of the variables
				f.phrases[name+separator+value] = name + separator + Mask
			}
		}
	}
}

var (
	// takesLogin matches the names whose secret may begin with a name, as in --creds app:PASSWORD or --cookie id=VALUE.
	takesLogin = regexp.MustCompile(`(?i)cred|auth|cookie`)
	// login matches the rest of such a secret, or of each one in a list of cookies.
	login = regexp.MustCompile(`(?:^|; )[\w.@-]+[:/=]([^/;](?:[^;]|;\S)*)`)
)

// addLogin adds the password within a secret, if its context shows it to be a login. A program may print that part alone.
func (f found) addLogin(context, value string) {
	if takesLogin.MatchString(context) {
		for _, m := range login.FindAllStringSubmatch(value, -1) {
			f.addValue(m[1])
		}
	}
}

// addArgument adds the secrets at the spans of args[i].
func (f found) addArgument(args []string, i int, spans []span) {
	f.add(args[i], spans)
	if i > 0 && slices.Contains(spans, span{0, 0, len(args[i])}) {
		f.addLogin(args[i-1], args[i])
	}
}

// addValue adds each line of a secret, since logs are quoted by lines.
func (f found) addValue(value string) {
	for line := range strings.Lines(value) {
		line = strings.TrimSpace(line)
		isArmour := strings.HasPrefix(line, "-----")
		if !isArmour && !isCommon(unquoted(line), f.public) && !strings.HasPrefix(line, Mask) {
			f.values[line] = Mask
		}
	}
}

// replacer returns a Replacer of the keys of m by their values, also where a program has escaped them. The longest key wins.
func replacer(m map[string]string) *strings.Replacer {
	escaped := map[string]string{}
	for _, text := range longestFirst(m) {
		for _, escape := range escapes {
			before, after, _ := strings.Cut(m[text], Mask)
			escaped[escape(text)] = escape(before) + Mask + escape(after)
		}
	}
	var pairs []string
	for _, text := range longestFirst(escaped) {
		pairs = append(pairs, text, escaped[text])
	}
	return strings.NewReplacer(pairs...)
}

// Values returns the secrets that s masks wherever they occur.
func (s *Set) Values() []string {
	if s == nil {
		return nil
	}
	return slices.Clone(s.values)
}

// Text returns any text without the values of s, and without the passwords of URLs.
func (s *Set) Text(text string) string {
	if s == nil || text == "" {
		return text
	}
	text = s.inContext.Replace(s.byValue.Replace(text))
	return masked(text, slices.Concat(inURLs(text), s.atCuts(text)))
}

// Texts returns a copy of texts, in which each is masked as by Text.
func (s *Set) Texts(texts []string) []string {
	texts = slices.Clone(texts)
	for i, text := range texts {
		texts[i] = s.Text(text)
	}
	return texts
}

const (
	// ellipsis marks the place at which a quotation is cut.
	ellipsis = "…"
	// silentCut is the least length of a text that torture cuts without an ellipsis, such as a line of a log in a record.
	silentCut = 280
	// partMin is the length of the shortest part of a secret that is masked at a cut.
	partMin = 4
)

// atCuts returns the parts of secrets at the places where text was shortened.
func (s *Set) atCuts(text string) (spans []span) {
	before := func(end int) {
		if n := s.Unfinished(text[:end]); n >= partMin {
			spans = append(spans, span{end - n, end - n, end})
		}
	}
	after := func(start int) {
		for _, value := range s.values {
			for n := min(len(value), len(text)-start); n >= partMin; n-- {
				if text[start:start+n] == value[len(value)-n:] {
					spans = append(spans, span{start, start, start + n})
				}
			}
		}
	}
	if len(text) >= silentCut {
		before(len(text))
	}
	for at := 0; ; {
		next := strings.Index(text[at:], ellipsis)
		if next < 0 {
			return spans
		}
		before(at + next)
		at += next + len(ellipsis)
		after(at)
	}
}

// Beginning is like Text for a text whose end is cut off, possibly within a secret.
func (s *Set) Beginning(text string) string {
	return strings.TrimSuffix(s.Text(text+ellipsis), ellipsis)
}

// Unfinished returns the length of the longest end of text with which a secret of s begins. A writer of a stream must
// keep these bytes back until it has the next ones.
func (s *Set) Unfinished(text string) (length int) {
	if s == nil {
		return 0
	}
	for _, value := range s.values {
		for n := min(len(value)-1, len(text)); n > length; n-- {
			if strings.HasSuffix(text, value[:n]) {
				length = n
			}
		}
	}
	return length
}

// Command returns a shell command without the values of s, and with Mask at each position of a secret.
func (s *Set) Command(command string) string {
	if s == nil {
		return command
	}
	return s.Text(masked(command, inCommand(command)))
}

// Variables returns a copy of the variables, with Mask in place of each secret.
func (s *Set) Variables(variables map[string]string) map[string]string {
	shown := maps.Clone(variables)
	for name, value := range variables {
		if s != nil && IsVariable(name, value) {
			shown[name] = Mask
		} else {
			shown[name] = s.Command(value)
		}
	}
	return shown
}

// Error returns err with a message that is masked as by Text. It returns err itself if the message has no secret.
// Otherwise the result wraps err.
func (s *Set) Error(err error) error {
	if err == nil || s.Text(err.Error()) == err.Error() {
		return err
	}
	return maskedError{s.Text(err.Error()), err}
}

type maskedError struct {
	message string
	cause   error
}

func (e maskedError) Error() string { return e.message }
func (e maskedError) Unwrap() error { return e.cause }
