package compose

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// entry is a YAML value with its place, which compose-go does not keep. Aliases and merges are
// expanded, so the place of a value from an anchor is in the anchor.
type entry struct {
	file     string
	line     int
	key      string // "" in a list
	node     *yaml.Node
	children []*entry
	invalid  bool   // it has been reported, and compose-go does not see it
	sifted   bool   // it is a service of another file, and has been checked
	weight   weight // with its parts; 0 before spendVariables
}

// get returns the entry at a path of keys below e, or nil.
func (e *entry) get(path ...string) *entry {
	if len(path) == 0 {
		return e
	}
	for _, c := range e.all() {
		if c.key == path[0] {
			return c.get(path[1:]...)
		}
	}
	return nil
}

// near returns the entry at path, or else its closest ancestor.
func (e *entry) near(path ...string) *entry {
	if found := e.get(path...); found != nil {
		return found
	}
	return e.near(path[:len(path)-1]...)
}

// all returns the children of e, which may be nil.
func (e *entry) all() []*entry {
	if e == nil {
		return nil
	}
	return e.children
}

func (e *entry) isMapping() bool { return e.node.Kind == yaml.MappingNode }

// with returns a copy of e with one child.
func (e *entry) with(child *entry) *entry {
	return &entry{file: e.file, key: e.key, node: e.node, children: []*entry{child}}
}

// yaml returns e without its invalid parts.
func (e *entry) yaml() *yaml.Node {
	n := &yaml.Node{Kind: e.node.Kind, Tag: e.node.Tag, Value: e.node.Value, Style: e.node.Style &^ yaml.FlowStyle}
	if n.Tag == "!!str" {
		n.Style = yaml.DoubleQuotedStyle // the only style that keeps every string
	}
	for _, c := range e.children {
		if c.invalid {
			continue
		}
		if e.isMapping() {
			n.Content = append(n.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: c.key, Style: yaml.DoubleQuotedStyle})
		}
		n.Content = append(n.Content, c.yaml())
	}
	return n
}

func expand(file string, line int, key string, n *yaml.Node) *entry {
	n = cmp.Or(n.Alias, n)
	e := &entry{file: file, line: line, key: key, node: n}
	var merged []*entry
	for i, c := range n.Content {
		switch {
		case !e.isMapping():
			e.children = append(e.children, expand(file, c.Line, "", c))
		case i%2 == 1:
		case c.Tag != "!!merge":
			e.children = append(e.children, expand(file, c.Line, cmp.Or(c.Alias, c).Value, n.Content[i+1]))
		default:
			m := expand(file, c.Line, "", n.Content[i+1])
			if merged = m.children; m.isMapping() {
				merged = []*entry{m}
			}
		}
	}
	for _, m := range merged {
		for _, c := range m.children {
			if e.get(c.key) == nil {
				e.children = append(e.children, c)
			}
		}
	}
	return e
}

// open returns the content of a compose file.
func (r *reader) open(path string) (*entry, error) {
	if e := r.files[path]; e != nil {
		return e, nil
	}
	text, err := readText(path)
	if err != nil {
		return nil, err
	}
	if r.checkMarks(path, text); r.excess != nil {
		return nil, r.excess
	}
	var doc, second yaml.Node
	d := yaml.NewDecoder(strings.NewReader(text))
	for _, n := range []*yaml.Node{&doc, &second} {
		if err := d.Decode(n); err != nil && err != io.EOF {
			return nil, syntaxError(path, text, err)
		}
	}
	if len(second.Content) > 0 && second.Content[0].Tag != "!!null" {
		return nil, fmt.Errorf("%s:%d: a second YAML document is not supported. Move it to an override file, and pass --compose for each file", path, second.Line)
	}
	if len(doc.Content) == 0 || doc.Content[0].Kind != yaml.MappingNode {
		return nil, fmt.Errorf("%s:1: this is not a compose file: want a mapping with the key services", path)
	}
	if r.spendAliases(path, doc.Content[0], 0, map[*yaml.Node]bool{}); r.excess != nil {
		return nil, r.excess
	}
	// Decode finds repeated keys, and aliases that are cyclic or too many.
	if err := doc.Decode(new(any)); err != nil {
		return nil, syntaxError(path, text, err)
	}
	r.files[path] = expand(path, 1, "", doc.Content[0])
	return r.files[path], nil
}

var (
	lineInError   = regexp.MustCompile(`line (\d+): (.*)`)
	fence         = regexp.MustCompile("(?m)^```")
	anchorInError = regexp.MustCompile(`anchor '(.*)'`)
)

// syntaxError returns an error of the YAML parser in the form FILE:LINE.
func syntaxError(path, text string, err error) error {
	if at := fence.FindStringIndex(text); at != nil {
		return fmt.Errorf("%s:%d: this line is a fence of Markdown, which is not YAML. Remove it", path, 1+strings.Count(text[:at[0]], "\n"))
	}
	var errs []error
	for _, m := range lineInError.FindAllStringSubmatch(err.Error(), -1) {
		errs = append(errs, fmt.Errorf("%s:%s: invalid YAML at or below this line: %s", path, m[1], m[2]))
	}
	if lineInError.MatchString(err.Error()) {
		return errors.Join(errs...)
	}
	before := ""
	if m := anchorInError.FindStringSubmatch(err.Error()); m != nil {
		before, _, _ = strings.Cut(text, "*"+m[1])
	}
	return fmt.Errorf("%s:%d: invalid YAML: %s", path, 1+strings.Count(before, "\n"), strings.TrimPrefix(err.Error(), "yaml: "))
}

// readText returns a text file as UTF-8, with line feeds and without a byte order mark.
func readText(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	b, err := io.ReadAll(io.LimitReader(transform.NewReader(f, unicode.BOMOverride(transform.Nop)), bytesMax+1))
	if err != nil {
		return "", err
	}
	if len(b) > bytesMax {
		return "", fmt.Errorf("%s has more than %d MiB. Check that it is the right file", path, bytesMax>>20)
	}
	number := 0
	for line := range bytes.Lines(b) {
		if number++; !utf8.Valid(line) || bytes.IndexByte(line, 0) >= 0 {
			return "", fmt.Errorf("%s:%d: the encoding is unknown. Save the file as UTF-8", path, number)
		}
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(b)), nil
}
