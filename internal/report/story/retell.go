package story

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
)

// These patterns are the conventions that all checkers share: a sentence may begin with its op
// or its key, and refers to operations as "op 7" or "op 7 (process 3)".
var (
	process   = regexp.MustCompile(` \(process [^)]*\)`)
	opRange   = regexp.MustCompile(`^op (\d+) to op (\d+): `)
	opAtNode  = regexp.MustCompile(`(\(op \d+) at [^,)]+`)
	opFirst   = regexp.MustCompile(`^op (\d+): `)
	nameFirst = regexp.MustCompile(`^(\S+)( of \S+)?: `)
	quotation = regexp.MustCompile(`"[^"]*"`)
	// entryID matches the id of a log entry with its noun. An explanation describes the entry in its own words.
	entryID = regexp.MustCompile(`\bentry (` + nodeIDPattern + `)`)
	// token matches a reference to an op with the words around it, or a word.
	token = regexp.MustCompile(`(\b(?:[Ii]n|since|until|from|written by|by|[Tt]he (?:strong|final) \w+) |\()?\bop (\d+)\b( read\b| sent\b| polled\b| told\b|(?: had)? delivered\b| acknowledged it\b| of the same client\b|\))?|` + word.String())
)

// witnesses returns a sentence about the clients' ops of the anomaly, or "" if told has them.
func (s *scene) witnesses(told string) string {
	if len(s.ops) > 0 && s.reads(s.last) && !slices.ContainsFunc(s.ops, s.acknowledges) {
		if writes := s.lastWrites(s.last); len(writes) > 0 {
			return "The last acknowledged updates, and the read: " + s.calls(append(writes, s.last))
		}
	}
	ops := slices.DeleteFunc(slices.Clone(s.ops), func(i int) bool { return !s.h.Process(i).Client() })
	if strings.Contains(told, "“") || len(ops) == 0 || s.onLogs(ops[0]) {
		return ""
	}
	return "As clients saw it: " + s.calls(ops[:min(len(ops), callsMax)])
}

// shield replaces the quotations and errors in why by marks that no rewording touches. The
// replacer puts them back.
func (s *scene) shield(why string) (string, *strings.Replacer) {
	var pairs []string
	mark := func(text string) string {
		pairs = append(pairs, string(rune(0xE000+len(pairs))), text) // Unicode's private use area
		return pairs[len(pairs)-2]
	}
	why = quotation.ReplaceAllStringFunc(why, mark)
	for _, i := range s.ops {
		if e := cmp.Or(s.h.Error(i), s.field(i, "result"), s.field(i, "error")); strings.Contains(e, " ") {
			why = strings.ReplaceAll(why, e, mark("“"+e+"”"))
		}
	}
	return why, strings.NewReplacer(pairs...)
}

// quoted returns the checker's sentence, as far as an explanation quotes it.
func (s *scene) quoted() string { return clip(s.Why, 600) }

// reason returns the checker's sentence as one clause that can be read without the history: ops
// become nodes, requests and times. It knows the wording of no particular checker.
func (s *scene) reason() string {
	why, _, _ := strings.Cut(strings.TrimSpace(s.quoted()), "\n")
	if why == "" {
		return "the checker gave no reason"
	}
	why, verbatim := s.shield(why)
	why = process.ReplaceAllString(strings.TrimRight(why, ".:"), "")
	if s.bySessions() { // the sentence names its key again, and reference adds the nodes
		why = opAtNode.ReplaceAllString(strings.TrimPrefix(why, s.Key+": "), "$1")
	}
	why = entryID.ReplaceAllString(why, "$1")
	why = opRange.ReplaceAllString(why, "from op $1 until op $2, ")
	why = opFirst.ReplaceAllString(why, "in op $1, ")
	if m := nameFirst.FindStringSubmatch(why); m != nil {
		lead := "for key "
		if s.known[m[1]] {
			lead = "on "
		} else if m[2] != "" || nodeID.MatchString(m[1]) {
			lead = "for "
		}
		why = lead + m[1] + m[2] + ", " + why[len(m[0]):]
	}
	why = sentenceEnd.ReplaceAllStringFunc(why, func(end string) string { return ";" + strings.ToLower(end[1:]) })
	before := ""
	return verbatim.Replace(token.ReplaceAllStringFunc(why, func(t string) string {
		defer func() { before = t }()
		if m := token.FindStringSubmatch(t); m != nil && m[2] != "" {
			return s.reference(m)
		}
		return s.gloss(t, before)
	}))
}

var sentenceEnd = regexp.MustCompile(`\. \w`)

