package nodename

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Services has the service of n1, n2, …. If all nodes have the same one, it would tell a reader
// nothing, and the methods add none.
type Services []string

// Several reports whether the nodes have different services.
func (s Services) Several() bool {
	return slices.ContainsFunc(s, func(service string) bool { return service != s[0] })
}

// of returns the service that helps to identify node, or "".
func (s Services) of(node string) string {
	digits, isNode := strings.CutPrefix(node, "n")
	i, err := strconv.Atoi(digits)
	if !isNode || err != nil || i < 1 || i > len(s) || strconv.Itoa(i) != digits || !s.Several() || s[i-1] == node {
		return ""
	}
	return s[i-1]
}

// Label returns a node with its service, as in "n5 (db)". Any other name stays as it is.
func (s Services) Label(node string) string {
	if service := s.of(node); service != "" {
		return node + " (" + service + ")"
	}
	return node
}

// List returns the nodes between spaces, with each service after the last of its adjacent nodes:
// "n2 n3 (app) n5 (db)".
func (s Services) List(nodes []string) string {
	words := slices.Clone(nodes)
	for i, n := range nodes {
		if i+1 == len(nodes) || s.of(nodes[i+1]) != s.of(n) {
			words[i] = s.Label(n)
		}
	}
	return strings.Join(words, " ")
}

// token matches a quotation, a quoted line of a log, a flag with its value, or a word without the punctuation around it.
var token = regexp.MustCompile(`of its log: .*|"(?:[^"\\]|\\.)*"|“[^”]*”|--[\w-]+ [^\s)]+|[^\s(),;]*[^\s(),;:.]`)

// Annotate returns text with the service after the first mention of each node. It leaves quotations,
// values of flags and longer words as they are, and so too a node that a remark in brackets follows.
func (s Services) Annotate(text string) string {
	if !s.Several() {
		return text
	}
	var b strings.Builder
	named, copied := map[string]bool{}, 0
	for _, at := range token.FindAllStringIndex(text, -1) {
		word, rest := text[at[0]:at[1]], text[at[1]:]
		service := s.of(word)
		switch {
		case service == "" || named[word]:
		case strings.HasPrefix(rest, " ("):
			named[word] = strings.HasPrefix(rest, " ("+service)
		default:
			b.WriteString(text[copied:at[0]] + s.Label(word))
			named[word], copied = true, at[1]
		}
	}
	return b.String() + text[copied:]
}

// AnnotateAll returns the result of Annotate for each text.
func (s Services) AnnotateAll(texts []string) (all []string) {
	for _, text := range texts {
		all = append(all, s.Annotate(text))
	}
	return all
}