// gloss returns the word w, with what a reader needs to know about it.
func (s *scene) gloss(w, before string) string {
	switch {
	case s.known[w]:
		r := s.steadyRole(w)
		inParentheses, hasRole := strings.Contains(s.quoted(), "("+w), strings.Contains(s.quoted(), "the "+r.String()+" is "+w)
		if inParentheses || hasRole {
			r = role{}
		}
		return s.mention(w, r)
	case nodeID.MatchString(w):
		return strings.TrimPrefix(s.name(w), before+" ")
	case longTime.MatchString(w):
		if d, err := time.ParseDuration(w); err == nil && d > time.Millisecond && !s.roundsAlike(d) {
			return rounded(d)
		}
	}
	return w
}

// roundsAlike reports whether the checker's sentence has another duration that is rounded as d is. The rounded
// figures would then seem to satisfy the rule.
func (s *scene) roundsAlike(d time.Duration) bool {
	return slices.ContainsFunc(word.FindAllString(s.quoted(), -1), func(w string) bool {
		other, err := time.ParseDuration(w)
		return err == nil && other != d && rounded(other) == rounded(d)
	})
}

// steadyRole returns the role that node had in all of its ops of the anomaly, or at the last op
// if it has none.
func (s *scene) steadyRole(node string) role {
	var roles []role
	for _, i := range s.ops {
		if s.node(i) == node {
			roles = append(roles, s.roleAt(node, i))
		}
	}
	switch {
	case len(s.ops) == 0 || slices.ContainsFunc(roles, func(r role) bool { return r.String() != roles[0].String() }):
		return role{}
	case len(roles) == 0:
		return s.roleAt(node, s.last)
	}
	return roles[0]
}

// reference returns the words for a reference to an op: m holds the groups of token.
func (s *scene) reference(m []string) string {
	lead, tail := strings.ToLower(m[1]), m[3]
	i, err := strconv.Atoi(m[2])
	if err != nil || !slices.Contains(s.ops, i) {
		return m[0]
	}
	usesLog := (tail == " sent" || tail == " polled") && s.onLogs(i)
	switch {
	case lead == "in ":
		return s.at(i) + s.where(i) + tail
	case lead == "(" && (tail == ")" || s.bySessions()):
		return "(" + s.at(i) + s.where(i) + tail
	case lead == "since " && !s.h.Process(i).Client():
		return lead + s.time(i) + s.where(i) + tail
	case lead == "since " || lead == "until " || lead == "from " || lead == "by " && !s.h.Process(i).Client():
		return lead + s.time(i) + tail
	case tail == " told" || strings.HasSuffix(tail, " delivered"):
		return lead + s.actor(i) + " " + s.at(i) + tail
	case !s.h.Process(i).Client():
		return lead + "the " + clip(s.h.F(i), 30) + " recorded by " + s.actor(i) + " " + s.at(i) + tail
	case tail == " acknowledged it":
		return lead + s.actor(i) + " acknowledged it (" + s.request(i) + ") " + s.at(i)
	case strings.HasPrefix(lead, "the "): // the sentence has a noun for the op
		return m[1] + s.party(i, "on") + " " + s.at(i) + tail
	case usesLog && s.node(i) == "":
		return lead + s.client(i) + " " + s.at(i) + tail
	case usesLog:
		return lead + "a client of " + s.actor(i) + " " + s.at(i) + tail
	case tail == " read" && s.bySessions():
		return lead + s.session(i) + " " + s.at(i) + tail
	case tail == " read" && s.node(i) == "":
		return lead + s.client(i) + " " + s.at(i) + tail
	case tail == " read":
		return lead + "a client of " + s.actor(i) + " " + s.at(i) + tail
	case tail == " of the same client" && s.node(i) == "":
		return lead + "the " + s.request(i) + tail + " " + s.at(i)
	case s.h.Type(i) == histories.Invoke:
		return lead + "the " + s.request(i) + " " + s.party(i, "sent to") + " " + s.at(i) + tail
	}
	return lead + "the " + s.request(i) + " " + s.party(i, "on") + " " + s.at(i) + tail
}

// party returns the node of a client's op i after a preposition, such as "on n1". If the history
// names no node, it returns the client instead: "of process 3".
func (s *scene) party(i int, preposition string) string {
	if s.node(i) == "" {
		return "of " + s.client(i)
	}
	return preposition + " " + s.actor(i)
}

// where returns the node of op i, if Why does not name it.
func (s *scene) where(i int) string {
	n := s.node(i)
	switch {
	case n == "" || !s.bySessions() && slices.Contains(word.FindAllString(s.quoted(), -1), n):
		return ""
	case s.h.Process(i).Client():
		return " via " + s.actor(i)
	}
	return " on " + s.actor(i)
}
